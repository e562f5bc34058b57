package workloads

import (
	"encoding/json"
	"flag"
	"fmt"
	"strconv"
	"strings"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

// listObject is a key that transactions append numbers to: Elle's workload list-append.
type listObject struct{}

// lists is the workload append.
type lists struct{ transactions }

var _ interface {
	workload.Finalizer
	workload.MinRateReporter
	workload.OperationLister
	workload.Transactional
	target.CheckerSelector
	workload.FinalWriter
	workload.RangeSharer
} = (*lists)(nil)

func appendEntry() workload.Entry {
	return workload.Entry{
		About: "transactions that append to and read lists, across several keys",
		New: func(flags *flag.FlagSet) func(seed uint64) (workload.Workload, error) {
			keys := flags.Int("lists", 4, "lists in use at a time")
			length := flags.Int("list-length", 48, "approximate length at which a list is replaced by a new one")
			return func(uint64) (workload.Workload, error) { return NewAppend(*keys, *length) }
		},
	}
}

// NewAppend returns the workload append. It uses the given number of lists at a time, and replaces each at about the
// given length.
func NewAppend(keys, length int) (workload.Workload, error) {
	if keys < 1 || length < 1 {
		return nil, fmt.Errorf("the number of lists and their length must be at least 1, got %d and %d", keys, length)
	}
	if err := checkKeys(keys, "lists"); err != nil {
		return nil, err
	}
	return &lists{transactions{object: listObject{}, keys: keys, writes: length}}, nil
}

func (*lists) Needs() []capability.Name { return []capability.Name{capability.Txn} }

// appendOp is Jepsen's name for the operation that appends to a list.
const appendOp = "append"

func (listObject) write() string { return appendOp }

func (listObject) store(key int) string { return "list-" + strconv.Itoa(key) }

// after implements [object]. A list is stored as numbers separated by spaces.
func (listObject) after(held string, value int) string {
	return strings.TrimSpace(held + " " + strconv.Itoa(value))
}

func (listObject) found(held string) json.RawMessage { return mustJSON(listOf(held)) }

// listOf parses a stored list. Elements that are not numbers are recorded as strings.
func listOf(held string) []json.RawMessage {
	const longest = 1 << 20 // far more than clients append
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

// scalar encodes a word as a JSON number if it is one, or else as a string.
func scalar(word string) json.RawMessage {
	if n, err := strconv.ParseUint(word, 10, 64); err == nil {
		return number(n)
	}
	return mustJSON(bounded(word))
}
