package coordination

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

func TestATermWithoutAClaim(t *testing.T) {
	leads := history.Status{Role: "leader", Term: 2, Leader: "n2", Vague: true}
	follows := history.Status{Role: "follower", Term: 2, Leader: "n2", Vague: true}
	for _, tt := range []struct {
		name     string
		attached bool
		f, node  string // of the note just after n2 reports that it leads term 2
		note     any
		want     checking.Verdict
	}{
		{"steady", false, history.FStatus, "n2", leads, checking.Unknown},
		{"claimed by another", false, history.FClaim, "n1", history.Claim{Term: 2, Source: "log"}, checking.Unknown},
		{"claimed late", false, history.FClaim, "n2", history.Claim{Term: 2, Source: "log"}, checking.Valid},
		{"lagging term", false, history.FClaim, "n2", history.Claim{Term: 3, Source: "log"}, checking.Valid},
		{"torn status", false, history.FStatus, "n2", follows, checking.Valid},
		{"elected before the run", true, history.FStatus, "n2", leads, checking.Valid},
	} {
		t.Run(tt.name, func(t *testing.T) {
			h := &history.History{}
			checktest.AddNote(t, h, 0, history.Controller, history.FTest, "", history.Test{Attached: tt.attached})
			checktest.AddNote(t, h, 1, history.Observer, history.FClaim, "n1", history.Claim{Term: 1, Source: "log"})
			checktest.AddNote(t, h, 1000, history.Observer, history.FStatus, "n2", leads)
			checktest.AddNote(t, h, 1100, history.Observer, tt.f, tt.node, tt.note)
			checktest.AddNote(t, h, 5000, history.Observer, history.FStatus, "n1", follows)
			r := checktest.Check(t, "leader", h)
			require.Equal(t, tt.want, r.Verdict, r.Why)
		})
	}
}
