package replay

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// Guarantee is a promise that etcd makes about watches ("KV API guarantees" in its documentation). The names are those
// of etcd's robustness tests.
type Guarantee string

// The guarantees.
const (
	Filter       Guarantee = "filter"       // events match the requested keys and types
	Ordered      Guarantee = "ordered"      // events are ordered by revision, and then by the transaction's operations
	Unique       Guarantee = "unique"       // no event is delivered twice
	Atomic       Guarantee = "atomic"       // a revision's events arrive together, unless fragments were requested
	Reliable     Guarantee = "reliable"     // no event is skipped or wrong
	Resumable    Guarantee = "resumable"    // a watch begins with the first event at or after its start revision
	Bookmarkable Guarantee = "bookmarkable" // a progress notification follows all events up to its revision
	IsCreate     Guarantee = "iscreate"     // an event correctly reports whether it created its key
	PrevKV       Guarantee = "prevkv"       // an event has the correct previous value
)

// guarantees lists all guarantees, the most severe first. A client never learns of a missed change, whereas an early
// progress notification does harm only if the connection breaks just then.
var guarantees = []Guarantee{Reliable, Resumable, Atomic, Ordered, Unique, Filter, IsCreate, PrevKV, Bookmarkable}

// Watches compares the events of watches with the replayed changes. It skips revisions that the replay did not reach.
// It returns the first violation of the most severe broken guarantee, and the number of events compared.
func (r *Replay) Watches() (found *Finding, broken Guarantee, events int) {
	first := make(map[Guarantee]*Finding)
	var breaks []*Finding
	for _, c := range r.calls {
		if c.Kind != history.OK || c.Op.Watch == nil || c.Result.Watched == nil {
			continue
		}
		w := watched{Replay: r, call: c, seen: map[string]bool{}}
		if f, g := w.check(); f != nil {
			first[g], breaks = cmp.Or(first[g], f), append(breaks, f)
			continue
		}
		if r.Silent == nil {
			r.Silent = w.silent()
		}
		if r.Unanswered == nil {
			r.Unanswered = w.unanswered()
		}
		events += w.compared
	}
	slices.SortStableFunc(breaks, func(a, b *Finding) int {
		return cmp.Compare(slices.Index(guarantees, a.Guarantee), slices.Index(guarantees, b.Guarantee))
	})
	r.ExcusedWatches = r.conditions.excuses.Take()
	r.Breaks = findings{}.with(breaks...)
	r.Broken = slices.DeleteFunc(slices.Clone(guarantees), func(g Guarantee) bool { return first[g] == nil })
	if len(r.Broken) == 0 {
		return nil, "", events
	}
	return first[r.Broken[0]], r.Broken[0], events
}

// watched is the state of checking one watch.
type watched struct {
	*Replay
	call     call
	next     int64 // all events before this revision have been sent
	begun    bool  // a message has arrived
	last     int64 // revision of the last event; 0 before the first
	compared int
	at       time.Duration // arrival time of the current message
	previous bool          // an event came with a previous value
	progress int64         // revision of the last progress notification
	// sent are the events of revision last so far. open reports that more fragments of it may follow.
	sent    mvcc.Events
	seen    map[string]bool // their keys
	open    bool
	later   []mvcc.Batch // the messages after the current one
	variant string       // see [watched.as]
}

func (w *watched) check() (*Finding, Guarantee) {
	asked, sent := w.call.Op.Watch, w.call.Result.Watched
	w.next = cmp.Or(asked.From, sent.Created+1)
	for i, b := range sent.Batches {
		w.later = sent.Batches[i+1:]
		w.at = 0
		if b.After > 0 {
			w.at = w.call.Begin + b.After
		}
		if !w.begun && asked.From == 0 && len(b.Events) > 0 {
			// A watch without a start revision begins when the member creates it, which is slightly before the member
			// reads the revision for its response.
			w.next = min(w.next, b.Events[0].Mod)
		}
		w.begun = true
		if len(b.Events) == 0 {
			if f, g := w.bookmark(b.Revision); f != nil {
				return f, g
			}
			continue
		}
		for len(b.Events) > 0 {
			at := b.Events[0].Mod
			n := 1
			for n < len(b.Events) && b.Events[n].Mod == at {
				n++
			}
			if f, g := w.revision(at, b.Events[:n], n == len(b.Events) && b.Fragment); f != nil {
				return f, g
			}
			b.Events = b.Events[n:]
		}
	}
	if sent.Late > 0 {
		w.at = 0
		return w.as(eventAfterCancel).broke(Filter, nil, "received %d events after its cancellation was confirmed",
			sent.Late)
	}
	if wanted := max(asked.From, w.last+1); sent.Compacted > 0 && sent.Compacted <= wanted {
		return w.broke(Resumable, nil, "was cancelled because revisions before %d were compacted, but it needed only "+
			"those from %d on", sent.Compacted, wanted)
	}
	if sent.Compacted > w.marks.by(w.call.End) {
		w.at = 0
		return w.broke(Resumable, nil, "was cancelled because revisions before %d were compacted, but no client or "+
			"fault can have compacted that far by then, %s", sent.Compacted, noAutoCompaction)
	}
	return nil, ""
}

