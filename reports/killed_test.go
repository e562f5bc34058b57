package reports

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
)

func recorded(t *testing.T, name string) *history.History {
	h, _, err := history.ReadFile("../checkers/internal/planting/testdata/" + name + ".jsonl.zst")
	require.NoError(t, err)
	return h
}

// summarizePrefix checks the first n events of a history, as a suite does for a run that was killed.
func summarizePrefix(t *testing.T, whole *history.History, n int, o checking.Options) Summary {
	h := &history.History{}
	for i := range n {
		require.NoError(t, h.Append(whole.Event(i)))
	}
	results, err := checkers.Default().Run(t.Context(), h, checkers.ForHistory(h), o)
	require.NoError(t, err)
	return Run{History: h, Results: results}.Summarize()
}

func TestAKilledRunOfACorrectSystemIsCutShort(t *testing.T) {
	if testing.Short() {
		t.Skip("slow under the race detector")
	}
	for _, name := range []string{
		"consul", "consul-wait", "etcd", "etcd-mutex", "etcd-set", "eventual", "raft", "sequential", "serializable",
	} {
		t.Run(name, func(t *testing.T) {
			h := recorded(t, name)

			// Cut once in each phase.
			random := rand.New(rand.NewPCG(1, 1))
			from := 1
			for i := 1; i < h.Len(); i++ {
				if e := h.Event(i); e.Kind != history.Note || e.F != history.FPhase {
					continue
				}
				n := from + random.IntN(i-from+1)
				s := summarizePrefix(t, h, n, checking.Options{})
				assert.Equal(t, checking.CutShort, s.Reason, "after %d events: %s", n, s.Why)
				assert.True(t, s.CutShort, "after %d events", n)
				from = i + 1
			}
		})
	}
}

func TestThresholdsNeedTheWholeLoad(t *testing.T) {
	h, _, err := history.ReadFile("../checkers/liveness/testdata/slowest-failover.jsonl.zst")
	require.NoError(t, err)
	o := checking.Options{Thresholds: []string{"failover.median<1ms"}}
	require.Contains(t, summarizePrefix(t, h, h.Len(), o).Violated, "threshold")
	require.Equal(t, checking.CutShort, summarizePrefix(t, h, h.Len()*2/3, o).Partial["threshold"])
}

func TestAKilledRunKeepsItsViolation(t *testing.T) {
	h := recorded(t, "etcd-serializable")
	s := summarizePrefix(t, h, h.Len()-1, checking.Options{})
	require.True(t, s.CutShort)
	status, _, _ := ExpectValid.Judge(s, "")
	require.Equal(t, Failed, status)
}
