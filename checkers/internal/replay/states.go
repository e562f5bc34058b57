package replay

import (
	"slices"
	"sort"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// keyState is what a key holds from a revision on.
type keyState struct {
	since int64
	kv    *mvcc.KV // nil if that is unknown; it has version 0 if the key does not exist
}

// keyStates returns the states of each key, in order. An ambiguous change leaves its keys unknown until the next one.
func (s *past) keyStates() map[string][]keyState {
	all := map[string][]keyState{}
	add := func(key string, state keyState) {
		if states := all[key]; state.kv != nil || len(states) == 0 || states[len(states)-1].kv != nil {
			all[key] = append(states, state)
		}
	}
	allUnknown := false
	for _, c := range s.changes {
		a, ambiguous := s.ambiguityOf(c)
		if a.all && !allUnknown {
			a.keys = s.keys
		}
		allUnknown = a.all
		for _, key := range a.keys {
			add(key, keyState{since: c.Revision})
		}
		if ambiguous {
			continue
		}
		for i, e := range c.Events {
			state := keyState{since: c.Revision}
			if e.Value != mvcc.UnknownValue {
				state.kv = &c.Events[i].KV
			}
			add(e.Key, state)
		}
	}
	return all
}

// mostStates bounds the states that are rebuilt for one call.
const mostStates = 256

// statesDuring returns each state that a call may have seen; nil unless all of them are known.
func (s *past) statesDuring(c call) (stores []*mvcc.Store) {
	w := s.during(c)
	from, to := w.first.slot.revision(), w.last.slot.revision()
	if c.serializable() || to > s.last || to-from >= mostStates {
		return nil
	}
	if s.states == nil {
		s.states = s.keyStates()
	}
	for at := from; at <= to; at++ {
		var kvs []mvcc.KV
		for _, states := range s.states {
			switch i := sort.Search(len(states), func(i int) bool { return states[i].since > at }) - 1; {
			case i < 0:
			case states[i].kv == nil:
				return nil
			case states[i].kv.Version > 0:
				kvs = append(kvs, *states[i].kv)
			}
		}
		stores = append(stores, mvcc.Holding(at, kvs))
	}
	return stores
}

// markReached records, in each refused transaction, the operations that it may have reached in this past. Only those
// can have caused the refusal. It overwrites the records of the previous past.
func (s *past) markReached() {
	for i := range s.calls {
		c := &s.calls[i]
		if c.Op.Txn == nil || !c.refused(history.NoLease, history.NoKey, history.Compacted, history.FutureRevision) {
			continue
		}
		c.reached = nil
		if states := s.statesDuring(*c); states != nil {
			c.reached = &mvcc.Txn{Then: reachable(*c.Op, states)}
		}
	}
}

// reachable returns the operations that a transaction executes in at least one of the given states.
func reachable(op mvcc.Op, states []*mvcc.Store) (all []mvcc.Op) {
	if len(states) == 0 {
		return nil
	}
	if op.Txn == nil {
		return []mvcc.Op{op}
	}
	taken := map[bool][]*mvcc.Store{}
	for _, state := range states {
		r, err := state.Apply(mvcc.Op{Txn: &mvcc.Txn{If: op.Txn.If}})
		if err != nil {
			return slices.Collect(leaves(op))
		}
		taken[r.Succeeded] = append(taken[r.Succeeded], state)
	}
	for _, inner := range op.Txn.Then {
		all = append(all, reachable(inner, taken[true])...)
	}
	for _, inner := range op.Txn.Else {
		all = append(all, reachable(inner, taken[false])...)
	}
	return all
}

// attempted returns the part of a refused call that can be the reason of the refusal.
func (c call) attempted() mvcc.Op {
	if c.reached != nil {
		return mvcc.Op{Txn: c.reached}
	}
	return *c.Op
}
