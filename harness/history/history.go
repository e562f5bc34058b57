package history

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"math"
	"strconv"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/internal/limits"
)

// History is a whole history in memory. It takes 40 bytes for each event, so a million operations fit in little more
// than 80 MB. [Event] values are built on demand.
//
// The zero History is empty and ready to use. It is safe for concurrent reading once complete.
type History struct {
	builder
	blocks  [][]record
	n       int
	clients clients
	others  []uint32 // the indices of events that are not from clients
	first   int      // the index of the first client event plus 1, or 0
	last    int      // the same for the last one
	calls   []uint32 // the number of calls, by key

	tied bool // see [History.HasTies]

	remarks      []string
	processNames map[int32]string

	workload string // set in a view; see [History.ByWorkload]

	reading sync.Mutex
	notes   *Notes
	notesOf int // the number of events when notes was read
}

// record is an event whose strings are replaced by symbols, and whose value is a number or a position in the arena.
type record struct {
	at      time.Duration
	value   uint64
	process int32
	key     uint32
	pair    uint32 // the index of the other event of a client's call, or 0
	more    uint32 // an index into extras
	f, node uint16
	kind    Kind
	form    form
	final   bool
}

// extra has the fields that most events lack.
type extra struct {
	stamp Stamp
	err   uint32
}

// builder makes records.
type builder struct {
	symbols symbols // keys and errors: there may be many
	names   symbols // operations and nodes: there are few
	texts   arena
	extras  []extra // the first is the zero value
}

// build makes a record of a decoded line.
func (b *builder) build(r *raw) (rec record, err error) {
	if r.process < Controller || r.process > math.MaxInt32 {
		return rec, fmt.Errorf("a process number must be from %d to %d, got %d", Controller, math.MaxInt32, r.process)
	}
	if r.at < 0 || time.Duration(r.at) >= Never {
		return rec, fmt.Errorf("the time %d is out of range", r.at)
	}
	if len(r.value) > limits.EventBytes {
		return rec, fmt.Errorf("a value of %d bytes exceeds the limit of %d", len(r.value), limits.EventBytes)
	}
	f, node := b.names.id(r.f), b.names.id(r.node)
	if f > math.MaxUint16 || node > math.MaxUint16 {
		return rec, errors.New("too many different names of operations and nodes")
	}
	rec = record{
		at:      time.Duration(r.at),
		process: int32(r.process),
		kind:    r.kind,
		key:     b.symbols.id(r.key),
		f:       uint16(f),
		node:    uint16(node),
		value:   r.number,
		form:    r.form,
		final:   r.final,
	}
	if r.form == literal {
		rec.value = b.texts.add(r.value)
	}
	rec.more = b.addExtra(extra{r.stamp, b.symbols.id(r.err)})
	return rec, nil
}

func (b *builder) addExtra(e extra) uint32 {
	if e == (extra{}) {
		return 0
	}
	if len(b.extras) == 0 {
		b.extras = append(b.extras, extra{})
	}
	if b.extras[len(b.extras)-1] != e {
		b.extras = append(b.extras, e)
	}
	return uint32(len(b.extras) - 1)
}

func (b *builder) extra(r *record) extra {
	if r.more == 0 {
		return extra{}
	}
	return b.extras[r.more]
}

func (b *builder) valueOf(r *record) Value {
	return Value{form: r.form, n: r.value, texts: &b.texts}
}

const blockEvents = 1 << 14

// client is what the pairing of calls needs to know of a process.
type client struct {
	open    uint32 // index of its open invocation
	isOpen  bool
	retired bool
	free    time.Duration // 1 plus the time of its last completion, or 0
}

// clients has the state of each process: in a slice for low numbers, and in a slower map for sparse high ones.
type clients struct {
	low  []client
	high map[int32]*client
}

// of returns the state of a process in a history of n events so far. The table grows only in proportion to n.
func (c *clients) of(process int32, n int) *client {
	if int(process) < len(c.low) {
		return &c.low[process]
	}
	if int(process) < n+1024 {
		c.low = append(c.low, make([]client, max(int(process)+1, 2*len(c.low))-len(c.low))...)
		for p := range c.high {
			if int(p) < len(c.low) {
				c.low[p] = *c.high[p]
				delete(c.high, p)
			}
		}
		return &c.low[process]
	}
	if c.high == nil {
		c.high = make(map[int32]*client)
	}
	if c.high[process] == nil {
		c.high[process] = &client{}
	}
	return c.high[process]
}

// Len returns the number of events.
func (h *History) Len() int { return h.n }

// Append adds e at the end, and ignores e.Index. It refuses an event that breaks the rules of a history: time that runs
// backwards, a completion without an invocation, or an invocation by a process that has an open or an indeterminate
// call.
func (h *History) Append(e Event) error {
	r := raw{
		at: int64(e.At), process: int64(e.Process), kind: e.Kind,
		f: []byte(e.F), node: []byte(e.Node), key: []byte(e.Key), err: []byte(e.Err), value: e.Value, stamp: e.Stamp,
		final: e.Final,
	}
	r.number, r.form = pack(e.Value)
	rec, err := h.build(&r)
	if err != nil {
		return err
	}
	if e.ProcessName != "" {
		if h.processNames == nil {
			h.processNames = map[int32]string{}
		}
		h.processNames[rec.process] = e.ProcessName
	}
	return h.admit(&rec)
}