// change returns the change of a revision, with only those of its events that certainly happened.
func (r *Replay) change(at int64) *change {
	i := at - firstRevision - 1
	if i < 0 || i >= int64(len(r.changes)) {
		return &change{By: noCall, Unsure: true}
	}
	c := r.changes[i]
	if c.Unsure {
		return &change{Revision: c.Revision, Events: c.agreed, By: c.By, Unsure: true}
	}
	return c
}

func wants(asked *mvcc.Watch, e mvcc.Event) bool {
	refused := asked.NoPut
	if e.Deleted {
		refused = asked.NoDelete
	}
	return asked.Has(e.Key) && !refused
}

// missed returns the first event in the revisions [w.next, before) that the watch should have received.
func (w *watched) missed(before int64) (mvcc.Event, *change, bool) {
	for at := w.next; at < before && at <= int64(len(w.changes))+firstRevision; at++ {
		c := w.change(at)
		for _, e := range c.Events {
			if wants(w.call.Op.Watch, e) {
				return e, c, true
			}
		}
	}
	return mvcc.Event{}, nil, false
}

func (w *watched) name() string {
	text := fmt.Sprintf("a watch of %s at %s", w.call.Op.Watch.Span, w.call.Node)
	if w.call.Op.Watch.From > 0 {
		text += fmt.Sprintf(", from revision %d on,", w.call.Op.Watch.From)
	}
	return text
}

// broke returns the finding for a broken guarantee. by is the change that it is about, or nil.
func (w *watched) broke(g Guarantee, by *change, format string, args ...any) (*Finding, Guarantee) {
	f := &Finding{
		Why: w.name() + " " + fmt.Sprintf(format, args...), Calls: proof(w.call), At: w.at, Guarantee: g,
		Variant: cmp.Or(w.variant, string(g)),
	}
	if by != nil && by.By.Kind != 0 { // the end of a lease has no call
		f.Calls = proof(*by.By, w.call)
	}
	return f, g
}

// bookmark checks a progress notification.
func (w *watched) bookmark(at int64) (*Finding, Guarantee) {
	if f, g := w.finish(); f != nil {
		return f, g
	}
	if reached := max(w.last, w.progress); at < reached {
		return w.broke(Bookmarkable, nil, "got a progress notification for revision %d after reaching revision %d: "+
			"a client that resumes from there goes back", at, reached)
	}
	w.progress = at
	if e, c, ok := w.missed(at + 1); ok {
		return w.as(w.overtaken(e, at)).broke(Bookmarkable, c,
			"got a progress notification for revision %d before the event \"%s\"", at, e)
	}
	if begins := w.call.Op.Watch.From; at+1 < begins && w.Early == nil {
		w.Early, _ = w.broke(Bookmarkable, nil, "got a progress notification for revision %d, "+
			"which is before its start: a client that resumes from there gets events that it did not ask for", at)
	}
	w.next = max(w.next, at+1)
	return nil, ""
}

// revision checks the events of one revision. If fragment is set, more of them may follow.
func (w *watched) revision(at int64, events mvcc.Events, fragment bool) (*Finding, Guarantee) {
	if at != w.last {
		if f, g := w.finish(); f != nil {
			return f, g
		}
		w.sent = w.sent[:0]
	}
	switch {
	case at <= firstRevision:
		return w.broke(Reliable, nil, "received the event \"%s\", but no change has that revision", events[0])
	case at < w.last:
		return w.as(eventsGoBack).broke(Ordered, nil, "received revision %d after revision %d", at, w.last)
	case at == w.last && !w.open && w.seen[events[0].Key]:
		return w.as(eventsGoBack).broke(Unique, nil, "received the event \"%s\" twice", events[0])
	case at == w.last && !w.open:
		return w.broke(Atomic, nil, "received the events of revision %d in two messages", at)
	case at < w.next && w.last == 0 && at < w.call.Op.Watch.From:
		return w.as(eventBeforeStart).broke(Filter, nil,
			"received revision %d, which is before its start revision", at)
	case at < w.next && at != w.last:
		w.as(eventOvertaken)
		if w.call.Op.Watch.From == 0 && at <= w.call.Result.Watched.Created { // the event is older than the watch
			w.as(eventsGoBack)
		}
		return w.broke(Ordered, nil, "received revision %d after a progress notification for revision %d", at, w.next-1)
	}
	if e, c, ok := w.missed(at); ok {
		w.as(w.gap(e.Mod, at))
		if w.last == 0 {
			return w.broke(Resumable, c, "received revision %d first, and missed the event \"%s\"", at, e)
		}
		return w.broke(Reliable, c, "received revision %d after revision %d, and missed the event \"%s\"", at, w.last, e)
	}
	w.last, w.next, w.open = at, at+1, true
	if len(w.sent) == 0 {
		clear(w.seen)
	}
	w.sent = append(w.sent, events...)
	for _, e := range events {
		if w.seen[e.Key] {
			return w.broke(Unique, nil, "received the event \"%s\" twice", e)
		}
		w.seen[e.Key] = true
		if !wants(w.call.Op.Watch, e) {
			return w.broke(Filter, nil, "received the event \"%s\", which it had not requested", e)
		}
	}
	c := w.change(at)
	for _, e := range events {
		if f, g := w.event(c, e); f != nil {
			return f, g
		}
	}
	if f, g := w.order(c); f != nil {
		return f, g
	}
	if fragment {
		return nil, ""
	}
	return w.finish()
}

