// Package mvcc defines how histories record the requests to a store with numbered revisions, such as etcd, and its
// answers. It also contains a model of such a store, which computes the correct answers.
//
// The terms are those of etcd. Each transaction that changes something creates the next revision of the whole store.
// Each key has the revision that created it, the revision that changed it last, and a version, which counts its changes
// since it was created.
package mvcc

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Op is one operation: one of its fields is set. It is the value of an invocation.
type Op struct {
	Put    *Put    `json:"put,omitempty"`
	Delete *Delete `json:"delete,omitempty"`
	Range  *Range  `json:"range,omitempty"`
	Txn    *Txn    `json:"txn,omitempty"`
	// The operations on leases.
	Grant     *Lease `json:"grant,omitempty"`
	KeepAlive *Lease `json:"keepalive,omitempty"`
	Revoke    *Lease `json:"revoke,omitempty"`
	// Compact is the revision below which the store discards its history.
	Compact int64  `json:"compact,omitempty"`
	Watch   *Watch `json:"watch,omitempty"`
	// TimeToLive asks how long a lease has left.
	TimeToLive *Lease `json:"time_to_live,omitempty"`
	// Physical goes with Compact: the answer waits until the old revisions have been removed from the disk.
	Physical bool `json:"physical,omitempty"`
}

// Put sets a key.
type Put struct {
	Key   string `json:"key"`
	Value string `json:"value,omitempty"`
	Lease int64  `json:"lease,omitempty"`
	// Prev requests the key's previous value.
	Prev bool `json:"prev,omitempty"`
	// KeepValue and KeepLease leave the key's value or lease unchanged. The key must exist.
	KeepValue bool `json:"keep_value,omitempty"`
	KeepLease bool `json:"keep_lease,omitempty"`
}

// Span is one key or, if End is set, the half-open range from Key to End. An End of "\x00" means no upper limit.
type Span struct {
	Key string `json:"key"`
	End string `json:"end,omitempty"`
}

// Has reports whether a key is in the span.
func (s Span) Has(key string) bool {
	if s.End == "" {
		return key == s.Key
	}
	return key >= s.Key && (key < s.End || s.End == "\x00")
}

// String describes the span for a message: as a key, a prefix, or a range.
func (s Span) String() string {
	switch {
	case s.End == "":
		return "key " + s.Key
	case s.End == prefixEnd(s.Key):
		return "keys " + s.Key + "*"
	case s.End == "\x00":
		return "keys from " + s.Key + " on"
	}
	return fmt.Sprintf("keys from %s to %s", s.Key, s.End)
}

// Prefix returns the span of all keys that begin with a text.
func Prefix(text string) Span { return Span{text, prefixEnd(text)} }

func prefixEnd(text string) string {
	end := []byte(text)
	for i := len(end) - 1; i >= 0; i-- {
		if end[i] < 0xff {
			end[i]++
			return string(end[:i+1])
		}
	}
	return "\x00"
}

// Delete deletes keys.
type Delete struct {
	Span
	// Prev requests the previous values.
	Prev bool `json:"prev,omitempty"`
}

// Range reads keys.
type Range struct {
	Span
	Limit int64 `json:"limit,omitempty"`
	// Sort is the field that the answer is sorted by. The default is the key.
	Sort       Field `json:"sort,omitempty"`
	Descending bool  `json:"descending,omitempty"`
	KeysOnly   bool  `json:"keys_only,omitempty"`
	CountOnly  bool  `json:"count_only,omitempty"`
	// Revision is the revision to read. If it is 0 or less, that is the newest.
	Revision int64 `json:"revision,omitempty"`
	// These filter keys by their Mod and Create revisions. 0 means no limit.
	MinMod    int64 `json:"min_mod,omitempty"`
	MaxMod    int64 `json:"max_mod,omitempty"`
	MinCreate int64 `json:"min_create,omitempty"`
	MaxCreate int64 `json:"max_create,omitempty"`
	// Serializable lets the member answer from its own state, which may be stale.
	Serializable bool `json:"serializable,omitempty"`
	// DefaultOrder names Sort without a direction, which means ascending.
	DefaultOrder bool `json:"default_order,omitempty"`
}

// Field is an attribute of a key, to sort or compare by.
type Field string

// The values of Field.
const (
	ByKey     Field = "key"
	ByValue   Field = "value"
	ByVersion Field = "version"
	ByCreate  Field = "create"
	ByMod     Field = "mod"
	ByLease   Field = "lease"
)

// Txn atomically executes Then if all comparisons hold, and Else otherwise.
type Txn struct {
	If   []Compare `json:"if,omitempty"`
	Then []Op      `json:"then,omitempty"`
	Else []Op      `json:"else,omitempty"`
}

