// Package kvtree defines the requests and answers of a hierarchical key-value store with sessions, such as Consul's, as
// the workload tree records them.
//
// Every request stays within one tree: the keys below a root such as "t0.3/". The key of a call begins with the root,
// and the keys in requests and answers are relative to it.
package kvtree

import (
	"slices"
	"strings"
)

// The operations of the workload, as the field f of an event.
const (
	FRead    = "tree-read"    // a read, a listing or a read-only transaction
	FWait    = "tree-wait"    // a blocking query
	FWrite   = "tree-write"   // a single change
	FTxn     = "tree-txn"     // a transaction with changes
	FSession = "tree-session" // the creation or destruction of a session
)

// Root returns the root of the tree that a call's key is in.
func Root(key string) string { return key[:strings.Index(key, "/")+1] }

// Verb says what an [Op] does.
type Verb string

// The verbs of Consul's transactions. Outside a transaction, GetTree is a recursive read, and GetOrEmpty and the checks
// do not exist.
const (
	Set            Verb = "set"
	CAS            Verb = "cas"
	Lock           Verb = "lock"
	Unlock         Verb = "unlock"
	Delete         Verb = "delete"
	DeleteCAS      Verb = "delete-cas"
	DeleteTree     Verb = "delete-tree"
	Get            Verb = "get"
	GetOrEmpty     Verb = "get-or-empty"
	GetTree        Verb = "get-tree"
	CheckIndex     Verb = "check-index"
	CheckSession   Verb = "check-session"
	CheckNotExists Verb = "check-not-exists"
)

// The verbs that exist only outside transactions.
const (
	Keys           Verb = "keys"
	CreateSession  Verb = "create-session"
	DestroySession Verb = "destroy-session"
)

// TxnVerbs returns the verbs of transactions.
func TxnVerbs() []Verb {
	return []Verb{
		Set, CAS, Lock, Unlock, Delete, DeleteCAS, DeleteTree, Get, GetOrEmpty, GetTree, CheckIndex, CheckSession,
		CheckNotExists,
	}
}

// SingleVerbs returns the verbs of requests that are not transactions.
func SingleVerbs() []Verb {
	return []Verb{Set, CAS, Lock, Unlock, Delete, DeleteCAS, DeleteTree, Get, GetTree, Keys, CreateSession, DestroySession}
}

// Writes reports whether the verb can change the store.
func (v Verb) Writes() bool {
	return !slices.Contains([]Verb{Get, GetOrEmpty, GetTree, Keys, CheckIndex, CheckSession, CheckNotExists}, v)
}

// OnPrefix reports whether the verb takes its key as a prefix.
func (v Verb) OnPrefix() bool { return v == GetTree || v == Keys || v == DeleteTree }

// Op is one operation of a request.
type Op struct {
	Verb  Verb   `json:"verb"`
	Key   string `json:"key,omitempty"`
	Value string `json:"value,omitempty"`
	Flags uint64 `json:"flags,omitempty"`
	// Index is the modify index that CAS, DeleteCAS and CheckIndex expect.
	Index   uint64 `json:"index,omitempty"`
	Session string `json:"session,omitempty"`
	// Separator makes Keys cut each key after its first occurrence behind the prefix.
	Separator string `json:"separator,omitempty"`
	// Deletes says that a new session deletes its keys when it ends, instead of releasing them. LockDelay is how many
	// milliseconds they then cannot be locked.
	Deletes   bool  `json:"deletes,omitempty"`
	LockDelay int64 `json:"lock_delay_ms,omitempty"`
}

// Flaw is a mistake in a request, for which the store must reject it.
type Flaw string

// The flaws. The client adds them to an otherwise valid request.
const (
	ConflictingOptions Flaw = "conflicting-options" // a Set with two conditions, or a DeleteTree with one
	OversizedValue     Flaw = "oversized-value"     // a Set of a value above the size limit
	TooManyOps         Flaw = "too-many-ops"        // a transaction above the limit of operations
	MissingKey         Flaw = "missing-key"         // a transaction with another Set that has no key
	UnknownVerb        Flaw = "unknown-verb"        // a read-only transaction with another, undefined verb
	UnknownBehavior    Flaw = "unknown-behavior"    // a CreateSession that neither releases nor deletes
)

// Request is the value of an invocation.
type Request struct {
	// Ops has one operation, unless Txn is set.
	Ops []Op `json:"ops"`
	Txn bool `json:"txn,omitempty"`
	// After makes a read block until its index exceeds After, for at most Patience milliseconds.
	After    uint64 `json:"after,omitempty"`
	Patience int64  `json:"patience_ms,omitempty"`
	Flaw     Flaw   `json:"flaw,omitempty"`
}

// Writes reports whether an operation of the request can change the store.
func (r Request) Writes() bool {
	return slices.ContainsFunc(r.Ops, func(o Op) bool { return o.Verb.Writes() })
}

// Entry is a key in an answer.
type Entry struct {
	Key     string `json:"key"`
	Value   string `json:"value,omitempty"`
	Flags   uint64 `json:"flags,omitempty"`
	Session string `json:"session,omitempty"`
	// Locks, Create and Modify are Consul's LockIndex, CreateIndex and ModifyIndex.
	Locks  uint64 `json:"locks,omitempty"`
	Create uint64 `json:"create,omitempty"`
	Modify uint64 `json:"modify,omitempty"`
}

// Answer is the value of a completion, also of a refusal.
type Answer struct {
	Entries []Entry  `json:"entries,omitempty"`
	Keys    []string `json:"keys,omitempty"`
	// Index is the X-Consul-Index of a read outside a transaction.
	Index uint64 `json:"index,omitempty"`
	// Session is the ID of a new session.
	Session string `json:"session,omitempty"`
	// Failed are the positions of the operations for which the request was refused. Delayed says that a transaction gave
	// a lock-delay as the reason.
	Failed  []int `json:"failed,omitempty"`
	Delayed bool  `json:"delayed,omitempty"`
	// Rejected says that the store found the request malformed.
	Rejected bool `json:"rejected,omitempty"`
}

// Refused reports whether the store says that it has changed nothing.
func (a Answer) Refused() bool { return a.Rejected || len(a.Failed) > 0 }
