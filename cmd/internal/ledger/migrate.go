package ledger

import (
	"encoding/json"
	"maps"
	"strings"
	"time"
)

// ledgerV1 is version 1 of the file. Its table "overlaps" is not read: it also credited holds outside their operation,
// and so cannot steer a search.
type ledgerV1 struct {
	Ledger
	// Findings are by signature. The ledger may be their only trace.
	Findings map[string]Finding `json:"findings"`
}

// A Finding is all violations with one signature.
type Finding struct {
	First time.Time `json:"first"` // when it was first seen
	Last  time.Time `json:"last"`  // when it was last seen
	// Why, Command and Dir describe a run that had it. Dir is relative to the directory of that run's search.
	Why     string `json:"why"`
	Command string `json:"command"`
	Dir     string `json:"dir"`
	// With is the signature of the first finding of its row, if that is another one. They may have one cause, so only
	// one of them is replayed.
	With string `json:"with,omitempty"`
	// Replay is the smallest command that showed the finding again, or nil until it has a reproducer. It may be from
	// an earlier run than Command.
	Replay *Replay `json:"replay,omitempty"`
}

// Archived is a finding from a ledger of version 1.
type Archived struct {
	Signature string  `json:"signature"` // its signature, which repeats if merged ledgers differed about it
	Finding   Finding `json:"finding"`   // its entry in that ledger
}

// A Replay is the smallest command that showed a finding again, and how often fresh tries of it did.
type Replay struct {
	At         time.Time `json:"at"`         // when it was made
	Command    string    `json:"command"`    // the command line
	Tries      int       `json:"tries"`      // how often it was tried
	Reproduced int       `json:"reproduced"` // how many tries showed the finding
	// Server names the version and the planted bugs that Command tests, and Files are those that it reads.
	Server string   `json:"server"`
	Files  []string `json:"files,omitempty"`
}

// migrate decodes a ledger of version 1.
func migrate(text []byte) (Ledger, error) {
	var old ledgerV1
	err := json.Unmarshal(text, &old)
	for signature, f := range old.Findings {
		old.Archive = append(old.Archive, Archived{signature, f})
	}
	for _, s := range old.Searches {
		maps.DeleteFunc(s.Added, func(table string, _ map[string]int) bool { return strings.HasPrefix(table, "overlaps ") })
	}
	return old.Ledger, err
}
