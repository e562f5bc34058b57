package checkers

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

func TestStateOfParts(t *testing.T) {
	keys := history.Hash{Revision: 5, Sum: "k"}
	for _, c := range []struct {
		name string
		n2   []history.Hash
		want Verdict
		why  string
	}{
		{"the same", []history.Hash{keys, {Part: "sessions", Revision: 5, Sum: "s"}}, Valid, "all 2 agree at the end, also in their sessions"},
		{"at another index", []history.Hash{keys, {Part: "sessions", Revision: 6, Sum: "t"}}, Valid, "their sessions were not all seen at one index"},
		{"different", []history.Hash{keys, {Part: "sessions", Revision: 5, Sum: "t"}}, Invalid, "at sessions index 5, n1 has s, and n2 has t"},
		{"a part does not stand for the keys", []history.Hash{{Part: "sessions", Revision: 5, Sum: "s"}}, Unknown, "no states were compared"},
	} {
		h := &history.History{}
		note(t, h, 0, history.Controller, history.FTest, "", history.Test{Nodes: []string{"n1", "n2"}})
		note(t, h, 0, history.Controller, history.FPhase, "", history.PhaseRecover)
		note(t, h, 1, history.Observer, history.FHash, "n1", keys)
		note(t, h, 1, history.Observer, history.FHash, "n1", history.Hash{Part: "sessions", Revision: 5, Sum: "s"})
		for _, hash := range c.n2 {
			note(t, h, 2, history.Observer, history.FHash, "n2", hash)
		}
		r := check(t, "state", h)
		require.Equal(t, c.want, r.Verdict, c.name)
		require.Contains(t, r.Why, c.why)
	}
}