// all reports whether the operations of both branches satisfy f.
func (t *Txn) all(f func(Op) bool) bool {
	fails := func(op Op) bool { return !f(op) }
	return !slices.ContainsFunc(t.Then, fails) && !slices.ContainsFunc(t.Else, fails)
}

// Compare compares a field of each key in a span with Value or Number. A missing key has 0 in its numeric fields. It
// has no value, so a comparison of values never holds for it.
type Compare struct {
	Span
	Field Field `json:"field"`
	// Is is one of = ! < >.
	Is     string `json:"is"`
	Value  string `json:"value,omitempty"`
	Number int64  `json:"number,omitempty"`
}

// Lease identifies a lease. The keys that are attached to it are deleted when it ends.
type Lease struct {
	// ID is 0 in a grant that lets the store choose it.
	ID int64 `json:"id"`
	// TTL is the time to live that a grant requests, in seconds.
	TTL int64 `json:"ttl,omitempty"`
	// Keys asks for the attached keys along with the time to live.
	Keys bool `json:"keys,omitempty"`
}

// Watch asks for all changes of keys.
type Watch struct {
	Span
	// From is the first revision to send. 0 means only future changes.
	From int64 `json:"from,omitempty"`
	// Prev requests the previous values, and Progress requests progress notifications.
	Prev     bool `json:"prev,omitempty"`
	Progress bool `json:"progress,omitempty"`
	Fragment bool `json:"fragment,omitempty"`
	NoPut    bool `json:"no_put,omitempty"`
	NoDelete bool `json:"no_delete,omitempty"`
	// Beside is the number of other watches on the same connection. Slow says that the client reads slowly.
	Beside int  `json:"beside,omitempty"`
	Slow   bool `json:"slow,omitempty"`
	// Periodic asks only for the progress notifications that the store sends at its own interval. With Progress, the
	// client also requests them.
	Periodic bool `json:"periodic,omitempty"`
	// OnRequest, with Progress, leaves out the periodic notifications, which would hide a request that gets no answer.
	OnRequest bool `json:"on_request,omitempty"`
	// ID identifies the watch on its connection; 0 lets the store choose. The first other watch on that connection
	// requests the same ID, which the store must refuse.
	ID int64 `json:"id,omitempty"`
	// CancelAfter is the number of messages after which the client cancels the watch; 0 is never.
	CancelAfter int `json:"cancel_after,omitempty"`
}

// Result is the answer to an operation. It is the value of a completion.
type Result struct {
	// KVs are the keys that were read, or that a put or delete replaced.
	KVs KVs `json:"kvs,omitempty"`
	// Count is the number of keys in the span, regardless of the limit, or the number of deleted keys.
	Count int64 `json:"count,omitempty"`
	// More says that the limit left something out.
	More bool `json:"more,omitempty"`
	// Succeeded says that all comparisons of a transaction held. All are the results of the branch that it executed.
	Succeeded bool     `json:"succeeded,omitempty"`
	All       []Result `json:"all,omitempty"`
	// TTL is a lease's time to live, in seconds.
	TTL int64 `json:"ttl,omitempty"`
	// Watched has the messages that a watch received.
	Watched *Watched `json:"watched,omitempty"`
	// Lease is the ID that the store chose for a grant.
	Lease int64 `json:"lease,omitempty"`
	// Granted and Keys are the original TTL and the attached keys, in the answer to TimeToLive.
	Granted int64    `json:"granted,omitempty"`
	Keys    []string `json:"keys,omitempty"`

	whole KVs // set by the model: the keys that were read, with values and without the limit
}

// Watched has everything that a watch received until it ended.
type Watched struct {
	// Created is the revision of the store when the watch began.
	Created int64   `json:"created"`
	Batches []Batch `json:"batches,omitempty"`
	// Compacted is the compaction revision, if a compaction ended the watch.
	Compacted int64 `json:"compacted,omitempty"`
	// End says why the watch ended. It is empty if the client ended it.
	End string `json:"end,omitempty"`
	// Canceled says that the store confirmed the client's cancellation, and Late counts the events that came after that.
	Canceled bool `json:"canceled,omitempty"`
	Late     int  `json:"late,omitempty"`
}

// Batch is one message to a watch. One without events says that all events up to its revision have been sent.
type Batch struct {
	Revision int64 `json:"revision"`
	// After is the time from the watch request to this message.
	After  time.Duration `json:"after_ns,omitempty"`
	Events Events        `json:"events,omitempty"`
	// Fragment reports that more events of the same revision follow in a later message.
	Fragment bool `json:"fragment,omitempty"`
}

