package described

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
)

// A Driver is a program that calls members in their own protocol. Each driver process acts as one client of one member.
// It prints `{"type": "ready"}` once it accepts calls. It then reads one JSON call per line from its standard input,
// prints one JSON reply per line, and exits when its input ends. Its standard error is shown if it fails.
type Driver struct {
	// Program is a name on PATH, or a path with a slash, relative to the file.
	Program string `yaml:"program"`
	// Arguments are templates that can use [Door].
	Arguments []string `yaml:"arguments"`
	// Operations lists which of "read", "write", "cas", "delete", "txn", "set", "bank", "counter", "status", "transfer",
	// "snapshot", "add" and "remove" the driver supports. The default is the first two. A driver that has only the last
	// five works beside the HTTP requests.
	Operations []string `yaml:"operations"`
}

// Operations of a driver.
const (
	opRead   = "read"
	opWrite  = "write"
	opCAS    = "cas"
	opDelete = "delete"
	opStatus = "status"
	opTxn    = "txn"
	// Each of these stands for several calls.
	opSet     = "set"
	opBank    = "bank"
	opCounter = "counter"
)

// The calls of the operations set, bank and counter.
const (
	opAdd, opElements              = "add", "elements"
	opOpen, opTransfer, opBalances = "open", "transfer", "balances"
	opIncrement, opCount           = "increment", "count"
)

// driverOperations has the operations that a driver can list, with the one that each needs and what it lets clients do.
var driverOperations = []struct {
	name, needs string
	can         []capability.Name
}{
	{opRead, opWrite, []capability.Name{capability.KV}},
	{opWrite, opRead, nil},
	{opCAS, opRead, []capability.Name{capability.CAS}},
	{opDelete, opRead, []capability.Name{capability.Delete}},
	{opStatus, "", nil},
	{opTxn, "", []capability.Name{capability.Txn, capability.TxnRegister}},
	{opSet, "", []capability.Name{capability.Set}},
	{opBank, "", []capability.Name{capability.Bank}},
	{opCounter, "", []capability.Name{capability.Counter}},
	{requestTransfer, "", nil},
	{requestSnapshot, "", nil},
	{requestAdd, "", nil},
	{requestRemove, "", nil},
}

// checkOperations validates the operations of a driver, if there is one, and fills in their default.
func (d *Driver) checkOperations() (field string, err error) {
	switch {
	case d == nil:
		return "", nil
	case d.Operations == nil:
		d.Operations = []string{opRead, opWrite}
	case len(d.Operations) == 0:
		return "operations", errors.New("the list is empty")
	}
	var known []string
	for _, op := range driverOperations {
		known = append(known, op.name)
	}
	for i, op := range d.Operations {
		if !slices.Contains(known, op) {
			return fmt.Sprintf("operations[%d]", i), fmt.Errorf("%q is not one of %s", op, strings.Join(known, ", "))
		}
	}
	for _, op := range driverOperations {
		if op.needs != "" && d.understands(op.name) && !d.understands(op.needs) {
			return "operations", fmt.Errorf("the list must include %s, because it has %s", op.needs, op.name)
		}
	}
	return "", nil
}

// calls reports whether clients call through the driver, which otherwise serves only sunder itself.
func (d *Driver) calls() bool {
	ofClients := func(op string) bool { return op != opStatus && operatorCalls[op] == "" }
	return d != nil && slices.ContainsFunc(d.Operations, ofClients)
}

// Door is the data for the templates of a driver's arguments. It identifies the member to call.
type Door struct {
	Node string // the member's name, such as "n1"
	Dir  string // the directory of the target file

	addr func(port string) string
}

// Addr returns the address of one of the ports, as host:port.
func (d Door) Addr(port string) (string, error) {
	if addr := d.addr(port); addr != "" {
		return addr, nil
	}
	return "", fmt.Errorf("there is no port %q", port)
}

// Host returns the member's address without a port.
func (d Door) Host() string { return hostOf(d.addr(portClient)) }

// Port returns the number of one of the ports.
func (d Door) Port(name string) (string, error) { return portOf(d.Addr(name)) }

// understands reports whether the driver supports an operation.
func (d *Driver) understands(op string) bool { return d != nil && slices.Contains(d.Operations, op) }

