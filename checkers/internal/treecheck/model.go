package treecheck

import (
	"math"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/history/kvtree"
)

// step executes a call in the state from, and returns the resulting states that agree with the call's answer. There are
// several only if the outcome depends on an index that is not known yet. It overwrites scratch, and stops early if
// more returns false.
func step(from *state, scratch *scratch, c *Call, steady Steady, more func() bool) (next []*state) {
	for choices := []int{}; more(); {
		scratch.assign(from)
		t := trial{state: &scratch.state, call: c, steady: steady, choices: choices, results: scratch.results[:0]}
		if t.run(from) && !t.impossible {
			t.compact()
			next = append(next, t.clone(from))
		}
		scratch.results = t.results
		// Advance to the next sequence of choices, like an odometer.
		for choices = t.choices; len(choices) > 0 && choices[len(choices)-1] == 0; {
			choices = choices[:len(choices)-1]
		}
		if len(choices) == 0 {
			break
		}
		choices[len(choices)-1]--
	}
	return next
}

// scratch is memory that each trial reuses.
type scratch struct {
	state
	results []key
}

// trial executes one call on a copy of a state.
type trial struct {
	*state
	call   *Call
	steady Steady
	// choices resolve the questions that the state leaves open. chosen counts the choices used so far.
	choices    []int
	chosen     int
	impossible bool    // a choice contradicts the state
	version    version // of the call's changes
	results    []key
}

// choose returns a number below n. [step] tries them all.
func (t *trial) choose(n int) int {
	if t.chosen == len(t.choices) {
		t.choices = append(t.choices, n-1)
	}
	t.chosen++
	return t.choices[t.chosen-1]
}

// run executes the call and reports whether the result is its answer.
func (t *trial) run(from *state) bool {
	r, a := t.call.Request, t.call.Answer
	switch {
	case r.Flaw != "":
		return a == nil || a.Rejected
	case a != nil && a.Rejected:
		return false
	case a != nil && len(a.Failed) > 0 && (a.Delayed || !r.Txn) && t.mayBeDelayed(a.Failed):
		return true
	case !r.Txn && !r.Writes():
		return len(a.Failed) == 0 && t.read(r.Ops[0], a)
	}
	var failed []int
	for i, op := range r.Ops {
		if !t.apply(op) {
			failed = append(failed, i)
		}
	}
	if a == nil {
		return failed == nil // otherwise it is as if the call had never arrived
	}
	if failed != nil {
		copy(t.keys, from.keys)
	}
	if failed != nil || !r.Txn {
		t.results = t.results[:0]
	}
	return !a.Delayed && slices.Equal(failed, a.Failed) && t.returned(a.Entries) && (failed != nil || !t.lockedEarly())
}

// apply executes one operation and reports whether it succeeds.
func (t *trial) apply(op kvtree.Op) bool {
	k := t.key(op.Key)
	exists := k.create != 0
	switch op.Verb {
	case kvtree.Set, kvtree.CAS:
		if op.Verb == kvtree.CAS && !t.hasIndex(k, op.Index) {
			return false
		}
		t.put(k, op.Value, op.Flags, k.session, 0) // the holder stays, but Consul resets the count of locks
	case kvtree.Lock:
		if t.session(op.Session) < 0 || k.session != "" && k.session != op.Session {
			return false
		}
		locks := k.locks
		if k.session == "" {
			locks++
		}
		t.put(k, op.Value, op.Flags, op.Session, locks)
	case kvtree.Unlock:
		if k.session == "" || k.session != op.Session {
			return false
		}
		t.put(k, op.Value, op.Flags, "", k.locks)
	case kvtree.CheckIndex:
		if !exists || !t.hasIndex(k, op.Index) {
			return false
		}
	case kvtree.CheckSession:
		if !exists || k.session != op.Session {
			return false
		}
	default:
		return t.applyOther(op, k)
	}
	result := *k
	result.value = "" // only reads return it
	t.results = append(t.results, result)
	return true
}

