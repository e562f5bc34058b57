package replay

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"sort"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// fact is the state of one key according to one answer, whatever the indeterminate writes did. The fact of a write
// has the slot of a change, and that of an observation has the slot of a state. The fields that the answer does not
// show are [mvcc.UnknownValue] and [mvcc.Unrecorded].
type fact struct {
	slot   slot
	kv     mvcc.KV
	exists bool
	by     *call
}

func (f fact) written() bool { return f.slot == changeSlot(f.slot.revision()) }

func (f fact) String() string {
	if f.kv.Value == mvcc.UnknownValue {
		return fmt.Sprintf("%s (revision %d)", f.kv.Key, f.kv.Mod)
	}
	return f.kv.String()
}

// compatible reports whether two states of a key agree in the fields that both show.
func compatible(a, b mvcc.KV) bool {
	same := func(x, y int64) bool { return x == y || x == mvcc.Unrecorded || y == mvcc.Unrecorded }
	return a.Mod == b.Mod && same(a.Create, b.Create) && same(a.Version, b.Version) && same(a.Lease, b.Lease) &&
		(a.Value == b.Value || a.Value == mvcc.UnknownValue || b.Value == mvcc.UnknownValue)
}

// packedFact is a [fact] without its key, in a quarter of the space. There is one for each key of each answer.
type packedFact struct {
	slot slot
	kv   *mvcc.KV // nil if the key does not exist
	by   *call
}

func (f packedFact) of(key string) fact {
	if f.kv == nil {
		return fact{f.slot, mvcc.KV{Key: key}, false, f.by}
	}
	return fact{f.slot, *f.kv, true, f.by}
}

// evidence indexes the answers by key.
type evidence struct {
	facts map[string][]packedFact // sorted by slot
	// gaps counts the revisions up to each one that no acknowledged call made. blind counts those of them whose change
	// no answer or event shows.
	gaps, blind []int64
}

// factsFrom yields the facts about a key in a slot and after it.
func (e *evidence) factsFrom(key string, s slot) iter.Seq[fact] {
	return func(yield func(fact) bool) {
		facts := e.facts[key]
		first := sort.Search(len(facts), func(i int) bool { return facts[i].slot >= s })
		for _, f := range facts[first:] {
			if !yield(f.of(key)) {
				return
			}
		}
	}
}

// gapsIn counts the unacknowledged revisions after from, and up to to.
func (e *evidence) gapsIn(from, to int64) int64 { return e.gaps[to] - e.gaps[from] }

// evidence returns the index, which it builds on first use: most replays never need it.
func (p *index) evidence() *evidence {
	if p.byKey != nil {
		return p.byKey
	}
	e := &evidence{facts: map[string][]packedFact{}, gaps: make([]int64, p.last+1), blind: make([]int64, p.last+1)}
	p.byKey = e
	for at := int64(firstRevision + 1); at <= p.last; at++ {
		e.gaps[at], e.blind[at] = e.gaps[at-1], e.blind[at-1]
		if p.acknowledged(at) {
			continue
		}
		e.gaps[at]++
		if len(p.hints[at])+len(p.watchEvents[at]) == 0 {
			e.blind[at]++
		}
	}
	added := map[*mvcc.Event]bool{} // watches share their equal messages
	for i := range p.calls {
		switch c := &p.calls[i]; {
		case c.ordered():
			p.addAnswer(c)
		case c.Kind == history.OK && c.Op.Watch != nil && c.Result.Watched != nil:
			p.addEvents(c, added)
		}
	}
	for _, facts := range e.facts {
		slices.SortStableFunc(facts, func(a, b packedFact) int { return cmp.Compare(a.slot, b.slot) })
	}
	return e
}

func (p *index) addFact(key string, f packedFact) {
	if f.slot.revision() <= p.last {
		p.byKey.facts[key] = append(p.byKey.facts[key], f)
	}
}

