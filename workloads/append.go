package workloads

import (
	"encoding/json"
	"flag"
	"fmt"
	"strconv"
	"strings"

	"github.com/sunder-dev/sunder/harness"
)

// listObject is a key that transactions append numbers to: Elle's workload list-append.
type listObject struct{}

// lists is the workload append.
type lists struct{ transactions }

func appendEntry() harness.WorkloadEntry {
	return harness.WorkloadEntry{
		About: "transactions that append to and read lists, across several keys",
		New: func(flags *flag.FlagSet) func(seed uint64) (harness.Workload, error) {
			keys := flags.Int("lists", 4, "lists in use at a time")
			length := flags.Int("list-length", 48, "approximate length at which a list is replaced by a new one")
			return func(uint64) (harness.Workload, error) { return NewAppend(*keys, *length) }
		},
	}
}

// NewAppend returns the workload append, with so many lists of a length at a time.
func NewAppend(keys, length int) (harness.Workload, error) {
	if keys < 1 || length < 1 {
		return nil, fmt.Errorf("%d lists of a length of %d: at least 1 each", keys, length)
	}
	if err := checkKeys(keys, "lists"); err != nil {
		return nil, err
	}
	return &lists{transactions{listObject{}, keys, length}}, nil
}

// Needs implements [harness.Workload].
func (*lists) Needs() []harness.Capability { return []harness.Capability{harness.Txn} }

// appendOp is the operation that appends to a list, by Jepsen's name.
const appendOp = "append"

func (listObject) write() string { return appendOp }

func (listObject) store(key int) string { return "list-" + strconv.Itoa(key) }

// after implements [object]: a store has a list as numbers with a space between two.
func (listObject) after(held string, value int) string {
	return strings.TrimSpace(held + " " + strconv.Itoa(value))
}

func (listObject) found(held string) json.RawMessage {
	text, err := json.Marshal(listOf(held))
	if err != nil {
		panic(err) // texts and numbers
	}
	return text
}

// listOf reads a list as it is stored. What is no number is recorded as the text that it is.
func listOf(held string) []json.RawMessage {
	const longest = 1 << 20 // of what anybody would have appended
	if len(held) > longest {
		held = strings.ReplaceAll(bounded(held), " ", "_")
	}
	all := []json.RawMessage{}
	for word := range strings.FieldsSeq(held) {
		all = append(all, scalar(word))
	}
	return all
}

func (listObject) add(ops []micro, m micro) []micro { return append(ops, m) }

// scalar is a number, or the text that something else is.
func scalar(word string) json.RawMessage {
	if n, err := strconv.ParseUint(word, 10, 64); err == nil {
		return number(n)
	}
	text, _ := json.Marshal(bounded(word)) // a text
	return text
}
