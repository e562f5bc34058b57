package workloads

import (
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

// Counter is the client interface of the workload counter, for a target that declares [capability.Counter]. A run uses
// many counters, one after the other. They are numbered from 0, and one that does not exist has the value 0.
type Counter interface {
	// Increment atomically adds a positive amount to a counter, which it creates if needed.
	Increment(ctx context.Context, counter int, amount int64) (history.Stamp, error)
	// Count returns the value of a counter.
	Count(ctx context.Context, counter int) (int64, history.Stamp, error)
}

// counter is Jepsen's workload of the same name: clients add to a counter and read it. A read must include every
// acknowledged add, and none twice.
type counter struct {
	amounts
	registers atomic.Int64 // see [casCounter]
}

var _ interface {
	workload.Finalizer
	workload.MinRateReporter
	workload.OperationLister
	workload.Relaxable
	workload.Settler
	workload.TargetFitter
	target.CheckerSelector
	workload.FinalWriter
} = (*counter)(nil)

func counterEntry() workload.Entry {
	return workload.Entry{
		About: "clients add to a counter and read it",
		New: func(*flag.FlagSet) func(uint64) (workload.Workload, error) {
			return func(uint64) (workload.Workload, error) { return NewCounter(), nil }
		},
	}
}

// NewCounter returns the workload counter.
func NewCounter() workload.Workload { return newCounter(nil, 0) }

func newCounter(can []capability.Name, convergence time.Duration) *counter {
	return &counter{prefix: "counter-", can: can, convergence: convergence}
}

// ForTarget implements [workload.TargetFitter].
func (w *counter) ForTarget(can []capability.Name) workload.Workload {
	return newCounter(can, w.convergence)
}

// ForPromise implements [workload.Relaxable].
func (w *counter) ForPromise(promise string, convergence time.Duration) workload.Workload {
	if allowsLostUpdates(promise) {
		return nil
	}
	return newCounter(w.can, convergence)
}

func (*counter) Needs() []capability.Name { return []capability.Name{capability.Counter} }

// Operations implements [workload.OperationLister].
func (*counter) Operations() []workload.Operation {
	return []workload.Operation{{F: add}, {F: read, ReadOnly: true}}
}

// Checkers implements [target.CheckerSelector].
func (*counter) Checkers() []string { return []string{"counter"} }

func (w *counter) Next(r *rand.Rand, t workload.Turn) workload.Call {
	if r.IntN(2) == 0 {
		return workload.Call{F: read, Key: w.key(t.Calls), ReadOnly: true}
	}
	return workload.Call{F: add, Key: w.key(t.Calls), Value: number(1 + r.Uint64N(maxAmount))}
}

// Final implements [workload.Finalizer].
func (w *counter) Final(calls int) []workload.Call { return readsOf(w.finalKeys(calls)) }

// WriteAfter returns an add to the counter of a final read.
func (*counter) WriteAfter(read workload.Call) workload.Call {
	return workload.Call{F: add, Key: read.Key, Value: number(1)}
}

func (w *counter) Invoke(ctx context.Context, c target.Client, call workload.Call) (answer workload.Answer, err error) {
	store := w.storeOf(c)
	if store == nil {
		return answer, unsent(fmt.Errorf("a %T has no counters", c))
	}
	stored, err := w.open(call.Key, func(o storedObject) (string, error) {
		if s, ok := store.(casCounter); ok {
			return s.create(ctx, fmt.Sprintf("%s.%d", o.name, w.registers.Add(1)))
		}
		return o.name, nil
	})
	if err != nil {
		return answer, err
	}
	if call.F == read {
		return store.count(ctx, stored)
	}
	var amount int64
	if err := json.Unmarshal(call.Value, &amount); err != nil {
		return answer, unsent(err)
	}
	answer.Stamp, err = store.add(ctx, stored, amount)
	return answer, err
}

// storeOf returns nil if a client cannot store a counter.
func (w *counter) storeOf(c target.Client) counterStore {
	if native, ok := c.(Counter); ok && w.has(capability.Counter) {
		return nativeCounter{native}
	}
	if kv, ok := c.(KV); ok && !w.has(capability.Txn) {
		return casCounter{kv, &w.tags}
	}
	switch c := c.(type) {
	case TransactingClient:
		return listCounter{c, &w.tags}
	case Transactor:
		return keyCounter{c}
	}
	return nil
}

// counterStore is a way to store counters.
type counterStore interface {
	add(ctx context.Context, c storedObject, amount int64) (history.Stamp, error)
	count(ctx context.Context, c storedObject) (workload.Answer, error)
}

// nativeCounter leaves the counting to the system.
type nativeCounter struct{ Counter }

func (s nativeCounter) add(ctx context.Context, c storedObject, amount int64) (history.Stamp, error) {
	return s.Increment(ctx, c.number, amount)
}

func (s nativeCounter) count(ctx context.Context, c storedObject) (workload.Answer, error) {
	n, at, err := s.Count(ctx, c.number)
	return workload.Answer{Value: mustJSON(n), Stamp: at}, err
}

// listCounter stores a counter as the list of its adds.
type listCounter struct {
	TransactingClient
	*tagger
}

func (s listCounter) add(ctx context.Context, c storedObject, amount int64) (history.Stamp, error) {
	answer, err := execute(ctx, s, callTxn([]micro{{f: appendOp, key: counterLists + c.number, value: s.tag(amount)}}))
	return answer.Stamp, err
}

func (s listCounter) count(ctx context.Context, c storedObject) (workload.Answer, error) {
	sums, at, err := sumLists(ctx, s, counterLists+c.number, 1, 0)
	if err != nil {
		return workload.Answer{Stamp: at}, err
	}
	return workload.Answer{Value: sums[0], Stamp: at}, nil
}

// keyCounter stores a counter under a key, and changes it in transactions.
type keyCounter struct{ Transactor }

func (s keyCounter) add(ctx context.Context, c storedObject, amount int64) (history.Stamp, error) {
	return update(ctx, s, []string{c.name}, func(held []mvcc.KV) (map[string]string, error) {
		sum, err := plus(cmp.Or(held[0].Value, "0"), amount)
		return map[string]string{c.name: sum}, err
	})
}

func (s keyCounter) count(ctx context.Context, c storedObject) (workload.Answer, error) {
	held, at, err := s.ReadAll(ctx, []string{c.name})
	if err != nil {
		return workload.Answer{Stamp: at}, err
	}
	return workload.Answer{Value: scalar(cmp.Or(held[0].Value, "0")), Stamp: at}, nil
}

// casCounter stores a counter in a register. Only a write can create that, and a late one would reset the counter. Each
// attempt to create it therefore writes a register of its own.
type casCounter struct {
	KV
	*tagger
}

func (s casCounter) create(ctx context.Context, register string) (string, error) {
	_, err := s.Write(ctx, register, string(s.tag(0)))
	return register, err
}

func (s casCounter) add(ctx context.Context, c storedObject, amount int64) (history.Stamp, error) {
	for range attempts {
		old, at, err := s.load(ctx, c)
		if err != nil {
			return at, unsent(err)
		}
		n, err := storedInteger(old)
		if err != nil {
			return at, unsent(err)
		}
		sum := string(s.tag(untag(n) + amount))
		if at, err := s.CompareAndSet(ctx, c.name, old, sum); !refusedWith(err, history.Mismatch) {
			return at, err
		}
	}
	return history.Stamp{}, target.Refusal{Reason: history.Conflict}
}

func (s casCounter) count(ctx context.Context, c storedObject) (workload.Answer, error) {
	stored, at, err := s.load(ctx, c)
	if n, garbled := storedInteger(stored); garbled == nil {
		return workload.Answer{Value: mustJSON(untag(n)), Stamp: at}, err
	}
	return workload.Answer{Value: mustJSON(bounded(stored)), Stamp: at}, err
}

func (s casCounter) load(ctx context.Context, c storedObject) (string, history.Stamp, error) {
	value, at, err := s.Read(ctx, c.name)
	return *cmp.Or(value, new("0")), at, err
}
