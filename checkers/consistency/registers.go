package consistency

import (
	"encoding/json"
	"fmt"
	"math/bits"
	"strconv"

	"github.com/sunder-dev/sunder/checkers/internal/canonical"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/checkers/internal/register"
	"github.com/sunder-dev/sunder/harness/history"
)

// keyHistory holds the operations on one key. Their IDs are the indices of their invocations.
type keyHistory struct {
	name string
	ops  []register.Op
	// falseMismatch is 1 plus the index of a compare-and-set that was refused although it found the expected value, or 0.
	falseMismatch int
	tied          bool // two operations of one client touch
	values
}

// registers groups the operations of a history by key, in the order of first use. It omits failed operations and reads
// without a response. It keeps a compare-and-set that failed with a mismatch, because that is an observation. Registers
// start with the value initial. Any operation that is not a register operation is an error, except under the model
// "register", which skips keys that have only such operations.
func registers(h *history.History, initial json.RawMessage, model string) ([]*keyHistory, error) {
	passed := make([]bool, h.KeyIDs()) // keys of other data types
	if model == modelRegister {
		markOtherKeys(h, passed)
	}
	var keys []*keyHistory
	byID := make([]*keyHistory, h.KeyIDs())
	start, ok := canonical.Of(history.ValueOf(initial))
	if !ok {
		return nil, fmt.Errorf("the initial value %s %s", prose.Quote(string(initial)), extremeNumber)
	}
	for c := range h.Calls() {
		if passed[c.KeyID()] {
			continue
		}
		k := byID[c.KeyID()]
		if k == nil {
			calls := h.CallsOf(c.KeyID())
			k = &keyHistory{name: c.Key(), initial: start, calls: calls, ops: make([]register.Op, 0, calls)}
			byID[c.KeyID()] = k
			keys = append(keys, k)
		}
		if err := k.add(c); err != nil {
			return nil, err
		}
	}
	kept := keys[:0]
	for _, k := range keys {
		if h.HasTies() {
			k.markTies(h)
		}
		if len(k.ops) > 0 {
			kept = append(kept, k)
		}
	}
	return kept, nil
}

const modelRegister = "register"

// markOtherKeys marks the keys that have operations, but no register operations.
func markOtherKeys(h *history.History, keys []bool) {
	ours := make([]bool, len(keys))
	for c := range h.Calls() {
		switch c.F() {
		case "read", "write", "delete", "cas":
			ours[c.KeyID()] = true
		}
	}
	for i := range keys {
		keys[i] = !ours[i]
	}
}

// add appends an operation, unless it neither changes nor observes the register.
func (k *keyHistory) add(c history.Call) error {
	op := register.Op{Call: int64(c.Begin()), Return: int64(c.End()), ID: uint32(c.Index())}
	kind := c.Kind()
	if kind == history.OK {
		op.Version = c.Stamp().Version
	}
	switch f := c.F(); f {
	case await: // the checker wakeup handles these
		return nil
	case "read":
		if kind != history.OK {
			return nil
		}
		op.Action, op.Value = register.Read, k.id(c.Answer())
	case "write", "delete":
		if kind == history.Fail {
			return nil
		}
		op.Action = register.Write
		if f == "write" {
			op.Value = k.id(c.Asked())
		} else {
			op.Value = k.id(history.Value{})
		}
	case "cas":
		old, value, ok := c.Asked().Pair()
		if !ok {
			return fmt.Errorf("event %d: a cas has the value [old, new], not %s",
				c.Index(), prose.Quote(string(c.Asked().Text())))
		}
		if kind == history.Fail && c.Err() != history.Mismatch {
			return nil
		}
		op.Action, op.Old, op.Value = register.Swap, k.id(old), k.id(value)
		if kind == history.Fail {
			op.Action, op.Value = register.Differ, register.Absent
			// A reported current value counts as a read, unless the target contradicts itself.
			if answer := c.Answer(); !answer.Empty() {
				if found := k.id(answer); found != op.Old {
					op.Action, op.Value, op.Old, op.Version = register.Read, found, register.Absent, c.Stamp().Version
				} else {
					k.falseMismatch = c.Index() + 1
				}
			}
		}
	default:
		return fmt.Errorf("event %d: a register has no operation %s", c.Index(), prose.Quote(f))
	}
	if k.odd != "" {
		return fmt.Errorf("event %d: the value %s", c.Index(), k.odd)
	}
	k.ops = append(k.ops, op)
	return nil
}

