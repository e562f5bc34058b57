package replay

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// reference is a sequential etcd for the mutation tests. It shares no code with the replay or with mvcc.Store, and
// supports only the requests of those tests. Its methods never modify data shared with a copy.
type reference struct {
	states []map[string]mvcc.KV // states[i] is revision i+1
	events [][]referenceEvent   // events[i] made revision i+2
	leases map[int64]referenceLease
	mark   int64
}

type referenceLease struct {
	ttl    int64
	expiry time.Duration
}

// referenceEvent is an event and the position, within its transaction, of the operation that caused it.
type referenceEvent struct {
	mvcc.Event
	position int
}

func newReference() reference {
	return reference{states: []map[string]mvcc.KV{{}}, leases: map[int64]referenceLease{}}
}

func (m reference) revision() int64 { return int64(len(m.states)) }

// do carries out a call. It returns the next state and the answer, or the reason for a refusal. A TTL in the call's
// recorded answer overrides the server's own choice.
func (m reference) do(c Call) (next reference, r mvcc.Result, refusal string) {
	op := c.Op
	switch {
	case op.Grant != nil:
		if _, ok := m.leases[op.Grant.ID]; ok {
			return m, r, history.Taken
		}
		return m.extend(op.Grant.ID, op.Grant.TTL, c)
	case op.KeepAlive != nil:
		l, ok := m.leases[op.KeepAlive.ID]
		if !ok {
			return m, r, history.Gone
		}
		return m.extend(op.KeepAlive.ID, l.ttl, c)
	case op.Revoke != nil:
		if _, ok := m.leases[op.Revoke.ID]; !ok {
			return m, r, history.NoLease
		}
		return m.end(op.Revoke.ID), r, ""
	case op.Compact > m.revision(), op.Range != nil && op.Range.Revision > m.revision():
		return m, r, history.FutureRevision
	case op.Compact > 0 && op.Compact <= m.mark, op.Range != nil && op.Range.Revision > 0 && op.Range.Revision < m.mark:
		return m, r, history.Compacted
	case op.Compact > 0:
		m.mark = op.Compact
		return m, r, ""
	case op.Range != nil && op.Range.Revision > 0:
		return m, rangeOf(m.states[op.Range.Revision-1], op.Range.Span), ""
	}
	return m.transact(op)
}

func (m reference) extend(id, ttl int64, c Call) (reference, mvcc.Result, string) {
	if c.Result.TTL > 0 {
		ttl = c.Result.TTL
	}
	m.leases = maps.Clone(m.leases)
	m.leases[id] = referenceLease{ttl, max(m.leases[id].expiry, c.Begin+time.Duration(ttl)*time.Second)}
	return m, mvcc.Result{TTL: ttl}, ""
}

// end ends a lease and deletes its keys.
func (m reference) end(id int64) reference {
	m.leases = maps.Clone(m.leases)
	delete(m.leases, id)
	var events []referenceEvent
	keys := maps.Clone(m.states[len(m.states)-1])
	for _, kv := range rangeOf(keys, mvcc.Prefix("k")).KVs {
		if kv.Lease == id {
			events = append(events, m.remove(keys, kv, 0))
		}
	}
	return m.commit(keys, events)
}

func (m reference) remove(keys map[string]mvcc.KV, kv mvcc.KV, position int) referenceEvent {
	delete(keys, kv.Key)
	return referenceEvent{mvcc.Event{Key: kv.Key, Mod: m.revision() + 1, Deleted: true, Prev: &kv}, position}
}

func (m reference) commit(keys map[string]mvcc.KV, events []referenceEvent) reference {
	if len(events) > 0 {
		m.states, m.events = append(slices.Clip(m.states), keys), append(slices.Clip(m.events), events)
	}
	return m
}

