// Package history reads and writes the record of a run: every operation of every client, every fault, and every
// observation of the cluster, in the order in which the controller saw them. It is meant for users who write checkers
// or analyse runs.
//
// A history is one file of JSON lines (see docs/reference/files.md), and is the only input of a checker. The package
// does not depend on the harness, so histories of any age and origin can be checked without a cluster.
//
// The terms are Jepsen's. A process is one logical client and never has two calls open at once. A call is an [Invoke]
// event, followed by [OK] (it took effect), [Fail] (it certainly did not) or [Info] (it is indeterminate). A process
// ends with its first info, because the call may still take effect at any later time. The client continues under a new
// process number.
package history

import (
	"encoding/json"
	"fmt"
	"math"
	"time"
)

// Never is the completion time of an indeterminate call, which may take effect at any time after its invocation.
const Never = time.Duration(math.MaxInt64)

// Processes below zero are not clients.
const (
	Nemesis    = -1 // faults
	Observer   = -2 // statuses and leadership claims, read from the nodes
	Controller = -3 // the run itself: its description and its phases
)

// Kind is the type of an event. The zero Kind is invalid.
type Kind uint8

// The kinds of events. Invoke, OK, Fail and Info are Jepsen's. A Note is an observation, not part of a call.
const (
	Invoke Kind = iota + 1
	OK
	Fail
	Info
	Note
)

var kindNames = [...]string{Invoke: "invoke", OK: "ok", Fail: "fail", Info: "info", Note: "note"}

// String returns the kind's name in a history file.
func (k Kind) String() string {
	if k == 0 || int(k) >= len(kindNames) {
		return fmt.Sprintf("Kind(%d)", uint8(k))
	}
	return kindNames[k]
}

func kindOf(name []byte) (Kind, bool) {
	for k := Invoke; k <= Note; k++ {
		if kindNames[k] == string(name) {
			return k, true
		}
	}
	return 0, false
}

// Event is one line of a history. The fields "at", "process", "kind" and "f" are required. See
// docs/reference/files.md#histories.
type Event struct {
	// Index is the event's position in the history, from 0 and without gaps.
	Index int
	// At is the time since the start of the run on the controller's monotonic clock. It never
	// decreases from one event to the next.
	At time.Duration
	// Process is the client that acts, from 0. The nemesis is -1, the observer of the nodes -2, and the controller of
	// the run -3. In Go, these are [Nemesis], [Observer] and [Controller].
	Process int
	// Kind is "invoke", "ok", "fail", "info" or "note".
	Kind Kind
	// F names the operation, fault or note: "read", "cas", "kill", "claim".
	F string
	// Node is the node that is called or observed, if any.
	Node string
	// Key is the key that the call accesses, if it is a single one.
	Key string
	// Value is the argument of an invocation, the result of a completion, or the content of a note. In Go, it is valid
	// JSON or empty.
	Value json.RawMessage
	// Err says why a call failed or is indeterminate.
	Err string
	// Stamp is the position of an answer in the target's own order, as far as the answer reports it.
	Stamp Stamp
	// Final marks a read that was made once the system had settled, so that it must be up to date. It may be on either
	// event of the call. A run does not set it: its final reads are those of the phase "final".
	Final bool
	// ProcessName is the name that an imported history gives the process, if it is not a number. A history file does
	// not store it.
	ProcessName string
}

// Stamp is the position of an answer in the target's own order. A field that the answer does not report is 0.
type Stamp struct {
	// Version is the version of the key that was read or written: etcd's mod_revision, Consul's ModifyIndex. It is
	// unique among the writes of a key.
	Version uint64
	// Revision is the version of the whole store when it answered: etcd's revision, Consul's index.
	Revision uint64
	// Term is the term that the answering node was in.
	Term uint64
}

// Op is one call of a client: its invocation and its completion.
type Op struct {
	Call Event
	// Return is the completion. Where the history has none, or only an info, Return.At is
	// [Never] and Return.Kind is [Info].
	Return Event
}

// Mismatch is the Err of a compare-and-set that the target refused because it found another value. Unlike other
// failures, it is also an observation of the key.
const Mismatch = "mismatch"

// OverLimit is the Err of a write that was not sent, because the run had written as much as the user allows. It says
// nothing about the target.
const OverLimit = "over limit"