// applyOther executes the operations that do not return the metadata of their key.
func (t *trial) applyOther(op kvtree.Op, k *key) bool {
	exists := k.create != 0
	switch op.Verb {
	case kvtree.Get, kvtree.GetOrEmpty:
		t.results = append(t.results, *k)
		return exists || op.Verb == kvtree.GetOrEmpty
	case kvtree.GetTree:
		t.results = t.appendBelow(t.results, op.Key)
	case kvtree.CheckNotExists:
		return !exists
	case kvtree.Delete, kvtree.DeleteCAS:
		if exists && op.Verb == kvtree.DeleteCAS && !t.hasIndex(k, op.Index) {
			return false
		}
		t.remove(k, k)
	case kvtree.DeleteTree:
		for _, below := range t.below(op.Key) {
			t.remove(t.key(below.name), k)
		}
	case kvtree.CreateSession:
		if t.session(t.call.Answer.Session) >= 0 || t.call.Answer.Refused() {
			t.impossible = true
		}
		t.sessions = append(t.sessions, t.call)
		slices.SortFunc(t.sessions, func(a, b *Call) int { return a.ID - b.ID })
	case kvtree.DestroySession:
		t.destroy(op.Session)
	}
	return true
}

// key returns nil for a name that no request has.
func (s *state) key(name string) *key {
	for i := range s.keys {
		if s.keys[i].name == name {
			return &s.keys[i]
		}
	}
	return nil
}

// below returns the existing keys with a prefix.
func (s *state) below(prefix string) []key { return s.appendBelow(nil, prefix) }

func (s *state) appendBelow(keys []key, prefix string) []key {
	for _, k := range s.keys {
		if k.create != 0 && strings.HasPrefix(k.name, prefix) {
			keys = append(keys, k)
		}
	}
	return keys
}

// session returns the position of a live session, or -1.
func (s *state) session(id string) int {
	return slices.IndexFunc(s.sessions, func(c *Call) bool { return c.Answer.Session == id })
}

// change returns the version of the call's changes.
func (t *trial) change() version {
	if t.version == 0 {
		t.version = t.newVersion()
	}
	return t.version
}

// put writes a key. A write that changes nothing keeps the key's modify index.
func (t *trial) put(k *key, value string, flags uint64, session string, locks uint64) {
	if k.create == 0 {
		k.create = t.change()
	} else if k.value == value && k.flags == flags && k.session == session && k.locks == locks {
		return
	}
	k.value, k.flags, k.session, k.locks, k.modify = value, flags, session, locks, t.change()
}

// remove deletes a key if it exists, and leaves a tombstone under the name that the request used.
func (t *trial) remove(k, named *key) {
	if k.create != 0 {
		*k = key{name: k.name, tombstone: k.tombstone, firstDelay: k.firstDelay, lastDelay: k.lastDelay}
		named.tombstone = t.change()
	}
}

// destroy ends a session, and releases or deletes its keys.
func (t *trial) destroy(id string) {
	at := t.session(id)
	if at < 0 {
		return
	}
	options := t.sessions[at].Request.Ops[0]
	t.sessions = slices.Delete(t.sessions, at, at+1)
	for i := range t.keys {
		k := &t.keys[i]
		if k.session != id {
			continue
		}
		if options.Deletes {
			t.remove(k, k)
		} else {
			t.put(k, k.value, k.flags, "", k.locks)
		}
		if options.LockDelay > 0 {
			k.lastDelay = delay{t.call, options.LockDelay}
			if k.firstDelay.by == nil {
				k.firstDelay = k.lastDelay
			}
		}
	}
}

