package workloads

import (
	"encoding/json"
	"flag"
	"slices"
	"strconv"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

// registerObject is a key that transactions write numbers to: Elle's workload rw-register.
type registerObject struct{}

// registers is the workload wr.
type registers struct{ transactions }

var _ interface {
	workload.Finalizer
	workload.MinRateReporter
	workload.OperationLister
	workload.Transactional
	target.CheckerSelector
	workload.FinalWriter
	workload.RangeSharer
} = (*registers)(nil)

func wrEntry() workload.Entry {
	return workload.Entry{
		About: "transactions that read and write registers, across several keys",
		New: func(flags *flag.FlagSet) func(seed uint64) (workload.Workload, error) {
			keys := flags.Int("registers", 4, "registers in use at a time")
			return func(uint64) (workload.Workload, error) { return NewWR(*keys) }
		},
	}
}

// registerWrites is the approximate number of writes after which a register is replaced.
const registerWrites = 64

// NewWR returns the workload wr, with the given number of registers in use at a time.
func NewWR(keys int) (workload.Workload, error) {
	if err := checkKeys(keys, "registers"); err != nil {
		return nil, err
	}
	return &registers{transactions{object: registerObject{}, keys: keys, writes: registerWrites}}, nil
}

func (*registers) Needs() []capability.Name { return []capability.Name{capability.TxnRegister} }

func (registerObject) write() string { return "w" }

func (registerObject) store(key int) string { return "register-" + strconv.Itoa(key) }

func (registerObject) after(_ string, value int) string { return strconv.Itoa(value) }

func (registerObject) found(held string) json.RawMessage {
	if held == "" {
		return json.RawMessage("null")
	}
	return scalar(held)
}

// add implements [object]. A transaction reads a register before writing it, which reveals the version order. It writes
// each register only once, because stores require that.
func (registerObject) add(ops []micro, m micro) []micro {
	same := func(o micro) bool { return o.key == m.key }
	switch {
	case m.f == readOp:
	case slices.ContainsFunc(ops, func(o micro) bool { return same(o) && o.f != readOp }):
		return ops
	case !slices.ContainsFunc(ops, same):
		ops = append(ops, micro{f: readOp, key: m.key})
	}
	return append(ops, m)
}
