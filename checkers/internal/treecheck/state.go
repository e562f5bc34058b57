package treecheck

import (
	"encoding/binary"
	"math"
	"slices"
)

// version identifies a change of the tree. It is a position in [state].indices, counted from 1; 0 means no change.
type version int

// span is the range of Raft indices that a change may have. Most writes do not return their index, and other clients
// use up indices too, so the model learns them from later answers.
type span struct{ lo, hi uint64 }

// key is the state of one key or prefix.
type key struct {
	name           string
	value, session string
	flags, locks   uint64
	// create is 0 if the key does not exist. tombstone is the last delete under this very name.
	create, modify, tombstone version
	// firstDelay and lastDelay are the session ends that have put a lock-delay on the key.
	firstDelay, lastDelay delay
}

// delay is a lock-delay. The zero value is none.
type delay struct {
	by     *Call
	millis int64
}

// state is the sequential state of one tree.
type state struct {
	keys     []key   // by name
	sessions []*Call // the creations of the live sessions, by ID
	indices  []span  // in the order of the changes
	floor    uint64  // the highest index that an answer has shown
}

func newState(names []string) *state {
	s := &state{floor: 1} // Consul reports 1 for an empty store
	for _, name := range names {
		s.keys = append(s.keys, key{name: name})
	}
	return s
}

// clone returns a copy that shares what it can with an earlier copy. Most calls change no key and no session, and
// only the indices of a copy may be changed.
func (s *state) clone(earlier *state) *state {
	return &state{shared(s.keys, earlier.keys), shared(s.sessions, earlier.sessions), slices.Clone(s.indices), s.floor}
}

// shared returns the earlier list if it equals the current one, or else a copy of the current one.
func shared[T comparable](current, earlier []T) []T {
	if slices.Equal(current, earlier) {
		return earlier
	}
	return slices.Clone(current)
}

// assign makes s a copy of another state, and reuses its memory.
func (s *state) assign(from *state) {
	s.keys, s.sessions = append(s.keys[:0], from.keys...), append(s.sessions[:0], from.sessions...)
	s.indices, s.floor = append(s.indices[:0], from.indices...), from.floor
}

// newVersion adds a change after all others.
func (s *state) newVersion() version {
	s.indices = append(s.indices, span{s.floor + 1, math.MaxUint64})
	return version(len(s.indices))
}

// narrow restricts the index of a version to a range, and reports whether the state is still consistent.
func (s *state) narrow(v version, lo, hi uint64) bool {
	own := &s.indices[v-1]
	own.lo, own.hi = max(own.lo, lo), min(own.hi, hi)
	if own.lo > own.hi || own.lo == math.MaxUint64 {
		return false
	}
	s.floor = max(s.floor, lo)
	for i := range s.indices {
		switch other := &s.indices[i]; {
		case i < int(v-1):
			other.hi = min(other.hi, own.hi-1)
		case i > int(v-1):
			other.lo = max(other.lo, own.lo+1)
		}
	}
	return !slices.ContainsFunc(s.indices, func(i span) bool { return i.lo > i.hi })
}

// bind fixes the index of a version. Version 0, which stands for no change, has index 0.
func (s *state) bind(v version, index uint64) bool {
	if v == 0 {
		return index == 0
	}
	return s.narrow(v, index, index)
}

// bindStore fixes the index of the last change in the whole store, which may be in another tree.
func (s *state) bindStore(index uint64) bool {
	if index < s.floor || index == math.MaxUint64 {
		return false
	}
	s.floor = index
	return len(s.indices) == 0 || s.narrow(version(len(s.indices)), 0, index)
}

// compact drops the versions that no key refers to, so that equal states look the same.
func (s *state) compact() {
	renamed := make([]version, len(s.indices)+1)
	for _, k := range s.keys {
		renamed[k.create], renamed[k.modify], renamed[k.tombstone] = 1, 1, 1
	}
	renamed[0] = 0
	kept := s.indices[:0]
	for i, index := range s.indices {
		if renamed[i+1] != 0 {
			kept = append(kept, index)
			renamed[i+1] = version(len(kept))
		}
	}
	s.indices = kept
	for i := range s.keys {
		k := &s.keys[i]
		k.create, k.modify, k.tombstone = renamed[k.create], renamed[k.modify], renamed[k.tombstone]
	}
}

func (s *state) equal(other *state) bool {
	return s.floor == other.floor && slices.Equal(s.keys, other.keys) && slices.Equal(s.indices, other.indices) &&
		slices.Equal(s.sessions, other.sessions)
}

// encode appends an encoding of the state. Only equal states have equal encodings.
func (s *state) encode(b []byte) []byte {
	numbers := func(all ...uint64) {
		for _, n := range all {
			b = binary.AppendUvarint(b, n)
		}
	}
	id := func(c *Call) uint64 {
		if c == nil {
			return 0
		}
		return uint64(c.ID) + 1
	}
	numbers(s.floor, uint64(len(s.sessions)))
	for _, c := range s.sessions {
		numbers(id(c))
	}
	for _, k := range s.keys {
		numbers(uint64(len(k.value)), uint64(len(k.session)), k.flags, k.locks, uint64(k.create), uint64(k.modify),
			uint64(k.tombstone), id(k.firstDelay.by), id(k.lastDelay.by))
		b = append(append(b, k.value...), k.session...)
	}
	for _, i := range s.indices {
		numbers(i.lo, i.hi+1) // an open upper bound wraps to 0, which takes one byte
	}
	return b
}
