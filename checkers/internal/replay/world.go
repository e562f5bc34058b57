package replay

import (
	"slices"

	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// world is one possible explanation of all revisions so far.
type world struct {
	store      *mvcc.Store
	last       *change
	used       bitSet   // indeterminate writes that took effect
	deviations findings // known bugs that the answers so far need in this world
}

// change is the effect of one revision, in a linked list, the newest first. Worlds share their common prefix.
type change struct {
	Revision int64
	Events   mvcc.Events
	By       *call // never nil
	Unsure   bool
	skipped  bool // it was not replayed, and may have changed any key
	// agreed are the events of an unsure change whose key, type and value are the same in every explanation.
	agreed mvcc.Events
	before *change
}

// changes returns the world's changes, the oldest first.
func (w *world) changes() (all []*change) {
	all = slices.Grow(all, int(w.store.Revision-firstRevision))
	for c := w.last; c != nil; c = c.before {
		all = append(all, c)
	}
	slices.Reverse(all)
	return all
}

// recordChange records the change that led from the state before to the world's current state.
func (w *world) recordChange(before *mvcc.Store, by *call) {
	const few = 16 // so many keys stay on the stack
	keys := w.store.DifferentKeys(before)
	old := lookUp(make(mvcc.KVs, 0, few), before, keys)
	now := lookUp(make(mvcc.KVs, 0, few), w.store, keys)
	w.last = &change{Revision: w.store.Revision, By: by, Events: eventsOf(old, now, w.store.Revision), before: w.last}
}

// lookUp appends those of the keys that a store has.
func lookUp(kvs mvcc.KVs, s *mvcc.Store, keys []string) mvcc.KVs {
	for _, key := range keys {
		if kv, ok := s.Get(key); ok {
			kvs = append(kvs, kv)
		}
	}
	return kvs
}

// eventsOf returns the difference between two states, by key.
func eventsOf(before, after []mvcc.KV, at int64) (events mvcc.Events) {
	events = slices.Grow(events, max(len(before), len(after)))
	for len(before) > 0 || len(after) > 0 {
		switch {
		case len(after) == 0 || len(before) > 0 && before[0].Key < after[0].Key:
			old := before[0]
			events = append(events, mvcc.Event{Key: old.Key, Mod: at, Deleted: true, Prev: &old})
			before = before[1:]
		case len(before) == 0 || after[0].Key < before[0].Key:
			events = append(events, mvcc.Event{KV: after[0]})
			after = after[1:]
		default:
			if after[0].Mod == at {
				old := before[0]
				events = append(events, mvcc.Event{KV: after[0], Prev: &old})
			}
			before, after = before[1:], after[1:]
		}
	}
	return events
}

// merged merges worlds that are in the same state.
//
// The future of a world depends on its state, and on the indeterminate writes that it has not used. The merged world
// counts a write as used only if all of its originals did, so it can take every step that any of them could. Merging
// therefore never causes a false violation. It can hide one, because a write may now be used twice.
func (p *plan) merged(at int64, worlds []*world) (left []*world) {
	if len(worlds) < mergedFrom {
		return worlds
	}
	p.mergedAt = at
	same := map[string]*world{}
	for _, w := range worlds {
		var differences mvcc.KVs
		for _, key := range w.store.DifferentKeys(worlds[0].store) {
			kv, _ := w.store.Get(key)
			kv.Key = key // even if it is missing
			differences = append(differences, kv)
		}
		state, _ := differences.MarshalJSON() // cannot fail
		first, ok := same[string(state)]
		if !ok {
			same[string(state)] = w
			left = append(left, w)
			continue
		}
		first.used, first.deviations = first.used.and(w.used), first.deviations.common(w.deviations)
	}
	return left
}

// commonState reports whether all worlds are in the same state, and returns the indeterminate writes that all have
// used.
func commonState(worlds []*world) (used bitSet, same bool) {
	used = worlds[0].used
	for _, w := range worlds[1:] {
		if len(w.store.DifferentKeys(worlds[0].store)) > 0 {
			return nil, false
		}
		used = used.and(w.used)
	}
	return used, true
}