// Serializable reports whether a member answers an operation from its own, possibly stale, state. That is also true of
// a transaction that has only serializable reads, or no operations.
func (o Op) Serializable() bool {
	switch {
	case o.Range != nil:
		return o.Range.Serializable
	case o.Txn != nil:
		return o.Txn.all(func(inner Op) bool { return inner.Range != nil && inner.Range.Serializable })
	}
	return false
}

// Changes reports whether an operation with this result changed the store. It reports false for a revoke, whose result
// does not show whether the lease had keys.
func (o Op) Changes(r Result) bool {
	switch {
	case o.Put != nil:
		return true
	case o.Delete != nil:
		return r.Count > 0
	case o.Txn != nil:
		ops := o.Txn.Else
		if r.Succeeded {
			ops = o.Txn.Then
		}
		for i, op := range ops {
			if i < len(r.All) && op.Changes(r.All[i]) {
				return true
			}
		}
	}
	return false
}

// ReadOnly reports whether an operation can change nothing.
func (o Op) ReadOnly() bool {
	if o.Txn != nil {
		return o.Txn.all(Op.ReadOnly)
	}
	return o.Range != nil || o.Watch != nil || o.TimeToLive != nil
}

// String describes an operation in a few words.
func (o Op) String() string {
	switch {
	case o.Put != nil:
		text := "put " + o.Put.Key
		if !o.Put.KeepValue {
			text += " = " + o.Put.Value
		}
		if o.Put.Lease != 0 {
			text += fmt.Sprintf(" (lease %d)", o.Put.Lease)
		}
		return text
	case o.Delete != nil:
		return "delete " + o.Delete.String()
	case o.Range != nil:
		text := "read " + o.Range.String()
		if o.Range.Revision != 0 {
			text += fmt.Sprintf(" at revision %d", o.Range.Revision)
		}
		return text
	case o.Txn != nil && len(o.Txn.Then) == 0 && len(o.Txn.Else) > 0:
		return "transaction (else " + listed(o.Txn.Else) + ")"
	case o.Txn != nil:
		return "transaction (" + listed(o.Txn.Then) + ")"
	case o.Grant != nil:
		return fmt.Sprintf("grant lease %d", o.Grant.ID)
	case o.KeepAlive != nil:
		return fmt.Sprintf("keep lease %d alive", o.KeepAlive.ID)
	case o.Revoke != nil:
		return fmt.Sprintf("revoke lease %d", o.Revoke.ID)
	case o.TimeToLive != nil:
		return fmt.Sprintf("read the time to live of lease %d", o.TimeToLive.ID)
	case o.Compact > 0:
		return fmt.Sprintf("compact to revision %d", o.Compact)
	case o.Watch != nil:
		return "watch " + o.Watch.String()
	}
	return "nothing"
}

// listed describes the first few operations of a branch.
func listed(ops []Op) string {
	const most = 8
	var words []string
	for _, op := range ops[:min(len(ops), most)] {
		words = append(words, op.String())
	}
	if len(ops) > most {
		words = append(words, fmt.Sprintf("%d more", len(ops)-most))
	}
	return strings.Join(words, "; ")
}

// compareBy compares two keys by a field.
func compareBy(f Field, a, b KV) int {
	switch f {
	case ByValue:
		return strings.Compare(a.Value, b.Value)
	case ByVersion:
		return cmp.Compare(a.Version, b.Version)
	case ByCreate:
		return cmp.Compare(a.Create, b.Create)
	case ByMod:
		return cmp.Compare(a.Mod, b.Mod)
	case ByLease:
		return cmp.Compare(a.Lease, b.Lease)
	}
	return strings.Compare(a.Key, b.Key)
}

// Bound applies bound to each key and value in a result, to limit their size: a target may answer anything.
func Bound(r *Result, bound func(string) string) {
	all := func(kvs []KV) {
		for i := range kvs {
			kvs[i].Key, kvs[i].Value = bound(kvs[i].Key), bound(kvs[i].Value)
		}
	}
	all(r.KVs)
	for i, key := range r.Keys {
		r.Keys[i] = bound(key)
	}
	for i := range r.All {
		Bound(&r.All[i], bound)
	}
	if r.Watched == nil {
		return
	}
	for _, b := range r.Watched.Batches {
		for i := range b.Events {
			e := &b.Events[i]
			e.Key, e.Value = bound(e.Key), bound(e.Value)
			if e.Prev != nil {
				e.Prev.Key, e.Prev.Value = bound(e.Prev.Key), bound(e.Prev.Value)
			}
		}
	}
}
