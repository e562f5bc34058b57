// Package member runs a small protocol as a cluster member, for the targets bully and paxos.
//
// The protocol is a [Core], a state machine without I/O, clocks or goroutines. [Network] simulates a cluster of cores.
// [serve] runs one as a real process: it exchanges messages over TCP, serves clients over HTTP (package kvhttp), and
// persists the core's state before it sends anything.
package member

import (
	"encoding/json"
	"time"
)

// A Core is the state machine of one member. It handles one event at a time and returns the effects to carry out.
type Core interface {
	// Tick advances the logical clock by one tick.
	Tick() Effects
	// Receive handles a message from another member.
	Receive(from string, message json.RawMessage) Effects
	// Request handles a client's request. The answer may be in the effects of this call or a later one, or never come.
	Request(r Request) Effects
	// Status returns the member's current state.
	Status() Status
}

// Effects are the outputs of a core, to be carried out in the order of the fields.
type Effects struct {
	// Remember, if not nil, replaces the member's persistent state. It is synced before the other effects.
	Remember json.RawMessage
	Send     []Message
	Answers  []Answer
	// Leads is the term that the member has just started to lead, or 0.
	Leads uint64
}

// And returns e followed by the effects of a later call.
func (e Effects) And(more Effects) Effects {
	if more.Remember != nil {
		e.Remember = more.Remember
	}
	if more.Leads > 0 {
		e.Leads = more.Leads
	}
	e.Send, e.Answers = append(e.Send, more.Send...), append(e.Answers, more.Answers...)
	return e
}

// A Message is addressed to another member.
type Message struct {
	To   string          `json:"to"`
	Body json.RawMessage `json:"body"`
}

// To returns a message with body encoded as JSON. It panics if body cannot be encoded.
func To(member string, body any) Message {
	b, err := json.Marshal(body)
	if err != nil {
		panic(err) // cores send only structs of plain fields
	}
	return Message{To: member, Body: b}
}

// A Request is a client's operation.
type Request struct {
	ID  uint64
	Op  Op
	Key string
	// Value is the value to write, and Old is the value that a CAS expects.
	Value, Old string
}

// Op is the type of an operation.
type Op string

// The operations.
const (
	Get Op = "get"
	Put Op = "put"
	CAS Op = "cas"
)

// An Answer is the response to the request with the same ID.
type Answer struct {
	ID      uint64
	Outcome Outcome
	// Value is the value found by a get or a failed CAS, or nil if the key is absent.
	Value *string
	// Why is the reason for a refusal or an unknown outcome.
	Why string
}

// Outcome is the result of a request.
type Outcome string

// The outcomes. Indeterminate means that the request may or may not take effect.
const (
	OK            Outcome = "ok"
	Mismatch      Outcome = "mismatch" // a CAS found another value
	Refused       Outcome = "refused"  // the request did not and never will take effect
	Indeterminate Outcome = "in doubt"
)

// Status is the state that a member reports.
type Status struct {
	ID     string `json:"id"`
	Role   string `json:"role"` // "leader", "follower", ...
	Term   uint64 `json:"term"`
	Leader string `json:"leader,omitempty"`
	// Applied counts the applied changes, and Hash is a digest of the result. Only protocols that promise agreement set
	// them.
	Applied uint64 `json:"applied,omitempty"`
	Hash    string `json:"hash,omitempty"`
}

// config configures one member.
type config struct {
	ID string
	// Peers maps each member to its address for other members. Client is this member's address for clients.
	Peers  map[string]string
	Client string
	Dir    string
	// Tick is the interval between calls of [Core.Tick].
	Tick time.Duration
	// RequestTimeout is the time after which an unanswered request is reported as indeterminate.
	RequestTimeout time.Duration
}
