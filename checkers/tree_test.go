package checkers

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history/kvtree"
)

func TestTree(t *testing.T) {
	type (
		op      = kvtree.Op
		answer  = kvtree.Answer
		entries = []kvtree.Entry
	)
	at := func(start int, o op, a answer) call {
		return treeCall(start, start+5, kvtree.Request{Ops: []op{o}}, &a)
	}
	refused := answer{Failed: []int{0}}
	set, list := op{Verb: kvtree.Set, Key: "d/x", Value: "1"}, op{Verb: kvtree.GetTree, Key: "d/"}
	x := kvtree.Entry{Key: "d/x", Value: "1", Create: 5, Modify: 5}
	written := []call{at(0, set, answer{}), at(10, list, answer{Entries: entries{x}, Index: 5})}
	after := func(calls ...call) []call { return slices.Concat(written, calls) }
	flawed := func(a answer) call {
		return treeCall(20, 25, kvtree.Request{Ops: []op{{Verb: kvtree.Set, Key: "d/x"}}, Flaw: kvtree.OversizedValue}, &a)
	}
	blocked := func(patience int) call {
		return treeCall(20, 30+patience, kvtree.Request{Ops: []op{list}, After: 5, Patience: int64(patience)}, &answer{Entries: entries{x}, Index: 5})
	}
	lock := func(start int, session string, a answer) call {
		return at(start, op{Verb: kvtree.Lock, Key: "a", Session: session}, a)
	}
	delayed := func(last call) []call {
		return after(at(20, op{Verb: kvtree.CreateSession, LockDelay: 100}, answer{Session: "s"}),
			at(30, op{Verb: kvtree.CreateSession}, answer{Session: "t"}), lock(40, "s", answer{}),
			at(50, op{Verb: kvtree.DestroySession, Session: "s"}, answer{}), last)
	}
	y, remove := op{Verb: kvtree.Set, Key: "d/y"}, op{Verb: kvtree.Delete, Key: "d/y"}
	var indeterminate []call
	for i := range 12 {
		indeterminate = append(indeterminate, treeCall(20, 21, kvtree.Request{Ops: []op{{Verb: kvtree.Set, Key: "d/x", Value: fmt.Sprint("v", i)}}}, nil))
	}
	for _, c := range []struct {
		name         string
		calls        []call
		want         Verdict
		variant, why string
	}{
		{"nothing", nil, Unknown, "", "no key of a tree was both written and read"},
		{"coverage", written, Valid, "", "2 answers in 1 tree are linearizable (0 refused, 0 to blocking queries); only set and get-tree succeeded alone, and no verb in transactions"},
		{"an unknown verb", after(at(20, op{Verb: "touch"}, answer{})), Unknown, "", "is not a valid request"},
		{"a malformed request is rejected", after(flawed(answer{Rejected: true})), Valid, "", "1 refused"},
		{"a malformed request is accepted", after(flawed(answer{})), Invalid, "malformed-request", "with oversized-value -> ok"},
		{"a valid request is rejected", after(at(20, set, answer{Rejected: true})), Invalid, "set", "set d/x=1 -> rejected"},
		{"a lock during the delay", delayed(lock(60, "t", answer{})), Invalid, "lock", "lock a session t -> ok"},
		{"a lock that overlaps the end of the session", delayed(lock(52, "t", answer{})), Valid, "", ""},
		{"a refusal during the delay", delayed(lock(60, "t", refused)), Valid, "", ""},
		{"a lock after the delay", delayed(lock(160, "t", answer{})), Valid, "", ""},
		{"a refusal after the delay", delayed(lock(160, "t", refused)), Invalid, "lock", "lock a session t -> refused"},
		{"a short query misses a change", after(blocked(500), at(30, y, answer{})), Valid, "", "1 to blocking queries"},
		{"a long query misses a change", after(blocked(1500), at(30, y, answer{})), Invalid, "blocking-get-tree", "after 5"},
		{
			"no tombstone", after(at(20, y, answer{}), at(30, remove, answer{}), at(40, list, answer{Entries: entries{x}, Index: 5})),
			Invalid, "get-tree-index", "order leaves [d/x=1 created 5 modified 5], but the index is not",
		},
		{
			"the tombstone of a shorter prefix is overlooked",
			after(at(20, y, answer{}), at(30, remove, answer{}), at(40, op{Verb: kvtree.Set, Key: "d/x"}, answer{}),
				at(50, op{Verb: kvtree.Keys, Key: "d/"}, answer{Keys: []string{"d/x"}, Index: 8}),
				at(60, op{Verb: kvtree.DeleteTree}, answer{}), at(70, list, answer{Index: 7})),
			Invalid, "after-parent-delete", "the index of listing t/d/ went back from 8 to 7",
		},
		{"many indeterminate writes explain no delete", after(append(indeterminate, at(30, list, answer{Index: 9}))...), Invalid, "get-tree", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := check(t, "tree", historyOf(t, c.calls...))
			require.Equal(t, c.want, r.Verdict, r.Why)
			require.Contains(t, r.Why, c.why)
			if c.want == Invalid {
				require.Equal(t, c.variant, r.Findings[0].Variant)
				require.LessOrEqual(t, len(r.Findings[0].Proof), 4)
			}
		})
	}
}
