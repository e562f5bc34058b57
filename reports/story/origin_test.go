package story

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
)

// The fault during a lost write comes into the story, although harder ones follow before the loss is seen.
func TestTheFaultDuringALostWrite(t *testing.T) {
	incoming := []history.Link{{From: "n2", To: "n1"}, {From: "n3", To: "n1"}}
	for name, c := range map[string]struct {
		during history.Impact
		alone  bool
	}{
		"incoming links cut": {history.Impact{Cut: incoming}, true},
		"slow links":         {history.Impact{Slow: incoming}, false},
	} {
		r, both := &run{t: t}, []string{"n1", "n2"}
		r.breaks("partition", 100, 5000, c.during).write("n1", 200, 210, "1").read("n2", 90000, 90010, "null")
		for _, at := range []int{60000, 70000} {
			r.breaks("power", at, at+100, history.Impact{Down: both, Killed: both, Unsynced: both})
		}
		s := storyOfLoss(r)
		require.Less(t, s.Facts[0].At, 200*time.Millisecond, name)
		require.Equal(t, c.alone, len(s.Facts) == 4, "two calls, the cut and the last restart of n2: %s", s.Chain())
	}
}

// Without a known leader, the node that answers need not be the one that stores the data.
func TestALostWriteNamesTheCrashOfAnotherNode(t *testing.T) {
	for powerAt, want := range map[int]time.Duration{4000: 4 * time.Second, 60000: 3 * time.Second} {
		r, n1, n2 := &run{t: t}, []string{"n1"}, []string{"n2"}
		r.write("n2", 200, 210, "1").read("n2", 90000, 90010, "null")
		for _, at := range []int{1000, 2000} {
			r.breaks("pause", at, at+100, history.Impact{Down: n2, Paused: n2})
		}
		r.breaks("kill", 3000, 3100, history.Impact{Down: n1, Killed: n1})
		r.breaks("power", powerAt, powerAt+100, history.Impact{Down: n1, Killed: n1, Unsynced: n1})
		s := storyOfLoss(r)
		require.Len(t, s.Facts, 5, "two calls, two pauses and one crash: %s", s.Chain())
		require.Equal(t, want, s.Facts[3].At.Truncate(time.Second), s.Chain())
	}
}

// storyOfLoss returns the story of a run whose read misses its write.
func storyOfLoss(r *run) *Story {
	h := r.history([]string{"eventual"})
	var proof []checking.Evidence
	for call := range h.Calls() {
		proof = append(proof, checking.Evidence{Index: call.Index(), Node: call.Node(), At: call.End(), Culprit: call.F() == "read"})
	}
	finding := checking.NewFinding(checking.Anomaly{Name: checking.LostWrite}, "k", proof...)
	return Of(h, []checking.Result{{Verdict: checking.Invalid, Findings: []checking.Finding{finding}}})
}

func TestAnUnsavedVoteBlamesOnlyVoters(t *testing.T) {
	logged := func(term uint64, candidate string) func(*run) {
		return func(r *run) {
			r.note(90, history.Observer, history.FStep, "n2", history.Step{What: history.StepVote, Term: term, For: candidate})
		}
	}
	sent := func(r *run) {
		r.note(0, history.Controller, history.FTap, "", history.Tap{AllVote: true})
		r.note(90, history.Observer, history.FMessage, "n2", history.Message{Type: history.MessageVote, Term: 2, To: "n1"})
	}
	for name, c := range map[string]struct {
		vote  func(*run)
		known bool
	}{
		"logged":                     {logged(2, "n1"), true},
		"logged without a candidate": {logged(2, ""), true},
		"sent":                       {sent, true},
		"for a rival":                {logged(2, "n3"), false},
		"in another term":            {logged(1, "n1"), false},
	} {
		t.Run(name, func(t *testing.T) {
			r := &run{t: t}
			c.vote(r)
			r.claim(100, "n1", 2)
			for i, node := range []string{"n2", "n3"} {
				at := 2000 * (i + 1)
				r.breaks("kill", at, at+100, history.Impact{Down: []string{node}, Killed: []string{node}})
				r.note(at+50, history.Observer, history.FStored, node, history.Stored{States: []history.HardState{{Term: 2}}})
			}
			h := r.history([]string{"stored"})
			results, err := checkers.Default().Run(t.Context(), h, []string{"stored"}, checking.Options{})
			require.NoError(t, err)

			s := Of(h, results)
			require.NotNil(t, s, results[0].Why)
			require.Contains(t, s.Headline, "the disks hold at most 1: a vote was not stored, or it won with too few.")
			require.NotContains(t, s.Headline, "n3")
			require.Equal(t, c.known, strings.Contains(s.Headline, "votes by n1 and n2 in that term"), s.Headline)
			require.Contains(t, s.Chain(), "n2 was killed")
			require.Equal(t, !c.known, strings.Contains(s.Chain(), "n3 was killed"), s.Chain())
		})
	}
}

func TestTheLastSuccessOfACallThatHangs(t *testing.T) {
	for servedAt, want := range map[int]bool{100: true, 6000: false} {
		r := &run{t: t}
		r.write("n2", servedAt, servedAt+10, "1").read("n2", 3000, 3010, "null")
		r.call("n1", "write", "k", 5000, 5500, history.Info, "2", "2")
		r.call("n3", "write", "k", 8000, 8500, history.Info, "3", "3")
		h := r.history([]string{"recovery"})
		var proof []checking.Evidence
		for c := range h.Calls() {
			if c.Kind() == history.Info {
				proof = append(proof, checking.Evidence{Index: c.Index(), Node: c.Node(), At: c.Begin()})
			}
		}
		finding := checking.NewFinding(checking.Anomaly{Name: checking.NoRecovery}, "", proof...)

		s := Of(h, []checking.Result{{Verdict: checking.Invalid, Findings: []checking.Finding{finding}}})
		require.Equal(t, want, strings.Contains(s.Chain(), "n2 answered the last successful write"), s.Chain())
	}
}
