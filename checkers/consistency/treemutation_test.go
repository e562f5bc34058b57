package consistency

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/kvtree"
)

// treeStep is a call. Step i begins at 10*i ms and lasts for length ms.
type treeStep struct {
	request       kvtree.Request
	answer        kvtree.Answer
	length        int
	indeterminate bool
}

// plainStore is the oracle's store. Unlike the checker's model, it computes answers, with concrete indices.
type plainStore struct {
	entries    map[string]kvtree.Entry
	tombstones map[string]uint64
	deletes    map[string]bool // by live session
	index      uint64          // of the last change
}

func newPlainStore() plainStore {
	return plainStore{map[string]kvtree.Entry{}, map[string]uint64{}, map[string]bool{}, 1}
}

func (s plainStore) list(prefix string) (all []kvtree.Entry) {
	for _, key := range slices.Sorted(maps.Keys(s.entries)) {
		if strings.HasPrefix(key, prefix) {
			all = append(all, s.entries[key])
		}
	}
	return all
}

// write executes a request as the log entry with an index. id is that of a new session.
func (s plainStore) write(r kvtree.Request, index uint64, id string) (plainStore, kvtree.Answer) {
	var a kvtree.Answer
	next := plainStore{maps.Clone(s.entries), maps.Clone(s.tombstones), maps.Clone(s.deletes), s.index}
	put := func(e kvtree.Entry) {
		if e != next.entries[e.Key] || e.Create == 0 {
			e.Modify = index
			if e.Create == 0 {
				e.Create = index
			}
			next.entries[e.Key], next.index = e, index
		}
	}
	remove := func(key, tombstone string) {
		if _, ok := next.entries[key]; ok {
			delete(next.entries, key)
			next.tombstones[tombstone], next.index = index, index
		}
	}
	for i, op := range r.Ops {
		old, exists := next.entries[op.Key]
		_, live := next.deletes[op.Session]
		if map[kvtree.Verb]bool{
			kvtree.CAS: old.Modify != op.Index, kvtree.DeleteCAS: exists && old.Modify != op.Index,
			kvtree.Lock: !live || old.Session != "" && old.Session != op.Session, kvtree.Unlock: old.Session != op.Session,
			kvtree.Get: !exists, kvtree.CheckIndex: !exists || old.Modify != op.Index,
			kvtree.CheckSession: old.Session != op.Session, kvtree.CheckNotExists: exists,
		}[op.Verb] {
			a.Failed = append(a.Failed, i)
			continue
		}
		e := old
		e.Key, e.Value, e.Flags = op.Key, op.Value, op.Flags
		switch op.Verb {
		case kvtree.Set, kvtree.CAS:
			e.Locks = 0
			put(e)
		case kvtree.Lock:
			e.Session = op.Session
			if old.Session == "" {
				e.Locks++
			}
			put(e)
		case kvtree.Unlock:
			e.Session = ""
			put(e)
		case kvtree.Delete, kvtree.DeleteCAS:
			remove(op.Key, op.Key)
		case kvtree.DeleteTree:
			for _, e := range next.list(op.Key) {
				remove(e.Key, op.Key)
			}
		case kvtree.CreateSession:
			if _, taken := next.deletes[id]; !taken {
				next.deletes[id], a.Session = op.Deletes, id
			}
		case kvtree.DestroySession:
			for _, e := range next.list("") {
				if e.Session == op.Session && next.deletes[op.Session] {
					remove(e.Key, e.Key)
				} else if e.Session == op.Session {
					e.Session = ""
					put(e)
				}
			}
			delete(next.deletes, op.Session)
		}
		e = next.entries[op.Key]
		e.Key = op.Key
		switch op.Verb {
		case kvtree.GetTree:
			a.Entries = append(a.Entries, next.list(op.Key)...)
		case kvtree.Get, kvtree.GetOrEmpty:
			a.Entries = append(a.Entries, e)
		case kvtree.Set, kvtree.CAS, kvtree.Lock, kvtree.Unlock, kvtree.CheckIndex, kvtree.CheckSession:
			e.Value = ""
			a.Entries = append(a.Entries, e)
		}
	}
	if a.Failed != nil || !r.Txn {
		a.Entries = nil
	}
	if a.Failed != nil {
		return s, a
	}
	return next, a
}

