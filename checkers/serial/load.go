package serial

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/checkers/internal/canonical"
	"github.com/sunder-dev/sunder/harness/history"
)

// Options say how to interpret and check transactions.
type Options struct {
	Model   Model           // empty is [StrictSerializable]
	Initial json.RawMessage // the initial value of every register; empty is null
	Memory  uint64          // bytes that loading and checking may use, not counting the history; 0 means no limit
}

// Load reads the transactions of a history: calls whose values are lists of micro-operations, such as
// [["append",3,7],["r",4,null]]. It returns an error if the history cannot be judged: a call is not a transaction, a
// completion does not match its invocation, or a value is written to a key twice.
func Load(ctx context.Context, h *history.History, o Options) (*Transactions, error) {
	model, err := ParseModel(string(cmp.Or(o.Model, StrictSerializable)))
	if err != nil {
		return nil, err
	}
	l := &loader{
		Transactions: &Transactions{level: model.definition().level, memory: int(o.Memory)},
		budget:       budget.New(ctx, o.Memory), keyIDs: map[canonical.ID]int32{},
	}
	if l.initial, err = l.values.ID(o.Initial); err != nil {
		return nil, fmt.Errorf("the initial value: %w", err)
	}
	// Invocations come first, because their writes say whether a read returns a list or a register's value.
	if err := l.invocations(h); err != nil {
		return nil, err
	}
	if err := l.completions(h); err != nil {
		return nil, err
	}
	l.loaded = l.budget.Used()
	return l.Transactions, nil
}

// Estimates of memory in bytes, including maps and the spare capacity of slices.
const (
	txnBytes     = 96
	opBytes      = 24
	versionBytes = 96
	keyBytes     = 256
	elementBytes = 8
)

type loader struct {
	*Transactions
	budget  *budget.Budget
	initial canonical.ID
	appends bool

	keyIDs    map[canonical.ID]int32
	indexes   []versionIndex // by key
	lastWrite []int32        // by key: the version written last
	arena     []op
}

func (l *loader) invocations(h *history.History) error {
	calls := 0
	for key := range h.KeyIDs() {
		calls += h.CallsOf(key)
	}
	if !l.budget.Reserve(calls * txnBytes) {
		return l.budget.Err()
	}
	l.All = make([]Txn, 0, calls)
	var parsed []microOp
	for c := range h.Calls() {
		var err error
		text := c.Asked().Text()
		if parsed, err = l.parse(text, parsed[:0]); err != nil {
			return fmt.Errorf("event %d: %.40q is not a transaction: %w", c.Index(), c.F(), err)
		}
		if !l.budget.Step(len(text)) || !l.budget.Reserve(len(parsed)*opBytes+l.values.Growth()) {
			return l.budget.Err()
		}
		l.All = append(l.All, Txn{
			Index: c.Index(), Process: h.Event(c.Index()).Process, Node: c.Node(), Begin: c.Begin(), End: c.End(),
			Kind: c.Kind(), Revision: cmp.Or(c.Stamp().Revision, c.Stamp().Version), ops: l.allocate(len(parsed)),
		})
		if err := l.invocation(int32(len(l.All)-1), parsed); err != nil {
			return fmt.Errorf("event %d: %w", c.Index(), err)
		}
	}
	switch {
	case l.appends && l.registers:
		return errors.New(
			"some transactions append to lists and others write registers: a history must have only one of the two")
	case l.appends && l.initial != canonical.Null && l.values.Text(l.initial) != "[]":
		return errors.New("--initial applies to registers, but these transactions append to lists, which start empty")
	}
	l.registers = !l.appends && (l.registers || !l.readsLists(h))
	return l.budget.Err()
}

// readsLists reports whether some read returned a list other than the initial value.
func (l *loader) readsLists(h *history.History) bool {
	for _, x := range l.All {
		parsed, _ := l.parse(h.Call(x.Index).Answer().Text(), nil) // completions reports the errors
		for _, m := range parsed {
			if id, err := l.values.ID(m.value); err == nil && id != l.initial && id != canonical.Null {
				return m.value[0] == '['
			}
		}
	}
	return false
}

func (l *loader) allocate(n int) []op {
	const block = 1 << 12
	if len(l.arena) < n {
		l.arena = make([]op, max(n, min(block, 4*cap(l.All))))
	}
	ops := l.arena[:n:n]
	l.arena = l.arena[n:]
	return ops
}

func (l *loader) invocation(n int32, parsed []microOp) error {
	for i, m := range parsed {
		o := op{write: m.f != opRead, key: l.key(m.key), version: none}
		if o.write {
			l.appends, l.registers = l.appends || m.f == opAppend, l.registers || m.f == opWrite
			value, err := l.values.ID(m.value)
			if err != nil {
				return err
			}
			if m.f == opWrite && value == l.initial && l.All[n].Kind != history.Fail {
				return fmt.Errorf("the test writes the initial value %s to key %s, so a read of it is ambiguous: "+
					"write unique values", l.valueText(value), l.keyText(o.key))
			}
			o.version = l.version(o.key, value)
			if err := l.write(n, int32(i), o.version); err != nil {
				return err
			}
		}
		l.All[n].ops[i] = o
	}
	return nil
}