// A driverCall is one line of a driver's input. The driver must perform it as one transaction.
type driverCall struct {
	// ID is the number of the call, from 1 in each process.
	ID int `json:"id"`
	// Op is "read", "write", "cas", "delete", "txn" or "status"; for a set, "add" or "elements"; for a bank, "open",
	// "transfer" or "balances"; for a counter, "increment" or "count". The requests of an operator are
	// "transfer-leadership", "snapshot", "add-member" and "remove-member".
	Op string `json:"op"`
	// Key names the register, set, bank or counter.
	Key string `json:"key,omitempty"`
	// Value is the new value of a "write" or "cas", or the element of an "add".
	Value *string `json:"value,omitempty"`
	// Old is the value that a "cas" expects.
	Old *string `json:"old,omitempty"`
	// Data says whether the keys of Txn are "lists" or "registers". The two must be stored apart.
	Data string `json:"data,omitempty"`
	// Txn is a transaction in Jepsen's notation, such as `[["append", 1, 7], ["r", 1, null]]`. A write of 7 to register
	// 1 is `["w", 1, 7]`.
	Txn json.RawMessage `json:"txn,omitempty"`
	// Accounts is the number of accounts to "open". Those that exist already must not change.
	Accounts int `json:"accounts,omitempty"`
	// From and To are the accounts of a "transfer", numbered from 0.
	From *int `json:"from,omitempty"`
	To   *int `json:"to,omitempty"`
	// Amount is the amount of a "transfer" or "increment", or the first balance of each account for "open".
	Amount *int64 `json:"amount,omitempty"`
	// Member is the member that a request of an operator is about.
	Member *driverMember `json:"member,omitempty"`
	// TimeoutMS is the time that the driver has to reply, in milliseconds. A driver that takes longer is restarted.
	TimeoutMS int64 `json:"timeout_ms,omitempty"`
}

type driverMember struct {
	Node        string            `json:"node"`        // its name
	Number      int               `json:"number"`      // its position, from 1
	Incarnation int               `json:"incarnation"` // how often it has been replaced
	Addrs       map[string]string `json:"addresses"`   // its addresses, by the name of the port
}

// A driverReply is one line of a driver's output.
type driverReply struct {
	ID int `json:"id"` // the number of the call
	// Type is "ok", "fail" (the call certainly had no effect), "info" (the outcome is unknown), "mismatch" (a "cas"
	// found another value, or a "transfer" too little money or no account), or "conflict" (the system rolled the call
	// back because of a concurrent one). The first line has the type "ready".
	Type  string `json:"type"`
	Error string `json:"error"` // the reason for "fail" or "info"
	// Redirect is the name or address of the member that serves the key. It is optional, with "fail" or "info".
	Redirect string `json:"redirect"`
	// Value is the result. For "read", it is a string, a number, or null for an absent key. For "txn", it is the
	// transaction with the results of its reads. For "elements", it is a list in any order. For "balances", it is an
	// object such as `{"0": 20, "1": 30}`. For "count", it is a number, which is 0 for a new counter.
	Value json.RawMessage `json:"value"`
	// Leader, Role and Term answer "status"; see [Status]. Role and Term are optional. With "serves: leader", Role
	// alone is enough.
	Leader string `json:"leader"`
	Role   string `json:"role"`
	Term   uint64 `json:"term"`
}

// check converts a reply to an error, or nil on success.
func (r driverReply) check(op string) error {
	text := shortened([]byte(r.Error))
	switch {
	case r.Type == "ok":
		return nil
	case r.Type == "conflict" && slices.Contains([]string{opTxn, opAdd, opOpen, opTransfer, opIncrement}, op):
		return target.Refusal{Reason: history.Conflict} // the driver guarantees it
	case r.Type == "fail" || r.Type == "conflict":
		return fmt.Errorf("%s: %w", text, target.ErrNotApplied) // the driver guarantees it
	case r.Type == "info":
		return errors.New(text)
	case r.Type == "mismatch" && (op == opCAS || op == opTransfer):
		return target.Refusal{Reason: history.Mismatch} // the driver guarantees it
	}
	return fmt.Errorf("the driver answered a %s with the invalid type %q", op, shortened([]byte(r.Type)))
}
