package described

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
)

// A Driver is a program that calls members in their own protocol. Each driver process acts as one client of one member.
// It prints {"type": "ready"} once it accepts calls. It then reads one JSON call per line from its standard input,
// prints one JSON reply per line, and exits when its input ends. Its standard error is shown if it fails.
type Driver struct {
	// Program is a path, relative to the file if it has a slash, or the name of a program on PATH.
	Program string `yaml:"program"`
	// Arguments are templates over [Door].
	Arguments []string `yaml:"arguments"`
	// Operations lists the supported operations: read, write, cas and status. The default is read and write.
	Operations []string `yaml:"operations"`
}

// Operations of a driver.
const (
	opRead   = "read"
	opWrite  = "write"
	opCAS    = "cas"
	opStatus = "status"
)

// Door is the data for the templates of a driver's arguments. It identifies the member to call.
type Door struct {
	Node string // n1, n2 and so on
	Dir  string // the directory of the description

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

// A driverCall is one line of a driver's input.
type driverCall struct {
	ID    int     `json:"id"` // counts from 1 in each process
	Op    string  `json:"op"` // read, write, cas, status
	Key   string  `json:"key,omitempty"`
	Value *string `json:"value,omitempty"` // write, cas
	Old   *string `json:"old,omitempty"`   // cas
	// TimeoutMS is the time that the driver has to reply. After that it is killed.
	TimeoutMS int64 `json:"timeout_ms,omitempty"`
}

// A driverReply is one line of a driver's output.
type driverReply struct {
	ID int `json:"id"` // the ID of the call
	// Type is "ok", "fail" (the call certainly had no effect), "info" (the outcome is unknown), or "mismatch" (a CAS
	// found another value). The first line has the type "ready".
	Type  string `json:"type"`
	Error string `json:"error"` // the reason for fail or info
	// Value is the result of a read: a string, a number, or null for an absent key.
	Value  json.RawMessage `json:"value"`
	Leader string          `json:"leader"` // status: the leader's node name or address, or empty if it is unknown
	Role   string          `json:"role"`
	Term   uint64          `json:"term"`
}

// check converts a reply to an error, or nil on success.
func (r driverReply) check(op string) error {
	said := shortened([]byte(r.Error))
	switch {
	case r.Type == "ok":
		return nil
	case r.Type == "fail":
		return fmt.Errorf("%s: %w", said, target.ErrNotApplied) // the driver guarantees it
	case r.Type == "info":
		return errors.New(said)
	case r.Type == "mismatch" && op == opCAS:
		return target.Refusal{Reason: history.Mismatch} // the driver guarantees it
	}
	return fmt.Errorf("the driver answered a %s with the invalid type %q", op, shortened([]byte(r.Type)))
}
