package history

import (
	"encoding/json"
	"time"
)

// Setting is one setting of the servers' configuration.
type Setting struct {
	Name string `json:"name"` // the name of the setting
	// Value is its value. It is empty if it is secret, differs between members, or was removed.
	Value string `json:"value,omitempty"`
	// Source is "file" for the user's file, "sunder" if sunder added or replaced the setting, or "removed".
	Source string `json:"source"`
	// Reason says why a setting of the user's file was replaced or removed.
	Reason string `json:"reason,omitempty"`
	// Unverified says that sunder could not tell before the run whether the servers accept it.
	Unverified bool `json:"unverified,omitempty"`
}

// The sources of a [Setting].
const (
	FromFile   = "file"    // the user's file
	FromSunder = "sunder"  // sunder added or replaced it
	Removed    = "removed" // the user's file has it, but the servers do not get it
)

// Notes that appear at most once, at the end of a run.
const (
	FUpgrade      = "upgrade"      // Controller: the state of an [Upgrade]
	FRestore      = "restore"      // Controller: the result of a [Restore]
	FInterference = "interference" // Controller: an [Interference]
	FFailpoints   = "failpoints"   // Controller: the [Failpoints] that the run passed
)

// Failpoints says which of the servers' failpoints a run has passed on any member. The names are sorted.
type Failpoints struct {
	Passed []string `json:"passed"` // those that some member passed
	Missed []string `json:"missed"` // the others
	// Numbered has the name of each generated failpoint by its numbered name, which ledgers of earlier releases use.
	Numbered map[string]string `json:"numbered,omitempty"`
}

// Upgrade is the state of a rolling upgrade or downgrade after the last heal.
type Upgrade struct {
	To string `json:"to"` // the new version
	// Left are the members that were never restarted with that version.
	Left []string `json:"left,omitempty"`
	// Why says why the cluster does not run that version, although no member is left.
	Why string `json:"why,omitempty"`
}

// Restore is the content of a new cluster that was restored from a snapshot.
type Restore struct {
	// Node saved the snapshot between Began and Ended.
	Node  string        `json:"node,omitempty"`
	Began time.Duration `json:"began_ns"`
	Ended time.Duration `json:"ended_ns"`
	// Values has the value of each register that was read at a member, by member and key.
	Values map[string]map[string]json.RawMessage `json:"values,omitempty"`
	// Err says why the snapshot could not be saved, restored or read.
	Err string `json:"err,omitempty"`
}

// Interference says that the run lost control of its nodes. What they did from then on is no fault of the target.
type Interference struct {
	Why string `json:"why"` // how it lost control
}