// read returns the legal answers to a single read, the exact one last. store is the index of the whole store.
func (s plainStore) read(op kvtree.Op, store uint64) (plainStore, []kvtree.Answer) {
	var a kvtree.Answer
	var parent uint64
	for _, e := range s.list(op.Key) {
		if op.Verb == kvtree.Get && e.Key != op.Key {
			continue
		}
		a.Index = max(a.Index, e.Modify)
		if op.Verb != kvtree.Keys {
			a.Entries = append(a.Entries, e)
			continue
		}
		if head, _, cut := strings.Cut(e.Key[len(op.Key):], "/"); cut && op.Separator == "/" {
			e.Key = op.Key + head + "/"
		}
		if !slices.Contains(a.Keys, e.Key) {
			a.Keys = append(a.Keys, e.Key)
		}
	}
	for name, index := range s.tombstones {
		if op.Verb != kvtree.Get && strings.HasPrefix(name, op.Key) {
			a.Index = max(a.Index, index)
		} else if op.Verb != kvtree.Get && strings.HasPrefix(op.Key, name) {
			parent = max(parent, index)
		}
	}
	if a.Index == 0 {
		s.index = max(s.index, store)
		a.Index = s.index
	}
	right := a
	right.Index = max(a.Index, parent)
	return s, []kvtree.Answer{a, right}
}

func isSingleRead(r kvtree.Request) bool { return !r.Txn && !r.Writes() }

func legalTreeSteps(r *rand.Rand) (steps []treeStep) {
	s := newPlainStore()
	op := func(verb kvtree.Verb) kvtree.Op {
		key := checktest.OneOf(r, "a", "d/x", "d/x", "d/y")
		o := kvtree.Op{
			Verb: verb, Key: key, Value: checktest.OneOf(r, "1", "2"), Flags: r.Uint64N(2), Session: checktest.OneOf(r, "s0", "s0", "s1"),
			Index: checktest.OneOf(r, s.entries[key].Modify, s.entries[key].Modify, 0, 10), Separator: checktest.OneOf(r, "", "/"), Deletes: r.IntN(2) == 0,
		}
		if verb.OnPrefix() {
			o.Key = checktest.OneOf(r, "", "d/")
		}
		return o
	}
	for i := range 10 {
		request := kvtree.Request{Ops: []kvtree.Op{op(checktest.OneOf(r, kvtree.SingleVerbs()...))}}
		switch {
		case i == 0:
			request.Ops[0] = op(kvtree.CreateSession)
		case i < 3:
			request.Ops[0] = op(checktest.OneOf(r, kvtree.Set, kvtree.Lock))
		case i%3 == 0:
			request.Ops[0] = op(checktest.OneOf(r, kvtree.GetTree, kvtree.GetTree, kvtree.Keys))
		case r.IntN(2) == 0:
			request = kvtree.Request{Txn: true, Ops: []kvtree.Op{op(checktest.OneOf(r, kvtree.TxnVerbs()...)), op(checktest.OneOf(r, kvtree.TxnVerbs()...))}}
		}
		step := treeStep{request: request, length: checktest.OneOf(r, 5, 5, 15, 25), indeterminate: i > 0 && r.IntN(10) == 0}
		if index := uint64(10 * (i + 1)); isSingleRead(request) {
			var answers []kvtree.Answer
			s, answers = s.read(request.Ops[0], index)
			step.answer = answers[1]
		} else {
			s, step.answer = s.write(request, index, fmt.Sprint("s", i))
		}
		step.indeterminate = step.indeterminate && request.Ops[0].Verb != kvtree.CreateSession
		steps = append(steps, step)
	}
	return steps
}