// process names the process of a record in a message.
func (h *History) process(rec *record) string {
	return fmt.Sprintf("%.*s", maxQuoted, cmp.Or(h.processNames[rec.process], strconv.Itoa(int(rec.process))))
}

// admit adds a record at the end, if it is consistent with those before.
func (h *History) admit(rec *record) error {
	if h.n >= math.MaxInt32 {
		return errors.New("a history holds at most 2^31-1 events")
	}
	if h.n > 0 {
		if last := h.record(h.n - 1).at; rec.at < last {
			return fmt.Errorf("time runs backwards: %v after %v", rec.at, last)
		}
	}
	if rec.process >= 0 {
		if err := h.pair(rec); err != nil {
			return err
		}
		h.last = h.n + 1
		if h.first == 0 {
			h.first = h.last
		}
	} else {
		h.others = append(h.others, uint32(h.n))
	}
	if h.n%blockEvents == 0 {
		h.blocks = append(h.blocks, make([]record, 0, blockEvents))
	}
	last := &h.blocks[len(h.blocks)-1]
	*last = append(*last, *rec)
	h.n++
	return nil
}

func (h *History) pair(rec *record) error {
	c := h.clients.of(rec.process, h.n)
	switch {
	case rec.kind == Note:
		return fmt.Errorf("process %s is a client, and cannot have a note", h.process(rec))
	case rec.kind == Invoke && c.retired:
		return fmt.Errorf("process %s calls again after an info: it must continue under a new number", h.process(rec))
	case rec.kind == Invoke && c.isOpen:
		return fmt.Errorf("process %s calls while its call at index %d is open", h.process(rec), c.open)
	case rec.kind == Invoke:
		h.tied = h.tied || rec.at < c.free
		*c = client{open: uint32(h.n), isOpen: true}
		if int(rec.key) >= len(h.calls) {
			h.calls = append(h.calls, make([]uint32, max(int(rec.key)+1, 2*len(h.calls))-len(h.calls))...)
		}
		h.calls[rec.key]++
	case !c.isOpen:
		return fmt.Errorf("process %s completes (%s) without an open call", h.process(rec), rec.kind)
	default:
		call := h.record(int(c.open))
		if call.f != rec.f || (call.key != rec.key && rec.key != 0) {
			return fmt.Errorf("process %s completes a different operation from the one it "+
				"invoked at index %d", h.process(rec), c.open)
		}
		if call.node != rec.node && rec.node != 0 {
			return fmt.Errorf("process %s completes at a different node from the one it "+
				"called at index %d", h.process(rec), c.open)
		}
		call.pair, rec.pair = uint32(h.n), c.open
		*c = client{retired: rec.kind == Info, free: rec.at + 1}
	}
	return nil
}

func (h *History) record(i int) *record { return &h.blocks[i/blockEvents][i%blockEvents] }

// Event returns the event at index i. Its Value must not be changed.
func (h *History) Event(i int) Event {
	r := h.record(i)
	more := h.extra(r)
	return Event{
		Index: i, At: r.at, Process: int(r.process), Kind: r.kind,
		F: h.names.text(uint32(r.f)), Node: h.names.text(uint32(r.node)), Key: h.symbols.text(r.key),
		Value: h.valueOf(r).Text(), Err: h.symbols.text(more.err), Stamp: more.stamp,
		Final: r.final, ProcessName: h.processNames[r.process],
	}
}

// Events returns all events in order.
func (h *History) Events() iter.Seq[Event] {
	return func(yield func(Event) bool) {
		for i := range h.n {
			if !h.hides(h.record(i)) && !yield(h.Event(i)) {
				return
			}
		}
	}
}

// Ops returns the clients' operations in the order of their invocations. [History.Calls] is faster.
func (h *History) Ops() iter.Seq[Op] {
	return func(yield func(Op) bool) {
		for i := range h.n {
			if r := h.record(i); r.process >= 0 && r.kind == Invoke && !h.hides(r) && !yield(h.Op(i)) {
				return
			}
		}
	}
}

// Op returns the operation that was invoked at index i.
func (h *History) Op(i int) Op {
	op := Op{Call: h.Event(i)}
	if pair := h.record(i).pair; pair != 0 {
		op.Return = h.Event(int(pair))
	} else {
		op.Return = op.Call
		op.Return.Kind, op.Return.Value = Info, nil
		op.Return.Err = "the history ends before the call does"
	}
	if op.Return.Kind == Info {
		op.Return.At = Never
	}
	return op
}

// Invocation returns the index of the invocation that belongs to the client event at index i.
func (h *History) Invocation(i int) int {
	if r := h.record(i); r.kind != Invoke {
		return int(r.pair)
	}
	return i
}

// Remark notes that an imported history was ambiguous, and how it was read. Remarks are shown with the verdict.
func (h *History) Remark(text string) { h.remarks = append(h.remarks, text) }

// Remarks returns the remarks.
func (h *History) Remarks() []string { return h.remarks }

// HasTies reports whether some process invoked a call at the very time at which its previous one completed. The two
// are ordered all the same, whereas calls of different processes that touch are concurrent.
func (h *History) HasTies() bool { return h.tied }

// KeyIDs returns an upper bound for [Call.KeyID].
func (h *History) KeyIDs() int { return len(h.calls) }

// CallsOf returns the number of calls on a key. A view counts the calls of all workloads.
func (h *History) CallsOf(keyID int) int { return int(h.calls[keyID]) }

// End returns the time of the last event.
func (h *History) End() time.Duration {
	if h.n == 0 {
		return 0
	}
	return h.record(h.n - 1).at
}
