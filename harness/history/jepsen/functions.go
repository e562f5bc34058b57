package jepsen

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
)

// The functions of transactions, of sets and counters, and of banks.
const (
	transaction = "txn"
	add         = "add"
	broadcast   = "broadcast" // Maelstrom's add
	transfer    = "transfer"
)

// microOps returns the micro-operations of a value such as [[:r 1 nil] [:append 2 3]], or nil for any other value. A
// read may lack its result.
func microOps(value []byte) (ops [][]json.RawMessage) {
	if !bytes.HasPrefix(value, []byte("[[")) || json.Unmarshal(value, &ops) != nil {
		return nil
	}
	for _, op := range ops {
		if len(op) < 2 || len(op) > 3 || op[0][0] != '"' || len(op) == 2 && microName(op) != "r" {
			return nil
		}
	}
	return ops
}

func microName(op []json.RawMessage) string { return strings.Trim(string(op[0]), `":`) }

// The place of a read's result in a value such as [[:r 1 [2 3]]].
const microOpDepth, resultIndex = 2, 2

// isRead reports whether a text begins like the micro-operation :r.
func isRead(op []byte) bool {
	return bytes.HasPrefix(op, []byte(`[":r",`)) || bytes.HasPrefix(op, []byte(`["r",`))
}

// requireLists refuses a transaction that reads a set, if the history has appends. Their order is inferred from the
// order of the elements, which a set lacks. An error comes with the operation at fault.
func requireLists(ops []operation) (*operation, error) {
	i := slices.IndexFunc(ops, func(o operation) bool { return o.readsSet && o.kind == history.OK && o.f == transaction })
	if i < 0 || !slices.ContainsFunc(ops, appends) {
		return nil, nil
	}
	return &ops[i], errors.New("a transaction reads a set, which has no order, but appends need a list: " +
		"record the elements as a vector, in the order in which the store has them")
}

func appends(o operation) bool {
	return slices.ContainsFunc(microOps(o.value), func(op []json.RawMessage) bool { return microName(op) == "append" })
}

// isTransaction reports whether a value consists of Elle's micro-operations.
func isTransaction(value []byte) bool {
	ops := microOps(value)
	return len(ops) > 0 && !slices.ContainsFunc(ops, func(op []json.RawMessage) bool {
		name := microName(op)
		return name != "r" && name != "w" && name != "append"
	})
}

// assignFunctions gives all transactions the function txn. Elle ignores the function, so its histories have none, or
// any, such as read for a read-only transaction. An error comes with the operation at fault.
func assignFunctions(ops []operation) (*operation, error) {
	transactional := slices.ContainsFunc(ops, func(o operation) bool {
		return o.kind == history.Invoke && (o.f == transaction || isTransaction(o.value))
	})
	type call struct{ was, is string }
	open := make(map[int]call) // by process
	for i := range ops {
		o := &ops[i]
		if c, ok := open[o.process]; o.kind != history.Invoke {
			if ok && (o.f == "" || o.f == c.was) {
				o.f = c.is
			}
			continue
		}
		was := o.f
		switch {
		case o.f == transaction:
		case o.f == "" && (string(o.value) == "[]" || microOps(o.value) != nil),
			transactional && (string(o.value) == "[]" || isTransaction(o.value)):
			o.f = transaction
		case o.f == "":
			return o, errors.New("an operation has no :f, and its value is not a transaction")
		}
		open[o.process] = call{was, o.f}
	}
	return nil, nil
}
