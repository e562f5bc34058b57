package workloads

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/workload"
)

func TestSomeKeysStayDeletedUntilTheFinalReads(t *testing.T) {
	const calls = 20_000
	w := aRegister(t).ForTarget([]capability.Name{capability.KV, capability.CAS, capability.Delete}).(*register)
	require.Contains(t, w.Operations(), workload.Operation{F: remove})

	r := rand.New(rand.NewPCG(1, 1))
	written, deleted := map[string]int{}, map[string]int{} // the last call of each kind, by key
	rewritten := 0
	for i := range calls {
		switch call := w.Next(r, workload.Turn{Seq: i, Calls: i, Seen: unseen}); call.F {
		case write:
			if deleted[call.Key] > written[call.Key] {
				rewritten++
			}
			written[call.Key] = i
		case remove:
			require.Regexp(t, `^d0\.`, call.Key, "the values of other keys stay unique")
			deleted[call.Key] = i
		}
	}
	require.Positive(t, rewritten)

	soon, late := 0, 0
	for _, call := range w.Final(calls) {
		switch life := deleted[call.Key] - written[call.Key]; {
		case life > 1000:
			late++
		case life > 0:
			soon++
		}
	}
	require.Greater(t, soon, 40)
	require.Greater(t, late, 40, "they outlive the absence of a member")
}

func TestATargetWithoutDeletesKeepsItsCalls(t *testing.T) {
	w := aRegister(t)
	require.Equal(t, w, w.ForTarget([]capability.Name{capability.KV, capability.CAS}))
}
