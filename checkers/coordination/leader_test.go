package coordination

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

// A running cluster may have no election. If it has one, logs without a claim were not understood.
func TestAnAttachedClusterWithoutClaims(t *testing.T) {
	for lastTerm, want := range map[uint64]checking.Verdict{7: checking.Valid, 8: checking.Unknown} {
		h := &history.History{}
		checktest.AddNote(t, h, 0, history.Controller, history.FTest, "", history.Test{Nodes: []string{"n1", "n2"}, Attached: true})
		for at, term := range []uint64{7, lastTerm} {
			checktest.AddNote(t, h, at, history.Observer, history.FStatus, "n1", history.Status{Role: "follower", Leader: "n2", Term: term})
		}
		require.Equal(t, want, checktest.Check(t, "leader", h).Verdict)
	}
}

func TestImpliedClaims(t *testing.T) {
	for name, c := range map[string]struct {
		starts, earlyExits int      // of n1
		winners            []string // of term 2
		want               string
	}{
		"one leader":       {1, 0, []string{"n1"}, "valid"},
		"two leaders":      {1, 0, []string{"n1", "n2"}, "invalid"},
		"a repeated start": {2, 1, []string{"n1", "n2"}, "invalid"},
		"two groups":       {2, 0, []string{"n1", "n2"}, "unchecked"},
		"a silent logger":  {0, 0, nil, "unchecked"},
	} {
		h := &history.History{}
		checktest.AddNote(t, h, 0, history.Controller, history.FTest, "", history.Test{
			Nodes: []string{"n1", "n2"}, Traits: map[history.Trait]bool{history.ImpliedClaims: true}, MajorityServes: true,
		})
		checktest.AddNote(t, h, 0, history.Controller, history.FPhase, "", history.PhaseLaunch)
		for range c.starts {
			checktest.AddNote(t, h, 1, history.Observer, history.FStep, "n1", history.Step{What: history.StepStarted})
		}
		for range c.earlyExits {
			checktest.AddNote(t, h, 1, history.Observer, history.FEarlyExit, "n1", history.Exit{})
		}
		for _, node := range c.winners {
			checktest.AddNote(t, h, 2, history.Observer, history.FClaim, node, history.Claim{Term: 2, Source: "log"})
		}
		require.Equal(t, c.want, checktest.Check(t, "leader", h).Status(), name)
	}
}

func TestLeader(t *testing.T) {
	claim := func(t *testing.T, h *history.History, at int, node string, term uint64, source string) {
		checktest.AddNote(t, h, at, history.Observer, history.FClaim, node, history.Claim{Term: term, Source: source})
	}
	t.Run("no claims", func(t *testing.T) {
		require.Equal(t, checking.Unknown, checktest.Check(t, "leader", &history.History{}).Verdict)
	})
	t.Run("one a term", func(t *testing.T) {
		h := &history.History{}
		claim(t, h, 1, "n1", 1, "log")
		claim(t, h, 2, "n1", 1, "status")
		claim(t, h, 3, "n2", 2, "log")
		claim(t, h, 4, "n1", 1, "status") // n1 has not heard of term 2 yet, which is legal
		r := checktest.Check(t, "leader", h)
		require.Equal(t, checking.Valid, r.Verdict)
		require.Equal(t, 2, r.Tally.Checked)
	})
	t.Run("two in a term", func(t *testing.T) {
		h := &history.History{}
		claim(t, h, 1000, "n1", 1, "log")
		claim(t, h, 2000, "n2", 7, "status")
		claim(t, h, 3000, "n4", 7, "log")
		claim(t, h, 4000, "n2", 7, "log")
		r := checktest.Check(t, "leader", h)
		require.Equal(t, checking.Invalid, r.Verdict)
		require.Equal(t, "term 7 has two leaders: n4 (by its log, at 3.000 s) and n2 (by its log, at 4.000 s)", r.Why)
		require.Equal(t, []int{2, 3}, r.Ops)
		require.Equal(t, KindClaims, r.Attach[0].Kind)
	})
	t.Run("two by their status", func(t *testing.T) {
		h := &history.History{}
		status := func(at int, node string, s history.Status) {
			checktest.AddNote(t, h, at, history.Observer, history.FStatus, node, s)
		}
		claim(t, h, 1000, "n1", 1, "log")
		status(2000, "n2", history.Status{Role: "leader", Term: 1, Vague: true})
		require.Equal(t, checking.Valid, checktest.Check(t, "leader", h).Verdict, "a vague answer is no claim")
		status(3000, "n2", history.Status{Role: "leader", Term: 1})
		r := checktest.Check(t, "leader", h)
		checktest.RequireResult(t, r, checking.Invalid, "double-leader term=1 n1@1000 !n2@3000")
	})
	t.Run("three in a term, and more terms", func(t *testing.T) {
		h := &history.History{}
		for term := range uint64(2) {
			for n := range 3 {
				claim(t, h, 1, fmt.Sprint("n", n+1), term+1, "status")
			}
		}
		r := checktest.Check(t, "leader", h)
		checktest.RequireResult(t, r, checking.Invalid, "double-leader term=1 n1@1 !n2@1; 3 leaders")
		require.Contains(t, r.Why, "; so does one other term")
	})
}

