package story

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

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
		require.Equal(t, c.alone, len(s.Facts) == 3, s.Chain())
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
