package consistency

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/kvtree"
)

// crowdedTree returns 400 legal calls with the given verbs, of which about clients are open at once.
func crowdedTree(seed uint64, clients int, verbs []kvtree.Verb) (calls []checktest.Call) {
	r, s, session := rand.New(rand.NewPCG(seed, 5)), newPlainStore(), "none"
	for i := range 400 {
		key := checktest.OneOf(r, "a", "b", "d/x", "d/y")
		op := kvtree.Op{Verb: checktest.OneOf(r, verbs...), Key: key, Value: fmt.Sprint("v", i), Session: session, Index: checktest.OneOf(r, s.entries[key].Modify, 0)}
		if op.Verb.OnPrefix() {
			op.Key = checktest.OneOf(r, "", "d/")
		}
		request, answer := kvtree.Request{Ops: []kvtree.Op{op}}, new(kvtree.Answer)
		if isSingleRead(request) {
			_, answers := s.read(op, s.index)
			answer = &answers[1]
		} else {
			s, *answer = s.write(request, uint64(10*(i+1)), fmt.Sprint("s", i))
			session = cmp.Or(answer.Session, session)
			if op.Verb != kvtree.CreateSession && r.IntN(50) == 0 {
				answer = nil
			}
		}
		at := 10 * (clients + i)
		calls = append(calls, treeCall(at-r.IntN(10*clients), at+1+r.IntN(10*clients), request, answer))
	}
	return calls
}

func checkTreeCalls(t *testing.T, calls []checktest.Call) checking.Result {
	var events []history.Event
	for i, c := range calls {
		events = append(events, checktest.CallEvents(i, c)...)
	}
	slices.SortStableFunc(events, func(a, b history.Event) int { return cmp.Compare(a.At, b.At) })
	h := &history.History{}
	for _, e := range events {
		require.NoError(t, h.Append(e))
	}
	return tree{checking.DefaultOptions()}.Check(t.Context(), h)
}

func TestCrowdedTreesAreDecided(t *testing.T) {
	if testing.Short() {
		t.Skip("slow under the race detector")
	}
	for name, verbs := range map[string][]kvtree.Verb{
		"sets":      {kvtree.Set, kvtree.Set, kvtree.Set, kvtree.Set, kvtree.Get},
		"deletes":   {kvtree.Set, kvtree.Set, kvtree.Set, kvtree.Set, kvtree.Set, kvtree.CAS, kvtree.CAS, kvtree.Delete, kvtree.Get, kvtree.GetTree},
		"all verbs": kvtree.SingleVerbs(),
	} {
		for seed := range uint64(2) {
			t.Run(fmt.Sprint(name, seed), func(t *testing.T) {
				calls := crowdedTree(seed, 20, verbs)
				r := checkTreeCalls(t, calls)
				require.Equal(t, checking.Valid, r.Verdict, r.Why)
			})
		}
	}
}

func TestWrongValueInCrowdedTree(t *testing.T) {
	calls := crowdedTree(1, 30, []kvtree.Verb{kvtree.Set, kvtree.Set, kvtree.Set, kvtree.Get})
	calls = append(calls, treeCall(1000, 2000, kvtree.Request{Ops: []kvtree.Op{{Verb: kvtree.Set, Key: "a", Value: "old"}}}, &kvtree.Answer{}))
	for value, why := range map[string]string{"phantom": "no call had written a=phantom", "old": "a=old had been overwritten"} {
		answer := &kvtree.Answer{Index: 3000, Entries: []kvtree.Entry{{Key: "a", Value: value, Create: 10, Modify: 3000}}}
		r := checkTreeCalls(t, append(calls, treeCall(3500, 3510, kvtree.Request{Ops: []kvtree.Op{{Verb: kvtree.Get, Key: "a"}}}, answer)))
		require.Equal(t, checking.Invalid, r.Verdict, r.Why)
		require.Contains(t, r.Why, why)
	}
}