// BenchmarkLeader checks the claims and statuses of a long run, in which each node repeats itself many times.
func BenchmarkLeader(b *testing.B) {
	const observations = 1_000_000
	h := &history.History{}
	for i := range observations {
		term := uint64(i/1000 + 1)
		e := history.Event{At: time.Duration(i), Process: history.Observer, Kind: history.Note, F: history.FClaim, Node: fmt.Sprint("n", term%5)}
		e.Value = fmt.Appendf(nil, `{"term":%d,"source":"log"}`, term)
		require.NoError(b, h.Append(e))
	}
	for b.Loop() {
		require.Equal(b, checking.Valid, leader{}.Check(b.Context(), h).Verdict)
	}
	b.ReportMetric(observations*float64(b.N)/b.Elapsed().Seconds(), "observations/s")
}

func TestImpliedClaimsOfGroupsThatNeverTalk(t *testing.T) {
	for follower, want := range map[string]string{"n4": "unchecked", "n3": "invalid"} {
		h := &history.History{}
		checktest.AddNote(t, h, 0, history.Controller, history.FTest, "", history.Test{
			Nodes: []string{"n1", "n2", "n3", "n4"}, Traits: map[history.Trait]bool{history.ImpliedClaims: true},
		})
		checktest.AddNote(t, h, 0, history.Controller, history.FTap, "", history.Tap{Protocol: "p"})
		for from, to := range map[string]string{"n1": "n3", "n2": follower} {
			checktest.AddNote(t, h, 1, history.Observer, history.FClaim, from, history.Claim{Term: 2, Source: "log"})
			checktest.AddNote(t, h, 1, history.Observer, history.FMessage, from,
				history.Message{Type: history.MessageHeartbeat, To: to, Term: 2})
		}
		require.Equal(t, want, checktest.Check(t, "leader", h).Status())
	}
}

// Without a tap, n1 and n3 both win term 9. Earlier terms may show that they are in one group.
func TestImpliedClaimsWithoutMessages(t *testing.T) {
	type election struct {
		candidates, winners []string
		followers           []string // their statuses name the first winner
	}
	n1, n3, both := []string{"n1"}, []string{"n3"}, []string{"n1", "n3"}
	all := []string{"n2", "n3", "n4"}
	for name, c := range map[string]struct {
		elections       []election
		majority, exact bool
		want            string
	}{
		"no evidence":    {want: "unchecked"},
		"a majority":     {majority: true, want: "invalid"},
		"exact statuses": {elections: []election{{both, n1, all}}, exact: true, want: "invalid"},
		"one group":      {elections: []election{{n1, n1, all}}, want: "unknown"},
		"two groups":     {elections: []election{{n1, n1, []string{"n2"}}, {n3, n3, []string{"n4"}}}, want: "unchecked"},
		"in one of two groups": {
			elections: []election{{n1, []string{"n1", "n4"}, nil}, {n1, n1, n3}}, want: "unknown",
		},
		"a leader that was filled in": {elections: []election{{both, n1, all}}, want: "unchecked"},
		"a candidacy without a line":  {elections: []election{{n1, both, all}}, want: "unchecked"},
	} {
		h := &history.History{}
		checktest.AddNote(t, h, 0, history.Controller, history.FTest, "", history.Test{
			Nodes: []string{"n1", "n2", "n3", "n4"}, Traits: map[history.Trait]bool{history.ImpliedClaims: true},
			MajorityServes: c.majority,
		})
		observe := func(f string, nodes []string, value any) {
			for _, node := range nodes {
				checktest.AddNote(t, h, 1, history.Observer, f, node, value)
			}
		}
		for i, e := range c.elections {
			term := uint64(i + 2)
			observe(history.FStep, e.candidates, history.Step{What: history.StepCandidate, Term: term})
			observe(history.FClaim, e.winners, history.Claim{Term: term, Source: "log"})
			observe(history.FStatus, e.followers,
				history.Status{Role: "follower", Term: term, Leader: e.winners[0], Vague: !c.exact})
		}
		observe(history.FClaim, both, history.Claim{Term: 9, Source: "log"})

		r := checktest.Check(t, "leader", h)
		require.Equal(t, c.want, r.Status(), name)
		if c.want != "invalid" {
			require.Contains(t, r.Why, "field claim", name)
		} else {
			require.EqualValues(t, 9, r.Findings[0].Term, name)
		}
	}
}

func TestAGroupThatStartsAfterAKill(t *testing.T) {
	kill := history.Fault{Began: 10, InForce: 11, Healed: 20, Impact: history.Impact{Killed: []string{"n1"}}}
	for _, c := range []struct {
		starts []time.Duration
		want   bool
	}{{[]time.Duration{1, 21}, false}, {[]time.Duration{1, 19, 25}, true}} {
		notes := &history.Notes{Faults: []history.Fault{kill}}
		for _, at := range c.starts {
			notes.LoggedSteps = append(notes.LoggedSteps,
				history.Observed[history.Step]{At: at, Node: "n1", What: history.Step{What: history.StepStarted}})
		}
		require.Equal(t, c.want, mayStartLaterGroups(notes), c.starts)
	}
}