// values interns JSON values as consecutive IDs. The initial value is [register.Absent]. Natural numbers, by far the
// most common values, have their own hash table: a Go map with half a million entries is slower than the check.
type values struct {
	initial string   // canonical; empty for null
	calls   int      // number of calls on the key, to size the tables
	known   []uint64 // by ID: a natural number, or isText plus an index into texts
	texts   []string // values other than natural numbers, as canonical JSON
	// table is an open-addressing hash table of the IDs of natural numbers. Its size is a power of 2. Empty slots hold
	// 0, the ID of the initial value, which is never looked up.
	table []register.Value
	taken int
	// Most reads return the number that was looked up last. Remembering it saves cache misses if there are many keys.
	lastNumber uint64
	lastID     register.Value
	ids        map[string]register.Value // the IDs of the entries of texts
	odd        string                    // describes a value that a register cannot hold
}

const extremeNumber = "has a number with an exponent above a million, which cannot be compared"

// isText tags the entries of known that are not natural numbers. Those have at most 18 digits, so the bit is free.
const isText = 1 << 63

func (v *values) id(value history.Value) register.Value {
	if len(v.known) == 0 {
		v.start()
	}
	n, numeral := value.Numeral()
	if !numeral {
		text, ok := canonical.Of(value)
		if !ok {
			v.odd = prose.Quote(string(value.Text())) + " " + extremeNumber
		}
		n, numeral = history.ValueOf(json.RawMessage(text)).Numeral()
		if !numeral {
			return v.idOfText(text)
		}
	}
	if n != v.lastNumber || v.lastID == register.Absent {
		v.lastNumber, v.lastID = n, v.idOfNumber(n)
	}
	return v.lastID
}

func (v *values) idOfNumber(n uint64) register.Value {
	if n == v.known[0] {
		return register.Absent
	}
	if 2*(v.taken+1) > len(v.table) {
		v.grow()
	}
	place := v.find(n)
	if *place == register.Absent {
		*place = register.Value(len(v.known))
		v.known = append(v.known, n)
		v.taken++
	}
	return *place
}

// start interns the initial value.
func (v *values) start() {
	n, numeral := history.ValueOf(json.RawMessage(v.initial)).Numeral()
	if !numeral {
		n = isText
		v.texts = append(v.texts, v.initial)
	}
	// In most histories, half of the calls have a new value. Growing to that size would cost more than allocating it.
	v.known = append(make([]uint64, 0, v.calls/2+1), n)
	v.table = make([]register.Value, 1<<bits.Len(uint(v.calls)))
}

func (v *values) idOfText(text string) register.Value {
	if text == v.initial {
		return register.Absent
	}
	id, ok := v.ids[text]
	if !ok {
		if checkutil.LooksLikeTransaction(text) {
			v.odd = prose.Quote(text) + " looks like a transaction, not like a register's value"
		}
		if v.ids == nil {
			v.ids = make(map[string]register.Value)
		}
		id = register.Value(len(v.known))
		v.ids[text] = id
		v.known = append(v.known, isText|uint64(len(v.texts)))
		v.texts = append(v.texts, text)
	}
	return id
}

func (v *values) grow() {
	old := v.table
	v.table = make([]register.Value, 2*len(old))
	for _, id := range old {
		if id != register.Absent {
			*v.find(v.known[id]) = id
		}
	}
}

// find returns the slot of a natural number, or the empty slot where it belongs.
func (v *values) find(n uint64) *register.Value {
	for i := n * 0x9e3779b97f4a7c15 >> 20; ; i++ {
		if place := &v.table[i&uint64(len(v.table)-1)]; *place == register.Absent || v.known[*place] == n {
			return place
		}
	}
}

func (v *values) text(of register.Value) string {
	n := v.known[of]
	if n&isText == 0 {
		return strconv.FormatUint(n, 10)
	}
	if text := v.texts[n&^isText]; text != "" {
		return text
	}
	return "null"
}
