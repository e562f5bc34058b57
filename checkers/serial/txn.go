package serial

import (
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/canonical"
	"github.com/sunder-dev/sunder/harness/history"
)

// Txn is a transaction as a client saw it.
type Txn struct {
	Index      int // of its invocation
	Process    int
	Node       string
	Begin, End time.Duration // End is [history.Never] if the outcome is indeterminate
	Kind       history.Kind
	// Revision is the revision that the transaction made, if it wrote something. Otherwise, it is a revision whose state
	// the transaction saw, no older than anything that it read. It is 0 if the store has no revisions.
	Revision uint64
	ops      []op
}

// none is a missing index of a transaction, version, list or chain.
const none = -1

// op is one micro-operation of a transaction.
type op struct {
	write bool
	key   int32
	// version is the version that was written or read; for a list, its last element. It is none for a read without an
	// answer.
	version int32
	// A read of a list returned lists[list].elements[:length].
	list, length int32
}

func (o op) answered() bool { return !o.write && o.version != none }

// version is a value of a register or an element of a list. Each key also has an initial version.
type version struct {
	value    canonical.ID
	key      int32
	writer   int32 // none for initial versions and for values that no transaction wrote
	op       int32 // of the writer
	previous int32 // the writer's previous write to the key
	position int32 // in the main list of the key
	final    bool  // it is the writer's last write to the key
}

// key is a list or a register.
type key struct {
	name    canonical.ID
	initial int32 // version
	// main is the list of which all reads are prefixes. If diverged is set, some reads have lists of their own.
	main     int32
	diverged bool
}

// list represents a group of reads of a key that are prefixes of each other. It stores the longest.
type list struct {
	key, reader int32
	elements    []int32 // the version ID of each element
}

// Transactions are the transactions of a history.
type Transactions struct {
	All []Txn

	values    canonical.Table
	keys      []key
	versions  []version
	lists     []list
	registers bool // the keys are registers, not lists

	level          level
	memory, loaded int // the limit, and the bytes in use after loading
	loose          int
}

// elements returns the list that a read returned.
func (t *Transactions) elements(o op) []int32 { return t.lists[o.list].elements[:o.length] }

func (t *Transactions) isInitial(v int32) bool { return t.keys[t.versions[v].key].initial == v }

// Sees reports whether transaction n read something other than the initial state.
func (t *Transactions) Sees(n int) bool {
	for _, o := range t.All[n].ops {
		if o.answered() && !t.isInitial(o.version) {
			return true
		}
	}
	return false
}

// Loose returns the number of writes whose order the last [Check] was searching for when it reached a limit. It is 0
// unless Check returned an error.
func (t *Transactions) Loose() int { return t.loose }