// hasIndex reports whether a key has a modify index. A missing key has 0.
func (t *trial) hasIndex(k *key, index uint64) bool {
	if k.create == 0 {
		return index == 0
	}
	known := t.indices[k.modify-1]
	if index < known.lo || index > known.hi || known.lo == known.hi {
		return index == known.lo
	}
	ranges := []span{{0, index - 1}, {index, index}, {index + 1, math.MaxUint64}}
	chosen := ranges[t.choose(len(ranges))]
	t.impossible = t.impossible || !t.narrow(k.modify, chosen.lo, chosen.hi)
	return chosen.lo == index
}

// returned reports whether the results of the call are these entries.
func (t *trial) returned(entries []kvtree.Entry) bool {
	return slices.EqualFunc(t.results, entries, func(k key, e kvtree.Entry) bool {
		return k.name == e.Key && k.value == e.Value && k.flags == e.Flags && k.session == e.Session &&
			k.locks == e.Locks && t.bind(k.create, e.Create) && t.bind(k.modify, e.Modify)
	})
}

// read checks the answer to a read outside a transaction.
func (t *trial) read(op kvtree.Op, a *kvtree.Answer) bool {
	var names []string
	switch k := t.key(op.Key); {
	case op.Verb == kvtree.GetTree:
		t.results = t.appendBelow(t.results, op.Key)
	case op.Verb == kvtree.Keys:
		for _, k := range t.below(op.Key) {
			if i := strings.Index(k.name[len(op.Key):], op.Separator); op.Separator != "" && i >= 0 {
				k.name = k.name[:len(op.Key)+i+len(op.Separator)]
			}
			names = append(names, k.name)
		}
	case k.create != 0:
		t.results = append(t.results, *k)
	}
	return t.returned(a.Entries) && slices.Equal(slices.Compact(names), a.Keys) &&
		(t.call.IgnoreIndex || t.indexed(op, a.Index))
}

// indexed checks the index that a read returned. It must be the index of the newest key or tombstone that the read
// covers or, if the read covers neither, the index of the whole store.
func (t *trial) indexed(op kvtree.Op, index uint64) bool {
	var newest, parent version
	for _, k := range t.keys {
		switch {
		case !op.Verb.OnPrefix():
			newest = t.key(op.Key).modify
		case strings.HasPrefix(k.name, op.Key):
			newest = max(newest, k.modify, k.tombstone)
		case strings.HasPrefix(op.Key, k.name):
			parent = max(parent, k.tombstone)
		}
	}
	if newest == 0 {
		return t.bindStore(index)
	}
	// Consul overlooks the tombstone of a shorter prefix. Both answers pass here; [Regressions] reports if the index
	// went back.
	if parent > newest && !t.call.OverlooksParents && t.choose(2) == 0 {
		newest = parent
	}
	return t.bind(newest, index)
}

// mayBeDelayed reports whether a lock-delay can explain the failure of all these operations. Each server starts the
// delay when it applies the end of the session. The end of the delay is therefore known only under a steady leader.
func (t *trial) mayBeDelayed(failed []int) bool {
	ops := t.call.Request.Ops
	return !slices.ContainsFunc(failed, func(i int) bool {
		if i < 0 || i >= len(ops) || ops[i].Verb != kvtree.Lock {
			return true
		}
		d := t.key(ops[i].Key).lastDelay
		return d.by == nil || t.call.Begin-d.length() > d.by.End && t.steady(d.by.Begin, t.call.End)
	})
}

// lockedEarly reports whether the call has locked a key during its lock-delay. The leader checks the delay before it
// proposes the lock, so a call that overlaps the end of the session may pass. Only the first delay of a key counts,
// because its timer also removes a later one.
func (t *trial) lockedEarly() bool {
	return slices.ContainsFunc(t.call.Request.Ops, func(op kvtree.Op) bool {
		k := t.key(op.Key)
		d := k.firstDelay
		return op.Verb == kvtree.Lock && d.by != nil && d == k.lastDelay && t.call.Begin > d.by.End &&
			t.call.End < d.by.Begin+d.length() && t.steady(d.by.Begin, t.call.End)
	})
}

func (d delay) length() time.Duration { return time.Duration(d.millis) * time.Millisecond }