// explained tries every order of the steps that are left, and every index for each write.
func (s plainStore) explained(steps []treeStep, left []int, indices []uint64) bool {
	required := slices.DeleteFunc(slices.Clone(left), func(i int) bool { return steps[i].indeterminate })
	if len(required) == 0 {
		return true
	}
	for at, i := range left {
		step, rest := steps[i], slices.Delete(slices.Clone(left), at, at+1)
		if slices.ContainsFunc(required, func(j int) bool { return 10*j+steps[j].length < 10*i }) {
			continue
		}
		matches := func(a kvtree.Answer) bool { return reflect.DeepEqual(a, step.answer) }
		if isSingleRead(step.request) {
			next, answers := s.read(step.request.Ops[0], step.answer.Index)
			if !step.indeterminate && slices.ContainsFunc(answers, matches) && next.explained(steps, rest, indices) {
				return true
			}
			continue
		}
		for _, index := range append([]uint64{s.index + 1}, indices...) {
			if index <= s.index {
				continue
			}
			next, a := s.write(step.request, index, step.answer.Session)
			if (step.indeterminate || matches(a)) && next.explained(steps, rest, indices) {
				return true
			}
			if next.index == s.index && !step.request.Txn {
				break // its index does not matter
			}
		}
	}
	return false
}

func treeViolated(steps []treeStep) bool {
	var left []int
	var indices []uint64
	listing := func(s treeStep) bool {
		return isSingleRead(s.request) && s.request.Ops[0].Verb != kvtree.Get && !s.indeterminate
	}
	for i, s := range steps {
		left, indices = append(left, i), append(indices, s.answer.Index)
		for _, e := range s.answer.Entries {
			indices = append(indices, e.Create, e.Modify)
		}
		for _, op := range s.request.Ops {
			indices = append(indices, op.Index)
		}
		for j, before := range steps {
			if listing(s) && listing(before) && 10*j+before.length < 10*i &&
				before.request.Ops[0].Key == s.request.Ops[0].Key && before.answer.Index > s.answer.Index {
				return true
			}
		}
	}
	slices.Sort(indices)
	return !newPlainStore().explained(steps, left, slices.Compact(indices))
}

func mutateTreeStep(r *rand.Rand, s *treeStep) {
	s.request.Ops, s.answer.Entries = slices.Clone(s.request.Ops), slices.Clone(s.answer.Entries)
	op, e := &s.request.Ops[r.IntN(len(s.request.Ops))], &kvtree.Entry{}
	if n := len(s.answer.Entries); n > 0 {
		e = &s.answer.Entries[r.IntN(n)]
	}
	index := 10 * (1 + r.Uint64N(10))
	checktest.OneOf(r,
		func() { op.Value, op.Flags = "3", op.Flags^r.Uint64N(2) },
		func() { op.Index, op.Session, op.Deletes = index, checktest.OneOf(r, "s0", "s1"), !op.Deletes },
		func() { e.Modify = index },
		func() { e.Create = index },
		func() { e.Locks, e.Flags = r.Uint64N(3), r.Uint64N(2) },
		func() { e.Session, e.Value = checktest.OneOf(r, "", "s0"), checktest.OneOf(r, e.Value, "2") },
		func() { s.length = checktest.OneOf(r, 5, 35) },
		func() {
			switch {
			case isSingleRead(s.request):
				s.answer.Index = index
			case s.answer.Refused() && !s.request.Txn:
				s.answer = kvtree.Answer{}
			default:
				s.answer = kvtree.Answer{Failed: []int{r.IntN(len(s.request.Ops))}}
			}
		},
	)()
}

// treeCall returns a call of the tree workload. It is indeterminate if there is no answer.
func treeCall(start, end int, r kvtree.Request, a *kvtree.Answer) checktest.Call {
	c := checktest.Call{F: kvtree.FTxn, Key: "t/", Node: "n1", Input: string(checktest.JSON(r)), Start: start, End: end, Kind: history.Info}
	if a != nil {
		c.Kind, c.Output = history.OK, string(checktest.JSON(a))
		if a.Refused() {
			c.Kind, c.Err = history.Fail, history.Conflict
		}
	}
	return c
}

func TestTreeMutations(t *testing.T) {
	if testing.Short() {
		t.Skip("slow under the race detector")
	}
	checktest.MutationTest[treeStep]{
		Checker: "tree", Legal: legalTreeSteps, Mutate: mutateTreeStep, Violated: treeViolated,
		Events: func(i int, s treeStep) []history.Event {
			answer := &s.answer
			if s.indeterminate {
				answer = nil
			}
			return checktest.CallEvents(i, treeCall(10*i, 10*i+s.length, s.request, answer))
		},
	}.Run(t)
}
