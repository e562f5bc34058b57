package story

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

func TestAHangInTheHeadline(t *testing.T) {
	frames := []history.Frame{{Func: "example.com/store.flush", At: "/src/log.go:4"}}
	lines := []history.RepeatedLine{{Count: 49, Line: "failed to clear the log"}}
	for want, h := range map[string]history.Hang{
		" Blocked at the end: store.flush (log.go:4) at n2.":                                     {Lines: lines, Stacks: []history.Stack{{Blocked: true, Frames: frames}}},
		` After the last acknowledged write, n2 logged 49 lines like "failed to clear the log".`: {Lines: lines, Stacks: []history.Stack{{Frames: frames}}},
		" Unanswered calls waited in store.flush (log.go:4) at n2.":                              {Stacks: []history.Stack{{Unanswered: true, Frames: frames}}},
		"": {Lines: []history.RepeatedLine{{Count: 1, Line: "started"}}},
	} {
		var s Story
		s.addHang(&history.Notes{Hangs: []history.Observed[history.Hang]{{Node: "n2", What: h}}}, nil)
		require.Equal(t, want, s.Headline)
	}
}