// transact carries out a put, a delete, a range, or a transaction of these that compares revisions.
func (m reference) transact(op mvcc.Op) (reference, mvcc.Result, string) {
	keys := maps.Clone(m.states[len(m.states)-1])
	ops, whole := []mvcc.Op{op}, mvcc.Result{Succeeded: true}
	if op.Txn != nil {
		ops = op.Txn.Then
		if slices.ContainsFunc(op.Txn.If, func(c mvcc.Compare) bool { return keys[c.Key].Mod != c.Number }) {
			ops, whole.Succeeded = op.Txn.Else, false
		}
	}
	var events []referenceEvent
	for position, op := range ops {
		var r mvcc.Result
		switch {
		case op.Range != nil:
			r = rangeOf(keys, op.Range.Span)
		case op.Delete != nil:
			for _, kv := range rangeOf(keys, op.Delete.Span).KVs {
				r.Count++
				events = append(events, m.remove(keys, kv, position))
			}
		default:
			old, exists := keys[op.Put.Key]
			if _, ok := m.leases[op.Put.Lease]; !ok && op.Put.Lease != 0 {
				return m, r, history.NoLease
			}
			if !exists && op.Put.KeepLease {
				return m, r, history.NoKey
			}
			at := m.revision() + 1
			e := mvcc.Event{KV: mvcc.KV{
				Key: op.Put.Key, Value: op.Put.Value, Create: at, Mod: at, Version: old.Version + 1, Lease: op.Put.Lease,
			}}
			if exists {
				e.Create, e.Prev = old.Create, &old
			}
			if op.Put.KeepLease {
				e.Lease = old.Lease
			}
			if exists && op.Put.Prev {
				r.KVs = mvcc.KVs{old}
			}
			keys[e.Key] = e.KV
			events = append(events, referenceEvent{e, position})
		}
		whole.All = append(whole.All, r)
	}
	if op.Txn == nil {
		whole = whole.All[0]
	}
	return m.commit(keys, events), whole, ""
}

func rangeOf(keys map[string]mvcc.KV, span mvcc.Span) (r mvcc.Result) {
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		if key == span.Key || span.End != "" {
			r.KVs = append(r.KVs, keys[key])
			r.Count++
		}
	}
	return r
}

func sameResult(a, b mvcc.Result) bool {
	return slices.Equal(a.KVs, b.KVs) && a.Count == b.Count && a.More == b.More && a.Succeeded == b.Succeeded &&
		slices.EqualFunc(a.All, b.All, sameResult)
}

// linearizable tries every order of the calls, with every choice of indeterminate calls and expiries between them.
func linearizable(calls []Call) bool {
	var try func(m reference, now time.Duration, left []Call) bool
	try = func(m reference, now time.Duration, left []Call) bool {
		deadline := history.Never
		for _, c := range left {
			deadline = min(deadline, c.End)
		}
		if deadline == history.Never {
			return true
		}
		for i, c := range left {
			if max(now, c.Begin) > deadline {
				continue
			}
			next, r, refusal := m.do(c)
			rest := slices.Delete(slices.Clone(left), i, i+1)
			var fits bool
			switch {
			case c.Kind != history.OK:
				fits = refusal == c.Err
			case c.Op.KeepAlive != nil:
				fits = refusal == ""
			case c.Op.Compact > 0: // etcd reads the revision of its answer afterwards
				fits = refusal == ""
				c.Op, c.Result = mvcc.Op{Range: &mvcc.Range{Key: "none"}}, mvcc.Result{}
				rest = append(rest, c)
			default:
				fits = refusal == "" && next.revision() == c.Revision && sameResult(r, c.Result)
			}
			if fits && try(next, max(now, c.Begin), rest) {
				return true
			}
		}
		for id, l := range m.leases {
			if at := max(now, l.expiry); at <= deadline && try(m.end(id), at, left) {
				return true
			}
		}
		return false
	}
	return try(newReference(), 0, calls)
}

func describeCalls(calls []Call) (text string) {
	for _, c := range calls {
		text += fmt.Sprintf("\n%v..%v %v %s -> %q %v, revision %d", c.Begin, c.End, c.Kind, c.Op, c.Err, c.Result, c.Revision)
		if c.Op.Watch != nil {
			text += fmt.Sprintf("\n%+v\n%+v", *c.Op.Watch, *c.Result.Watched)
		}
	}
	return text
}
