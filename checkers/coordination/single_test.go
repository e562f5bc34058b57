package coordination

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

func TestSingle(t *testing.T) {
	type observed struct {
		at   int
		node string
		role string
		term uint64
	}
	for name, c := range map[string]struct {
		observed []observed
		verdict  checking.Verdict
		detail   string
	}{
		"two at once": {
			[]observed{{1000, "n1", "leader", 1}, {2000, "n2", "leader", 2}, {3000, "n1", "leader", 1}}, checking.Invalid,
			"leaders-at-once n1@1000 !n2@2000 n1@3000",
		},
		"one after the other":        {[]observed{{1000, "n1", "leader", 1}, {1900, "n1", "follower", 2}, {2000, "n2", "leader", 2}}, checking.Valid, "no two led at once"},
		"it never said so again":     {[]observed{{1000, "n1", "leader", 1}, {2000, "n2", "leader", 2}, {3000, "n1", "follower", 2}}, checking.Valid, ""},
		"too soon to be told apart":  {[]observed{{1000, "n1", "leader", 1}, {2000, "n2", "leader", 2}, {2400, "n1", "leader", 1}}, checking.Valid, ""},
		"too soon after the first":   {[]observed{{1000, "n1", "leader", 1}, {1400, "n2", "leader", 2}, {3000, "n1", "leader", 1}}, checking.Valid, ""},
		"it was elected once more":   {[]observed{{1000, "n1", "leader", 1}, {2000, "n2", "leader", 2}, {3000, "n1", "leader", 3}}, checking.Valid, ""},
		"it followed in between":     {[]observed{{1000, "n1", "leader", 1}, {1500, "n1", "follower", 1}, {2000, "n2", "leader", 2}, {3000, "n1", "leader", 1}}, checking.Valid, ""},
		"before the load":            {[]observed{{1, "n1", "leader", 1}, {20, "n2", "leader", 2}, {200, "n1", "follower", 2}, {3000, "n2", "leader", 2}}, checking.Valid, ""},
		"nobody ever said so":        {[]observed{{1000, "n1", "follower", 0}}, checking.Unknown, "no node ever said that it leads"},
		"two that say so in no term": {[]observed{{1000, "n1", "leader", 0}, {2000, "n2", "leader", 0}, {3000, "n1", "leader", 0}}, checking.Invalid, ""},
	} {
		t.Run(name, func(t *testing.T) {
			h := &history.History{}
			checktest.AddNote(t, h, 0, history.Controller, history.FTest, "", history.Test{Nodes: []string{"n1", "n2"}, Checkers: []string{"leader:single"}})
			checktest.AddNote(t, h, 0, history.Controller, history.FPhase, "", history.PhaseLaunch)
			loads := false
			for _, s := range c.observed {
				if !loads && s.at >= 100 {
					checktest.AddNote(t, h, 100, history.Controller, history.FPhase, "", history.PhaseLoad)
					loads = true
				}
				checktest.AddNote(t, h, s.at, history.Observer, history.FStatus, s.node, history.Status{Role: s.role, Term: s.term})
			}
			e, model, err := checktest.BuiltIn().Find("leader:single")
			require.NoError(t, err)
			r := e.New(checking.DefaultOptions(), model).Check(t.Context(), h)
			checktest.RequireResult(t, r, c.verdict, c.detail)
			require.Equal(t, c.verdict == checking.Invalid, len(r.Ops) == 3)
		})
	}
}

// A node that was down in between may have been re-elected, even if its term is unchanged.
func TestLeadershipEndsWhenNodeGoesDown(t *testing.T) {
	h := &history.History{}
	checktest.AddNote(t, h, 0, history.Controller, history.FTest, "", history.Test{Nodes: []string{"n1", "n2"}, Checkers: []string{"leader:single"}})
	checktest.AddNote(t, h, 0, history.Controller, history.FPhase, "", history.PhaseLoad)
	status := func(at int, node string) {
		checktest.AddNote(t, h, at, history.Observer, history.FStatus, node, history.Status{Role: "leader", Term: 1})
	}
	status(1000, "n1")
	checktest.AddNote(t, h, 1500, history.Observer, history.FExit, "n1", history.Exit{})
	status(2000, "n2")
	status(3000, "n1")
	require.Equal(t, checking.Valid, single{}.Check(t.Context(), h).Verdict)
	status(4000, "n2")
	require.Equal(t, checking.Invalid, single{}.Check(t.Context(), h).Verdict, "that of n1 began anew at 3 s, in that of n2")
}
