package robustness

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// operation is a record of operations.json.
type operation struct {
	ClientID     int
	Call, Return time.Duration
	Input        request
	Output       response
	Metadata     json.RawMessage // a copy of Output
}

type request struct {
	Type  string
	Range *query
	Txn   *struct {
		Conditions []struct {
			Key                               string
			ExpectedRevision, ExpectedVersion int64
		}
		OperationsOnSuccess, OperationsOnFailure []step
	}
	LeaseGrant, LeaseRevoke *struct{ LeaseID int64 }
	Compact                 *struct{ Revision int64 }
	Defragment              *struct{}
}

type query struct {
	Start, End      string
	Limit, Revision int64
	KeysOnly        bool
}

// step is an operation of a transaction. Single puts and deletes are recorded as transactions too.
type step struct {
	Type  string
	Range query
	Put   struct {
		Key     string
		Value   value
		LeaseID int64
	}
	Delete struct{ Key string }
}

// The types of steps and events.
const (
	typeRange  = "range-operation"
	typePut    = "put-operation"
	typeDelete = "delete-operation"
)

type response struct {
	Range *answer
	Txn   *struct {
		Failure bool
		Results []answer
	}
	LeaseGrant, LeaseRevoke, Compact, Defragment json.RawMessage // they have no content
	Revision                                     int64           // -1 if it says nothing about the order
	// Error leaves the outcome unknown, and ClientError is a refusal.
	Error, ClientError string
	// etcd's validation sets these on a request whose answer was lost.
	PartialResponse, Persisted bool
	PersistedRevision          int64
	Member                     json.RawMessage `json:"member-id"`
}

type answer struct {
	KVs            []keyValue
	Count, Deleted int64
}

type keyValue struct {
	Key                  string
	Value                value
	ModRevision, Version int64 // older reports have no versions
}

// value is a short value, or the hash of a long one.
type value struct {
	Value string
	Hash  uint32
}

// hashedFrom is the length from which the recorder hashes a value, except in the request of a transaction.
const hashedFrom = 20

func (v value) String() string {
	if len(v.Value) >= hashedFrom {
		h := fnv.New32a()
		h.Write([]byte(v.Value))
		v.Hash = h.Sum32()
	}
	if v.Hash != 0 {
		return fmt.Sprintf("value with hash %08x", v.Hash) // too long to equal a short value
	}
	return v.Value
}

// leaseTTL is the TTL of the tests' leases in seconds, which a report does not record. They outlast the test.
const leaseTTL = 7200

func (o operation) call() (c call, err error) {
	c = call{begin: o.Call, end: o.Return, kind: history.OK}
	c.f, c.op, err = o.Input.op()
	switch out := o.Output; {
	case err != nil:
		return c, err
	case out.Error != "" || out.PartialResponse || out.Persisted:
		c.kind, c.err, c.end = history.Info, cmp.Or(out.Error, "no answer"), o.Call // Return may be a placeholder
	case o.Return < o.Call:
		return c, errors.New("the operation returns before it is called")
	case strings.Contains(out.ClientError, "has been compacted"):
		c.kind, c.err = history.Fail, history.Compacted
	case strings.Contains(out.ClientError, "future revision"):
		c.kind, c.err = history.Fail, history.FutureRevision
	case out.ClientError != "":
		c.kind, c.err = history.Info, out.ClientError
	default:
		c.revision = max(0, out.Revision)
		c.result, err = out.result(c.op)
	}
	return c, err
}

func (r request) op() (f string, op mvcc.Op, err error) {
	switch {
	case r.Type == "range" && r.Range != nil:
		return "range", r.Range.op(), nil
	case r.Type == "leaseGrant" && r.LeaseGrant != nil:
		return "grant", mvcc.Op{Grant: &mvcc.Lease{ID: r.LeaseGrant.LeaseID, TTL: leaseTTL}}, nil
	case r.Type == "leaseRevoke" && r.LeaseRevoke != nil:
		return "revoke", mvcc.Op{Revoke: &mvcc.Lease{ID: r.LeaseRevoke.LeaseID}}, nil
	case r.Type == "compact" && r.Compact != nil:
		return "compact", mvcc.Op{Compact: r.Compact.Revision}, nil
	case r.Type != "txn" || r.Txn == nil:
		return "", op, fmt.Errorf("the request of type %.40q is unknown or empty", r.Type)
	}
	txn := &mvcc.Txn{}
	for _, c := range r.Txn.Conditions {
		compare := mvcc.Compare{Key: c.Key, Field: mvcc.ByMod, Is: "=", Number: c.ExpectedRevision}
		if c.ExpectedVersion > 0 {
			compare.Field, compare.Number = mvcc.ByVersion, c.ExpectedVersion
		}
		txn.If = append(txn.If, compare)
	}
	txn.Then, err = opsOf(r.Txn.OperationsOnSuccess)
	if err == nil {
		txn.Else, err = opsOf(r.Txn.OperationsOnFailure)
	}
	return "txn", mvcc.Op{Txn: txn}, err
}

func (q query) op() mvcc.Op {
	span := mvcc.Span{Key: q.Start, End: q.End}
	if q.End != "" {
		span.Key = cmp.Or(span.Key, lowestKey)
	}
	return mvcc.Op{Range: &mvcc.Range{Span: span, Limit: q.Limit, Revision: q.Revision, KeysOnly: q.KeysOnly}}
}

// lowestKey is the key that etcd's client sends for the empty prefix.
const lowestKey = "\x00"

func opsOf(steps []step) (ops []mvcc.Op, err error) {
	for _, s := range steps {
		switch s.Type {
		case typeRange:
			ops = append(ops, s.Range.op())
		case typePut:
			ops = append(ops, mvcc.Op{Put: &mvcc.Put{Key: s.Put.Key, Value: s.Put.Value.String(), Lease: s.Put.LeaseID}})
		case typeDelete:
			ops = append(ops, mvcc.Op{Delete: &mvcc.Delete{Key: s.Delete.Key}})
		default:
			return nil, fmt.Errorf("a transaction has an operation of the unknown type %.40q", s.Type)
		}
	}
	return ops, nil
}

func (r response) result(op mvcc.Op) (result mvcc.Result, err error) {
	switch {
	case op.Grant != nil:
		result.TTL = leaseTTL
	case op.Range == nil && op.Txn == nil:
	case r.Revision <= 0 || op.Range != nil && r.Range == nil || op.Txn != nil && r.Txn == nil:
		err = errors.New("the operation has neither an error nor an answer with a revision")
	case op.Range != nil:
		result = r.Range.result()
	default:
		result.Succeeded = !r.Txn.Failure
		for _, a := range r.Txn.Results {
			result.All = append(result.All, a.result())
		}
	}
	return result, err
}

func (a answer) result() mvcc.Result {
	r := mvcc.Result{Count: a.Count + a.Deleted, More: a.Count > int64(len(a.KVs))}
	for _, kv := range a.KVs {
		r.KVs = append(r.KVs, kv.model())
	}
	return r
}

func (kv keyValue) model() mvcc.KV {
	return mvcc.KV{
		Key: kv.Key, Value: kv.Value.String(), Mod: kv.ModRevision, Version: cmp.Or(kv.Version, mvcc.Unrecorded),
		Create: mvcc.Unrecorded, Lease: mvcc.Unrecorded,
	}
}