// write records that operation i of transaction n writes v. A value may be written again if all but one of its writers
// failed, unless the model lets reads see failed writes.
func (l *loader) write(n, i, v int32) error {
	ver := &l.versions[v]
	if other := ver.writer; other != none {
		failed, otherFailed := l.All[n].Kind == history.Fail, l.All[other].Kind == history.Fail
		if !failed && !otherFailed || failed != otherFailed && l.level.isolation == uncommitted {
			return fmt.Errorf("the test writes %s to key %s again (first at event %d), so a read of it is ambiguous: "+
				"write unique values", l.valueText(ver.value), l.keyText(ver.key), l.All[other].Index)
		}
		if failed {
			return nil
		}
	}
	ver.writer, ver.op, ver.previous, ver.final = n, i, none, true
	if last := l.lastWrite[ver.key]; last != none && last != v && l.versions[last].writer == n {
		ver.previous, l.versions[last].final = last, false
	}
	l.lastWrite[ver.key] = v
	return nil
}

func (l *loader) key(name canonical.ID) int32 {
	k, ok := l.keyIDs[name]
	if !ok {
		l.budget.Reserve(keyBytes)
		k = int32(len(l.keys))
		l.keyIDs[name] = k
		l.keys = append(l.keys, key{name: name, initial: l.newVersion(k, l.initial), main: int32(len(l.lists))})
		l.lists = append(l.lists, list{key: k, reader: none})
		l.indexes, l.lastWrite = append(l.indexes, versionIndex{}), append(l.lastWrite, none)
	}
	return k
}

func (l *loader) version(k int32, value canonical.ID) int32 {
	index := &l.indexes[k]
	slot := index.slot(l.versions, value)
	if *slot == none {
		*slot = l.newVersion(k, value)
		index.used++
	}
	return *slot
}

func (l *loader) newVersion(k int32, value canonical.ID) int32 {
	l.budget.Reserve(versionBytes)
	if n := len(l.versions); n == cap(l.versions) {
		// Extrapolate the final size from the transactions so far: growing by append would copy five times as much.
		predicted := n * (cap(l.All) + cap(l.All)/16) / max(1, len(l.All))
		l.versions = append(make([]version, 0, min(max(predicted, n+n/4), 3*n)+16), l.versions...)
	}
	l.versions = append(l.versions, version{value: value, key: k, writer: none, previous: none, position: none})
	return int32(len(l.versions) - 1)
}

func (l *loader) completions(h *history.History) error {
	var parsed []microOp
	for n, x := range l.All {
		if x.Kind != history.OK {
			continue
		}
		var err error
		text := h.Call(x.Index).Answer().Text()
		if parsed, err = l.parse(text, parsed[:0]); err != nil {
			err = fmt.Errorf("the completion is not a transaction: %w", err)
		} else {
			err = l.completion(int32(n), parsed)
		}
		if !l.budget.Step(len(text)) || !l.budget.Reserve(l.values.Growth()) {
			return l.budget.Err()
		}
		if err != nil {
			return fmt.Errorf("event %d, which completes event %d: %w", h.Op(x.Index).Return.Index, x.Index, err)
		}
	}
	return l.budget.Err()
}

func (l *loader) completion(n int32, parsed []microOp) error {
	ops := l.All[n].ops
	if len(parsed) < len(ops) {
		return fmt.Errorf("the completion lacks an operation of its invocation: it has %d of %d", len(parsed), len(ops))
	}
	if len(parsed) > len(ops) {
		return fmt.Errorf("the completion has %d operations, but its invocation has %d", len(parsed), len(ops))
	}
	for i, m := range parsed {
		o := &ops[i]
		same := m.key == l.keys[o.key].name && o.write == (m.f != opRead)
		if same && o.write {
			value, err := l.values.ID(m.value)
			same = err == nil && value == l.versions[o.version].value && l.registers == (m.f == opWrite)
		}
		var err error
		switch {
		case !same:
			err = fmt.Errorf("operation %d of the completion is not the one invoked, %s", i+1, l.opText(*o))
		case o.write:
		case m.value == nil:
			err = fmt.Errorf("the read of key %s has no result", l.keyText(o.key))
		case l.registers:
			err = l.readRegister(o, m.value)
		default:
			err = l.readList(n, o, m.value)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (l *loader) readRegister(o *op, text []byte) error {
	value, err := l.values.ID(text)
	o.version = l.keys[o.key].initial
	if value != l.initial {
		o.version = l.version(o.key, value)
	}
	return err
}

// readList stores a read as a prefix of the key's main list, which it extends if necessary.
func (l *loader) readList(n int32, o *op, text []byte) error {
	k := &l.keys[o.key]
	o.list, o.version = k.main, k.initial
	if string(text) == "null" {
		return nil
	}
	s := canonical.Scan(text)
	if !s.Open() {
		return fmt.Errorf("key %s is a list, but the read returned %.40q", l.keyText(o.key), text)
	}
	for ; s.More(); o.length++ {
		value, err := s.ID(&l.values)
		if err != nil {
			return err
		}
		if known := l.lists[o.list].elements; int(o.length) < len(known) {
			o.version = known[o.length]
			if l.versions[o.version].value == value {
				continue
			}
			l.budget.Reserve(keyBytes + int(o.length)*elementBytes)
			k.diverged, o.list = true, int32(len(l.lists))
			l.lists = append(l.lists, list{key: o.key, elements: slices.Clone(known[:o.length])})
		}
		if !l.budget.Reserve(elementBytes) {
			return l.budget.Err()
		}
		o.version = l.version(o.key, value)
		if o.list == k.main {
			l.versions[o.version].position = o.length
		}
		into := &l.lists[o.list]
		into.elements, into.reader = append(into.elements, o.version), n
	}
	if !s.Done() {
		return errForm
	}
	return nil
}
