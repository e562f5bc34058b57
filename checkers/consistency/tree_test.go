package consistency

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history/kvtree"
)

func TestTree(t *testing.T) {
	type (
		op      = kvtree.Op
		answer  = kvtree.Answer
		entries = []kvtree.Entry
	)
	at := func(start int, o op, a answer) checktest.Call {
		return treeCall(start, start+5, kvtree.Request{Ops: []op{o}}, &a)
	}
	refused := answer{Failed: []int{0}}
	set, list := op{Verb: kvtree.Set, Key: "d/x", Value: "1"}, op{Verb: kvtree.GetTree, Key: "d/"}
	x := kvtree.Entry{Key: "d/x", Value: "1", Create: 5, Modify: 5}
	written := []checktest.Call{at(0, set, answer{}), at(10, list, answer{Entries: entries{x}, Index: 5})}
	after := func(calls ...checktest.Call) []checktest.Call { return slices.Concat(written, calls) }
	flawed := func(a answer) checktest.Call {
		return treeCall(20, 25, kvtree.Request{Ops: []op{{Verb: kvtree.Set, Key: "d/x"}}, Flaw: kvtree.OversizedValue}, &a)
	}
	blocked := func(patience int) checktest.Call {
		return treeCall(20, 30+patience, kvtree.Request{Ops: []op{list}, After: 5, Patience: int64(patience)}, &answer{Entries: entries{x}, Index: 5})
	}
	lock := func(start int, session string, a answer) checktest.Call {
		return at(start, op{Verb: kvtree.Lock, Key: "a", Session: session}, a)
	}
	delayed := func(last checktest.Call) []checktest.Call {
		return after(at(20, op{Verb: kvtree.CreateSession, LockDelay: 100}, answer{Session: "s"}),
			at(30, op{Verb: kvtree.CreateSession}, answer{Session: "t"}), lock(40, "s", answer{}),
			at(50, op{Verb: kvtree.DestroySession, Session: "s"}, answer{}), last)
	}
	y, remove := op{Verb: kvtree.Set, Key: "d/y"}, op{Verb: kvtree.Delete, Key: "d/y"}
	var indeterminate []checktest.Call
	for i := range 12 {
		indeterminate = append(indeterminate, treeCall(20, 21, kvtree.Request{Ops: []op{{Verb: kvtree.Set, Key: "d/x", Value: fmt.Sprint("v", i)}}}, nil))
	}
	for _, c := range []struct {
		name         string
		calls        []checktest.Call
		want         checking.Verdict
		variant, why string
	}{
		{"nothing", nil, checking.Unknown, "", "no key of a tree was both written and read"},
		{"coverage", written, checking.Valid, "", "2 answers in 1 tree are linearizable (0 refused, 0 to blocking queries); only set and get-tree succeeded alone, and no verb in transactions"},
		{"an unknown verb", after(at(20, op{Verb: "touch"}, answer{})), checking.Unknown, "", "is not a valid request"},
		{"a malformed request is rejected", after(flawed(answer{Rejected: true})), checking.Valid, "", "1 refused"},
		{"a malformed request is accepted", after(flawed(answer{})), checking.Invalid, "malformed-request", "with oversized-value -> ok"},
		{"a valid request is rejected", after(at(20, set, answer{Rejected: true})), checking.Invalid, "set", "set d/x=1 -> rejected"},
		{"a lock during the delay", delayed(lock(60, "t", answer{})), checking.Invalid, "lock", "lock a session t -> ok"},
		{"a lock that overlaps the end of the session", delayed(lock(52, "t", answer{})), checking.Valid, "", ""},
		{"a refusal during the delay", delayed(lock(60, "t", refused)), checking.Valid, "", ""},
		{"a lock after the delay", delayed(lock(160, "t", answer{})), checking.Valid, "", ""},
		{"a refusal after the delay", delayed(lock(160, "t", refused)), checking.Invalid, "lock", "lock a session t -> refused"},
		{"a short query misses a change", after(blocked(500), at(30, y, answer{})), checking.Valid, "", "1 to blocking queries"},
		{"a long query misses a change", after(blocked(1500), at(30, y, answer{})), checking.Invalid, "blocking-get-tree", "after 5"},
		{
			"no tombstone", after(at(20, y, answer{}), at(30, remove, answer{}), at(40, list, answer{Entries: entries{x}, Index: 5})),
			checking.Invalid, "get-tree-index", "order leaves [d/x=1 created 5 modified 5], but the index is not",
		},
		{
			"the tombstone of a shorter prefix is overlooked",
			after(at(20, y, answer{}), at(30, remove, answer{}), at(40, op{Verb: kvtree.Set, Key: "d/x"}, answer{}),
				at(50, op{Verb: kvtree.Keys, Key: "d/"}, answer{Keys: []string{"d/x"}, Index: 8}),
				at(60, op{Verb: kvtree.DeleteTree}, answer{}), at(70, list, answer{Index: 7})),
			checking.Invalid, "after-parent-delete", "the index of listing t/d/ went back from 8 to 7",
		},
		{"many indeterminate writes explain no delete", after(append(indeterminate, at(30, list, answer{Index: 9}))...), checking.Invalid, "get-tree", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := checktest.Check(t, "tree", checktest.HistoryOf(t, c.calls...))
			require.Equal(t, c.want, r.Verdict, r.Why)
			require.Contains(t, r.Why, c.why)
			if c.want == checking.Invalid {
				require.Equal(t, c.variant, r.Findings[0].Variant)
				require.LessOrEqual(t, len(r.Findings[0].Proof), 4)
			}
		})
	}

	// Only a server that takes account of the shorter prefix gives a higher index.
	for index, want := range map[uint64][]string{7: nil, 9: {"tree/index-regression/after-parent-delete"}} {
		calls := after(at(20, y, answer{}), at(30, remove, answer{}), at(35, list, answer{Entries: entries{x}, Index: 7}),
			at(60, op{Verb: kvtree.DeleteTree}, answer{}), at(70, list, answer{Index: index}))
		r := checktest.Check(t, "tree", checktest.HistoryOf(t, calls...))
		require.Equal(t, checking.Valid, r.Verdict, r.Why)
		require.Equal(t, want, r.AnsweredRightly)
	}
}

func TestTreesAreDecodedOneAtATime(t *testing.T) {
	const trees = 200
	value := strings.Repeat("v", 1000)
	set := kvtree.Request{Ops: []kvtree.Op{{Verb: kvtree.Set, Key: "x", Value: value}}}
	get := kvtree.Request{Ops: []kvtree.Op{{Verb: kvtree.Get, Key: "x"}}}
	written := &kvtree.Answer{Entries: []kvtree.Entry{{Key: "x", Value: value, Create: 5, Modify: 5}}, Index: 5}
	var calls []checktest.Call
	for i := range trees {
		for _, c := range []checktest.Call{treeCall(0, 5, set, &kvtree.Answer{}), treeCall(10, 15, get, written)} {
			c.Key = fmt.Sprintf("t%d/", i)
			calls = append(calls, c)
		}
	}
	limit := checking.Options{Memory: uint64(trees * len(value))} // half of all values

	r := checkWith(t, "tree", checktest.HistoryOf(t, calls...), limit)
	require.Equal(t, checking.Valid, r.Verdict, r.Why)
	require.Contains(t, r.Why, "400 answers in 200 trees")

	calls[len(calls)-1].Output = string(checktest.JSON(kvtree.Answer{Index: 5})) // the last tree loses its key
	r = checkWith(t, "tree", checktest.HistoryOf(t, calls...), limit)
	require.Equal(t, checking.Invalid, r.Verdict, r.Why)
}
