package serial

import (
	"maps"
	"slices"

	"github.com/sunder-dev/sunder/harness/history"
)

// The oracle runs every possible execution of a small history. It knows nothing of dependency graphs.

// simOp is a micro-operation. A register's value is a list of at most one element.
type simOp struct {
	write bool
	key   int
	value int   // of a write
	got   []int // of a read
}

type simTxn struct {
	ops                 []simOp
	process, begin, end int
	kind                history.Kind
}

type simHistory struct {
	txns      []simTxn
	registers bool
}

type simState [3][]int

func (h simHistory) apply(s *simState, o simOp) {
	if h.registers {
		s[o.key] = nil
	}
	s[o.key] = append(slices.Clone(s[o.key]), o.value)
}

// rules define a model operationally.
type rules struct {
	snapshots         bool // a transaction reads from a snapshot taken before it commits, and the first committer wins
	anyCommitted      bool // each read may return any state that was committed earlier
	session, realTime bool
}

var oracleRules = map[Model]rules{
	ReadCommitted:                  {anyCommitted: true},
	SnapshotIsolation:              {snapshots: true},
	RepeatableRead:                 {},
	Serializable:                   {},
	StrongSessionSnapshotIsolation: {snapshots: true, session: true},
	StrongSessionSerializable:      {session: true},
	StrongSnapshotIsolation:        {snapshots: true, session: true, realTime: true},
	StrictSerializable:             {session: true, realTime: true},
}

// execution is a partial execution: the states after each commit, and the transactions that have begun or committed.
type execution struct {
	states        []simState
	begun, commit uint
}

// legal reports whether some execution explains the history. Indeterminate transactions may commit or not.
func (h simHistory) legal(r rules) bool {
	type memoKey struct {
		begun, commit uint
		state         [3]int
	}
	seen := map[memoKey]bool{}
	var try func(e execution) bool
	try = func(e execution) bool {
		now, complete := e.states[len(e.states)-1], e.begun == e.commit
		for n, x := range h.txns {
			complete = complete && (x.kind != history.OK || e.commit>>n&1 == 1)
		}
		if complete {
			return true
		}
		key := memoKey{begun: e.begun, commit: e.commit}
		for k, list := range now {
			for _, v := range list {
				key.state[k] = key.state[k]*32 + v
			}
		}
		if seen[key] && !r.anyCommitted {
			return false
		}
		seen[key] = true
		for n, x := range h.txns {
			next := e
			if e.begun>>n&1 == 0 {
				if x.kind == history.Fail || !h.mayBegin(e, n, r) || !h.readsFit(e, x, r) {
					continue
				}
				next.begun |= 1 << n
				if r.snapshots {
					if try(next) {
						return true
					}
					continue
				}
			} else if e.commit>>n&1 == 1 {
				continue
			}
			after := now
			for _, o := range x.ops {
				if o.write {
					h.apply(&after, o)
				}
			}
			next.commit, next.states = next.commit|1<<n, append(slices.Clone(e.states), after)
			if try(next) {
				return true
			}
		}
		return false
	}
	return try(execution{states: []simState{{}}})
}

func (h simHistory) mayBegin(e execution, n int, r rules) bool {
	x := h.txns[n]
	for m, other := range h.txns {
		if m == n || e.commit>>m&1 == 1 {
			continue
		}
		earlier := r.realTime && other.end < x.begin || r.session && other.process == x.process && other.begin < x.begin
		if other.kind == history.OK && earlier {
			return false
		}
		if e.begun>>m&1 == 1 && slices.ContainsFunc(x.ops, func(o simOp) bool {
			return o.write && slices.ContainsFunc(other.ops, func(p simOp) bool { return p.write && p.key == o.key })
		}) {
			return false // one of the two would have to abort
		}
	}
	return true
}

func (h simHistory) readsFit(e execution, x simTxn, r rules) bool {
	states := slices.Clone(e.states)
	for _, o := range x.ops {
		now := states[len(states)-1]
		switch fits := func(s simState) bool { return slices.Equal(s[o.key], o.got) }; {
		case o.write:
			h.apply(&now, o)
			states = append(states, now)
		case x.kind == history.OK && !fits(now) && (!r.anyCommitted || !slices.ContainsFunc(states, fits)):
			return false
		}
	}
	return true
}

// ambiguous reports whether two writes that did not fail have the same key and value.
func (h simHistory) ambiguous() bool {
	writes := map[[2]int]int{}
	for _, x := range h.txns {
		for _, o := range x.ops {
			if o.write && x.kind != history.Fail {
				writes[[2]int{o.key, o.value}]++
			}
		}
	}
	return slices.ContainsFunc(slices.Collect(maps.Values(writes)), func(n int) bool { return n > 1 })
}
