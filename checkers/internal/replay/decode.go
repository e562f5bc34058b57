package replay

import (
	"bytes"
	"encoding/json"
	"fmt"
	"hash/maphash"
	"slices"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// callsOf decodes the calls of a history.
func callsOf(h *history.History) (calls []call, err error) {
	n := 0
	for range h.Calls() {
		n++
	}
	calls = slices.Grow(calls, n+n/spareShare)
	d := newDecoder(n)
	for c := range h.Calls() {
		one, err := d.call(c)
		if err != nil {
			return nil, fmt.Errorf("event %d: %w", c.Index(), err)
		}
		calls = append(calls, one)
	}
	return calls, nil
}

// spareShare leaves room for the [pastReads] of one call in so many, so that the calls need not be copied.
const spareShare = 16

// decoder decodes calls. Clients repeat their reads, the answers repeat until the next change, and all watches of a key
// receive the same events. What repeats is decoded once, and shared.
type decoder struct {
	requests recent[mvcc.Op]
	results  recent[mvcc.Result]
	events   map[int64]mvcc.Events // by revision: the first message that began with it
}

func newDecoder(calls int) *decoder {
	const mostSlots = 1 << 12
	slots := min(calls, mostSlots)
	return &decoder{make(recent[mvcc.Op], slots), make(recent[mvcc.Result], slots), map[int64]mvcc.Events{}}
}

func (d *decoder) call(c history.Call) (one call, err error) {
	one = call{
		Index: c.Index(), Node: c.Node(), Begin: c.Begin(), End: c.End(), Kind: c.Kind(),
		Revision: int64(c.Stamp().Revision), Process: int32(c.Process()), Result: noResult,
	}
	if one.Kind == history.Fail {
		one.Err = c.Err()
	}
	if one.Op, err = d.requests.decode(c.Asked().Text()); err != nil {
		return one, fmt.Errorf("the request of %s: %w", c.F(), err)
	}
	if one.Kind == history.OK {
		if one.Result, err = d.results.decode(c.Answer().Text()); err != nil {
			return one, fmt.Errorf("the answer to %s: %w", c.F(), err)
		}
	}

	if one.Op.Grant != nil && one.Op.Grant.ID == 0 {
		op, grant := *one.Op, *one.Op.Grant
		grant.ID = one.Result.Lease
		op.Grant = &grant
		one.Op = &op
	}
	if one.Result.Watched != nil {
		d.share(one.Result.Watched)
	}
	return one, nil
}

// share replaces the events of a watch with equal ones of earlier watches, and frees the spare room of its lists.
func (d *decoder) share(w *mvcc.Watched) {
	w.Batches = slices.Clone(w.Batches)
	for i := range w.Batches {
		events := w.Batches[i].Events
		if len(events) == 0 {
			continue
		}
		if known := d.events[events[0].Mod]; slices.EqualFunc(known, events, mvcc.Event.Equal) {
			w.Batches[i].Events = known
			continue
		}
		if len(d.events) == mostShared {
			clear(d.events)
		}
		d.events[events[0].Mod] = events
	}
}

// mostShared limits the messages that a decoder remembers. Watches of the same revisions begin at about the same time.
const mostShared = 1 << 14

// recent is a direct-mapped cache of decoded JSON texts, which must not change.
type recent[T mvcc.Op | mvcc.Result] []struct {
	text  []byte
	value *T
}

var textSeed = maphash.MakeSeed()

func (r recent[T]) decode(text []byte) (*T, error) {
	slot := &r[maphash.Bytes(textSeed, text)%uint64(len(r))]
	if slot.value != nil && bytes.Equal(slot.text, text) {
		return slot.value, nil
	}
	value := new(T)
	if err := json.Unmarshal(text, value); err != nil {
		return nil, err
	}
	slot.text, slot.value = text, value
	return value, nil
}