// addAnswer adds the facts of an acknowledged call.
func (p *index) addAnswer(c *call) {
	before := stateSlot(c.readRevision())
	if c.changes() {
		before = stateSlot(c.Revision - 1)
	}
	written := map[string]bool{} // later operations of the call do not see these keys as they were before it
	write := func(key string, kv *mvcc.KV) {
		written[key] = true
		p.addFact(key, packedFact{changeSlot(c.Revision), kv, c})
	}
	// observe adds the returned keys, and the absence of the others among those that had to be returned.
	returned := map[string]bool{}
	observe := func(kvs []mvcc.KV, among []string) {
		clear(returned)
		for i, kv := range kvs {
			returned[kv.Key] = true
			if !written[kv.Key] {
				p.addFact(kv.Key, packedFact{before, &kvs[i], c})
			}
		}
		for _, key := range among {
			if !written[key] && !returned[key] {
				p.addFact(key, packedFact{before, nil, c})
			}
		}
	}
	eachExecuted(*c.Op, *c.Result, func(op mvcc.Op, r mvcc.Result) {
		switch {
		case op.Put != nil:
			if op.Put.Prev {
				observe(r.KVs, []string{op.Put.Key})
			}
			write(op.Put.Key, new(putAt(op.Put, c.Revision)))
		case op.Delete != nil:
			keys := p.keysIn(op.Delete.Span)
			if op.Delete.Prev || r.Count == 0 {
				observe(r.KVs, keys)
			}
			if r.Count > 0 {
				for _, key := range keys {
					write(key, nil)
				}
			}
		case op.Range == nil || op.Range.Revision > 0 && c.Op.Txn != nil: // see pastReads
		case complete(op.Range, r):
			observe(shownBy(op.Range, r), p.keysIn(op.Range.Span))
		default:
			observe(shownBy(op.Range, r), nil)
		}
	})
}

// addEvents adds the facts of those messages to a watch that have not been added.
func (p *index) addEvents(c *call, added map[*mvcc.Event]bool) {
	for _, b := range c.Result.Watched.Batches {
		if len(b.Events) == 0 || added[&b.Events[0]] {
			continue
		}
		added[&b.Events[0]] = true
		for i, e := range b.Events {
			after := packedFact{slot: stateSlot(e.Mod), by: c}
			if !e.Deleted {
				after.kv = &b.Events[i].KV
			}
			p.addFact(e.Key, after)
			if e.Prev != nil {
				p.addFact(e.Prev.Key, packedFact{stateSlot(e.Mod - 1), e.Prev, c})
			}
		}
	}
}

// putAt returns the state of a key after a put, as far as the request determines it.
func putAt(put *mvcc.Put, at int64) mvcc.KV {
	kv := mvcc.KV{Key: put.Key, Value: put.Value, Mod: at, Lease: put.Lease}
	kv.Create, kv.Version = mvcc.Unrecorded, mvcc.Unrecorded
	if put.KeepValue {
		kv.Value = mvcc.UnknownValue
	}
	if put.KeepLease {
		kv.Lease = mvcc.Unrecorded
	}
	return kv
}

// shownBy returns the keys of a range's answer. A keys-only range shows no values, and may omit leases.
func shownBy(q *mvcc.Range, r mvcc.Result) []mvcc.KV {
	if !q.KeysOnly {
		return r.KVs
	}
	kvs := slices.Clone(r.KVs)
	for i := range kvs {
		kvs[i].Value, kvs[i].Lease = mvcc.UnknownValue, mvcc.Unrecorded
	}
	return kvs
}

// complete reports whether the answer to a range claims to have every key of its span.
func complete(q *mvcc.Range, r mvcc.Result) bool { return !q.CountOnly && !r.More && !bounded(q) }

// keysIn returns the keys of a span that any call puts.
func (p *index) keysIn(s mvcc.Span) []string {
	from, _ := slices.BinarySearch(p.keys, s.Key)
	keys := p.keys[from:]
	return keys[:sort.Search(len(keys), func(i int) bool { return !s.Has(keys[i]) })]
}
