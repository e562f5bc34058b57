package treecheck

import (
	"cmp"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/sunder-dev/sunder/harness/history/kvtree"
)

// hinted is a call with what the answers suggest about its place in the order. Hints only steer a [walk], so a wrong
// one cannot change a verdict.
type hinted struct {
	*Call
	begin, end time.Duration // its interval, narrowed by the calls that precede and follow it
	after      []*hinted
	saw        []sighting
	// index is the Raft index of its changes, or 0, and wrote has the entries in which answers show them.
	index  uint64
	wrote  []kvtree.Entry
	writes bool

	// A walk changes these.
	placed   bool
	priority time.Duration // calls with a lower one are tried first
}

// sighting is the state in which a call found a key. Create is 0 if only the modify index is known.
type sighting struct {
	kvtree.Entry
	writer *hinted // nil if it is not known
}

// unbounded is the end of an indeterminate call whose effect no answer shows.
const unbounded = time.Duration(math.MaxInt64)

// hintRounds limits how often precedence and intervals are derived from each other.
const hintRounds = 4

// hints returns all calls with their hints, sorted by the narrowed begin.
func (s *search) hints(all sources) (calls []*hinted) {
	of := map[*Call]*hinted{}
	for _, c := range slices.Concat(s.completed, s.indeterminate) {
		h := &hinted{Call: c, begin: c.Begin, end: c.End, writes: c.mayApply() && c.Request.Writes()}
		if c.Answer == nil {
			h.end = unbounded
		}
		of[c], calls = h, append(calls, h)
	}
	completed := calls[:len(s.completed)]
	addSightings(completed, attribute(completed, all, of))
	orderByIndex(calls)
	for range hintRounds {
		narrow(calls)
		for _, read := range completed {
			for _, seen := range read.saw {
				if seen.writer != nil && s.budget.Step(1) {
					keepApart(seen.writer, read, all.overwriters[seen.Key], of)
				}
			}
		}
	}
	narrow(calls)
	slices.SortStableFunc(calls, func(a, b *hinted) int { return cmp.Compare(a.begin, b.begin) })
	return calls
}

func (h *hinted) follow(other *hinted) {
	if h != other && other.End >= h.Begin && !slices.Contains(h.after, other) {
		h.after = append(h.after, other)
	}
}

// change is the state of a key from a modify index on.
type change struct {
	key    string
	modify uint64
}

// attribute returns the call that wrote the value of each change, where only one can have, and records its index.
func attribute(completed []*hinted, all sources, of map[*Call]*hinted) map[change]*hinted {
	writers := map[change]*hinted{}
	released := releases(of)
	for _, h := range completed {
		for _, e := range h.Answer.Entries {
			own := h.overwrites(e.Key)
			if own { // the entry is the result of a put only if nothing else in the transaction names the key
				ops := slices.DeleteFunc(slices.Clone(h.Request.Ops), func(op kvtree.Op) bool { return !covers(op, e.Key) })
				if len(ops) > 1 {
					continue
				}
				e.Value = ops[0].Value
			}
			candidates := all.writers[keyValue{e.Key, e.Value}]
			if e.Value == "" || len(candidates) != 1 {
				continue
			}
			w := of[candidates[0]]
			writers[change{e.Key, e.Modify}] = w
			exact := own || e.Session != "" || e.Create == e.Modify || !released(e.Key, w.Begin, h.End)
			if exact && !slices.Contains(w.wrote, e) {
				w.index, w.wrote = e.Modify, append(w.wrote, e)
			}
		}
	}
	return writers
}

// releases returns a function that reports whether the end of a session may have released a key within a period. That
// changes the key's modify index, but not its value.
func releases(calls map[*Call]*hinted) func(key string, from, to time.Duration) bool {
	ends, byKey := map[string][]*Call{}, map[string][]*Call{}
	for c := range calls {
		if op := c.Request.Ops[0]; op.Verb == kvtree.DestroySession {
			ends[op.Session] = append(ends[op.Session], c)
		}
	}
	for c := range calls {
		for _, op := range c.Request.Ops {
			if op.Verb == kvtree.Lock && c.mayApply() {
				byKey[op.Key] = append(byKey[op.Key], ends[op.Session]...)
			}
		}
	}
	return func(key string, from, to time.Duration) bool {
		return slices.ContainsFunc(byKey[key], func(c *Call) bool { return c.Begin <= to && c.End >= from })
	}
}

// addSightings records what each call found, and places it after the writers.
func addSightings(completed []*hinted, writers map[change]*hinted) {
	for _, h := range completed {
		see := func(e kvtree.Entry) {
			w := writers[change{e.Key, e.Modify}]
			h.saw = append(h.saw, sighting{e, w})
			if w != nil {
				h.follow(w)
			}
		}
		for _, e := range h.Answer.Entries {
			if e.Create > 0 && !h.overwrites(e.Key) {
				see(e)
			}
		}
		for _, op := range h.Request.Ops {
			if op.Verb == kvtree.CAS && op.Index > 0 && h.writes {
				see(kvtree.Entry{Key: op.Key, Modify: op.Index})
			}
		}
	}
}

// orderByIndex orders the writes whose indices are known, and places other calls among them by the indices they show.
func orderByIndex(calls []*hinted) {
	writes := slices.DeleteFunc(slices.Clone(calls), func(h *hinted) bool { return h.index == 0 })
	slices.SortStableFunc(writes, func(a, b *hinted) int { return cmp.Compare(a.index, b.index) })
	for i := 1; i < len(writes); i++ {
		writes[i].after = append(writes[i].after, writes[i-1])
	}
	for _, h := range calls {
		if h.Answer == nil || h.index > 0 {
			continue
		}
		shown := h.Answer.Index
		for _, e := range h.Answer.Entries {
			shown = max(shown, e.Modify)
		}
		next := sort.Search(len(writes), func(i int) bool { return writes[i].index > shown })
		if next > 0 {
			h.follow(writes[next-1])
		}
		if h.showsIndex() && h.Request.Ops[0].Verb == kvtree.Get && len(h.Answer.Entries) == 0 && next < len(writes) {
			writes[next].follow(h) // the read of a missing key shows the index of the whole store
		}
	}
}

// showsIndex reports whether a call is a read whose index is that of the last change that it depends on.
func (c *Call) showsIndex() bool { return c.Answer != nil && c.Answer.Index > 0 && !c.IgnoreIndex }

// maxApart limits the overwriters that are compared with one read.
const maxApart = 64

// keepApart orders the other changes of a key that must not come between a write and a read of its value.
func keepApart(write, read *hinted, overwriters []*Call, of map[*Call]*hinted) {
	near := endingFrom(overwriters, write.begin)
	for _, c := range near[:min(len(near), maxApart)] {
		switch other := of[c]; {
		case other == write || other == read:
		case other.end < read.begin:
			write.follow(other)
		case other.begin > write.end || write.index > 0 && other.index > write.index:
			other.follow(read)
		}
	}
}

// narrow makes each call begin no earlier than its predecessors, and end no later than its successors.
func narrow(calls []*hinted) {
	const mostPasses = 16
	for pass, changed := 0, true; changed && pass < mostPasses; pass++ {
		changed = false
		for _, h := range calls {
			for _, before := range h.after {
				changed = changed || before.begin > h.begin || before.end > h.end
				h.begin, before.end = max(h.begin, before.begin), min(before.end, h.end)
			}
		}
	}
}
