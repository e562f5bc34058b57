package workloads

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/kvtree"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
	"github.com/sunder-dev/sunder/harness/workload"
	"github.com/sunder-dev/sunder/workloads/internal/kvgen"
)

// kvRequests returns the requests of a client whose calls all succeed, one for each millisecond.
func kvRequests(t *testing.T, n int, avoid []string, provoke map[string]time.Duration) (all []mvcc.Op) {
	w, err := NewKV(6, 1)
	require.NoError(t, err)
	for _, trigger := range avoid {
		require.True(t, w.(workload.Avoider).Avoid(trigger))
	}
	r := rand.New(rand.NewPCG(1, 1))
	turn := workload.Turn{Alone: true, Provoke: provoke, Seen: func(string) (json.RawMessage, bool) { return nil, false }}
	for turn.Seq = range n {
		turn.Elapsed = time.Duration(turn.Seq) * time.Millisecond
		call := w.Next(r, turn)
		var op mvcc.Op
		require.NoError(t, json.Unmarshal(call.Value, &op))
		all = append(all, op)
		turn.Last = &workload.Outcome{Call: call, Kind: history.OK}
		turn.Last.Answer.Stamp.Revision = uint64(turn.Seq + 2)
	}
	return all
}

// triggersIn returns the triggers that some requests have.
func triggersIn(requests []mvcc.Op) map[string]bool {
	has := map[string]bool{}
	note := func(trigger string, holds bool) { has[trigger] = has[trigger] || holds }
	leased, keysOnly := map[string]bool{}, map[mvcc.Span]bool{}
	var visit func(top, op mvcc.Op, depth int)
	visit = func(top, op mvcc.Op, depth int) {
		switch q := op.Range; {
		case op.Put != nil && op.Put.Lease != 0 && len(op.Flaws()) == 0:
			leased[op.Put.Key] = true
		case op.Txn != nil:
			for _, inner := range slices.Concat(op.Txn.Then, op.Txn.Else) {
				visit(top, inner, depth+1)
			}
		case q != nil:
			keysOnly[q.Span] = keysOnly[q.Span] || q.KeysOnly && !q.CountOnly && q.Sort != mvcc.ByValue
			unfiltered := q.MinMod|q.MaxMod|q.MinCreate|q.MaxCreate == 0
			note(kvgen.LimitWithoutSortOrder, q.DefaultOrder && q.Sort != mvcc.ByKey && q.Limit > 0 && unfiltered)
			note(kvgen.NegativeRevisionInTxn, depth > 0 && q.Revision < 0)
			note(kvgen.RevisionInWritingTxn, depth == 1 && q.Revision > 0 && !top.ReadOnly())
		}
	}
	for _, op := range requests {
		visit(op, op, 0)
		for _, o := range op.Overlaps() {
			open := slices.ContainsFunc([]mvcc.Op{o.Earlier, o.Later}, func(op mvcc.Op) bool {
				return op.Delete != nil && op.Delete.End == "\x00"
			})
			note(kvgen.PutInOpenEndedDelete, open)
			note(kvgen.PutBeforeNestedDelete, !open && o.Siblings && o.Later.Delete != nil)
			note(kvgen.KeyModifiedTwice, len(op.Txn.If) == 0 && len(op.Txn.Else) == 0)
		}
	}
	for span, isKeysOnly := range keysOnly {
		note("keys-only", isKeysOnly)
		for key := range leased {
			note(kvgen.KeysOnlyWithLease, isKeysOnly && span.Has(key))
		}
	}
	return has
}

func TestKVLeavesOutAvoidedTriggers(t *testing.T) {
	has := triggersIn(kvRequests(t, 30_000, kvgen.Triggers, nil))
	for _, trigger := range kvgen.Triggers {
		require.False(t, has[trigger], trigger)
	}
	require.True(t, has["keys-only"], "such ranges are still tested")
}

func TestKVProvokesADeferredTriggerOnlyAtItsTime(t *testing.T) {
	const half = 1000
	for _, trigger := range kvgen.Triggers {
		all := kvRequests(t, 2*half, kvgen.Triggers, map[string]time.Duration{trigger: half * time.Millisecond})
		require.False(t, triggersIn(all[:half])[trigger], trigger)
		require.True(t, triggersIn(all[half:])[trigger], trigger)
	}
}

// The compaction must have the revision of the transaction, and no watch may see its two events.
func TestKVCompactsAndReadsARewrittenKey(t *testing.T) {
	all := kvRequests(t, 10_000, nil, map[string]time.Duration{kvgen.KeyModifiedTwice: 0})
	i := slices.IndexFunc(all, func(op mvcc.Op) bool { return triggersIn([]mvcc.Op{op})[kvgen.KeyModifiedTwice] })
	require.Positive(t, i)
	key := all[i-1].Put.Key
	require.Equal(t, mvcc.Op{Compact: int64(i + 2), Physical: true}, all[i+1])
	require.Equal(t, key, all[i+2].Range.Key)
	for _, op := range all {
		require.False(t, op.Watch != nil && op.Watch.Has(key), op)
	}
}

func TestTreeSeparatesDeletesFromListings(t *testing.T) {
	for name, c := range map[string]struct {
		avoid   bool
		provoke map[string]time.Duration
		want    bool
	}{
		"by default": {want: true},
		"avoided":    {avoid: true},
		"provoked":   {true, map[string]time.Duration{deleteAboveListing: 0}, true},
	} {
		w, r := new(trees), rand.New(rand.NewPCG(1, 1))
		if c.avoid {
			require.True(t, w.Avoid(deleteAboveListing))
		}
		deleted, listed := map[string]bool{}, map[string]bool{} // prefixes with their roots
		for calls := range 10 * treeCalls {
			call := w.Next(r, workload.Turn{Calls: calls, Provoke: c.provoke})
			var request kvtree.Request
			require.NoError(t, json.Unmarshal(call.Value, &request))
			for _, op := range request.Ops {
				if prefix := kvtree.Root(call.Key) + op.Key; op.Verb == kvtree.DeleteTree {
					deleted[prefix] = true
				} else if op.Verb.OnPrefix() && !request.Txn {
					listed[prefix] = true
				}
			}
		}

		triggered := false
		for above := range deleted {
			for below := range listed {
				triggered = triggered || below != above && strings.HasPrefix(below, above)
			}
		}
		require.Equal(t, c.want, triggered, name)
		require.True(t, deleted["t0.1/"] && listed["t0.0/d/"], "both are still tested")
	}
}