// finish checks that the last revision was delivered completely.
func (w *watched) finish() (*Finding, Guarantee) {
	if !w.open {
		return nil, ""
	}
	w.open = false
	c := w.change(w.last)
	for _, e := range c.Events {
		if wants(w.call.Op.Watch, e) && !w.seen[e.Key] {
			return w.as(w.partial()).broke(Atomic, c, "received only a part of revision %d, and missed "+
				"the event \"%s\"", w.last, e)
		}
	}
	return nil, ""
}

// order checks that the events of a transaction came in the order of its operations. etcd does not promise that of
// nested transactions.
func (w *watched) order(c *change) (*Finding, Guarantee) {
	if c.Unsure || c.By.Op.Txn == nil {
		return nil, ""
	}
	ops := branch(c.By.Op.Txn, *c.By.Result)
	if slices.ContainsFunc(ops, func(op mvcc.Op) bool { return op.Txn != nil }) {
		return nil, ""
	}
	position := func(e mvcc.Event) int {
		return slices.IndexFunc(ops, func(op mvcc.Op) bool {
			return !op.ReadOnly() && (op.Delete != nil) == e.Deleted && touches(op, mvcc.Events{e})
		})
	}
	for i := 1; i < len(w.sent); i++ {
		if position(w.sent[i]) < position(w.sent[i-1]) {
			return w.broke(Ordered, c, "received the event \"%s\" before \"%s\", against the order of the transaction's "+
				"operations",
				w.sent[i-1], w.sent[i])
		}
	}
	return nil, ""
}

// event compares an event with the replayed change.
func (w *watched) event(c *change, e mvcc.Event) (*Finding, Guarantee) {
	i := slices.IndexFunc(c.Events, func(one mvcc.Event) bool { return one.Key == e.Key })
	if i < 0 && c.Unsure {
		return nil, ""
	}
	w.compared++
	w.previous = w.previous || e.Prev != nil
	if i < 0 {
		return w.broke(Reliable, c, "received the event \"%s\", but that revision did not change the key", e)
	}
	want := c.Events[i]
	e.KV = e.FilledFrom(want.KV)
	switch {
	case c.By.Begin > w.call.End:
		return w.broke(Reliable, c, "received the event \"%s\" before any client had requested that change", e)
	case e.Deleted != want.Deleted || e.Value != want.Value && want.Value != mvcc.UnknownValue ||
		!c.Unsure && (e.Version != want.Version && e.Create == want.Create || e.Lease != want.Lease):
		return w.broke(Reliable, c, "received the event \"%s\" instead of \"%s\"", e, want)
	case c.Unsure: // the rest depends on the key's previous state
		return nil, ""
	case !e.Deleted && (e.Create == e.Mod) != (want.Create == want.Mod):
		return w.broke(IsCreate, c, "received the event \"%s\" with create revision %d instead of %d", e,
			e.Create, want.Create)
	case e.Create != want.Create:
		return w.broke(Reliable, c, "received the event \"%s\" with create revision %d instead of %d", e,
			e.Create, want.Create)
	case !w.call.Op.Watch.Prev && e.Prev == nil:
		return nil, ""
	case e.Prev == nil && want.Prev != nil && !w.previous &&
		w.conditions.excuses.WatchStarting(w.call.Index, w.call.Result.Watched.Created, c.Revision):
		// etcd starts a watch before it records that previous values were requested (v3rpc/watch.go, recvLoop).
		return nil, ""
	case e.Prev == nil && want.Prev != nil && c.Revision <= w.marks.by(cmp.Or(w.at, w.call.End)):
		return nil, ""
	case (e.Prev == nil) != (want.Prev == nil) || e.Prev != nil && !want.Prev.Is(*e.Prev):
		return w.broke(PrevKV, c, "received the event \"%s\" with the previous value "+
			"%s instead of %s", e, held(e.Prev), held(want.Prev))
	}
	return nil, ""
}

func held(kv *mvcc.KV) string {
	if kv == nil {
		return "nothing"
	}
	return kv.String()
}
