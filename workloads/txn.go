package workloads

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

// Transactor is the client interface of the workloads append, wr and set. They build optimistic transactions from it:
// an atomic read of several keys, and then an atomic write that succeeds only if those keys are unchanged. A client may
// implement [TransactingClient] instead.
type Transactor interface {
	// ReadAll reads keys atomically, and returns them in the same order. A missing key has revision 0.
	ReadAll(ctx context.Context, keys []string) ([]mvcc.KV, history.Stamp, error)
	// WriteAll sets keys if all keys in read still have the same revisions. A [target.Refusal] with [history.Conflict]
	// proves that one had changed, and that nothing was set.
	WriteAll(ctx context.Context, read []mvcc.KV, values map[string]string) (history.Stamp, error)
}

// TransactingClient is a client of a system that executes a whole transaction in one call.
type TransactingClient interface {
	// Transact executes a transaction in Jepsen's notation, and returns it with the results of its reads:
	// [["r",4,null]] becomes [["r",4,[1,2]]].
	Transact(ctx context.Context, txn string) (string, history.Stamp, error)
}

// RegisterTransactingClient is a [TransactingClient] that must be told which transactions are on registers, because a
// read does not show the type of its key. Transact then gets only those on lists.
type RegisterTransactingClient interface {
	TransactRegisters(ctx context.Context, txn string) (string, history.Stamp, error)
}

// onRegisters sends all transactions to TransactRegisters.
type onRegisters struct{ RegisterTransactingClient }

func (c onRegisters) Transact(ctx context.Context, txn string) (string, history.Stamp, error) {
	return c.TransactRegisters(ctx, txn)
}

// transactions is the common part of Elle's workloads, whose calls read and write several keys at once.
type transactions struct {
	object
	keys   int // in use at a time
	writes int // about how many writes a key gets before a new key replaces it
	first  int // the lowest key
}

// secondRange is the first key of a run's second workload of transactions. It is below those of set, counter and bank.
const secondRange = 1 << 27

// UseSecondRange keeps the keys apart from those of another such workload. A system that executes whole transactions
// may have one key space for lists and registers.
func (w *transactions) UseSecondRange() { w.first = secondRange }

// object is the data type of the keys: lists or registers.
type object interface {
	// write returns Jepsen's name for the write operation.
	write() string
	// store returns the name of a key in the store.
	store(key int) string
	// after returns the stored text after a write. A missing key is the empty string.
	after(held string, value int) string
	// found converts stored text to Jepsen's notation.
	found(held string) json.RawMessage
	// add appends an operation to a transaction, with any operations that must precede it.
	add(ops []micro, m micro) []micro
}

// transaction is Jepsen's name for the operation of these workloads.
const transaction = "txn"

// Operations implements [workload.OperationLister].
func (*transactions) Operations() []workload.Operation { return []workload.Operation{{F: transaction}} }

// Checkers implements [target.CheckerSelector].
func (*transactions) Checkers() []string { return []string{"cycles"} }

// Isolates implements [workload.Transactional].
func (*transactions) Isolates() bool { return true }

// LeastRate implements [workload.MinRateReporter]. It is low because transactions conflict.
func (*transactions) LeastRate() float64 { return 10 }

// micro is one operation of a transaction, as Jepsen writes it: ["append",3,7], ["w",3,7], ["r",4,[1,2]].
type micro struct {
	f     string
	key   int
	value json.RawMessage // the value written or read; null for a pending read
}

// readOp is Jepsen's name for a read.
const readOp = "r"

func (m micro) MarshalJSON() ([]byte, error) { return json.Marshal([]any{m.f, m.key, m.value}) }

func (m *micro) UnmarshalJSON(text []byte) error {
	var parts []json.RawMessage
	err := json.Unmarshal(text, &parts)
	if err == nil && len(parts) != 3 {
		err = errors.New("an operation must have three elements: name, key and value")
	}
	if err != nil {
		return err
	}
	m.value = parts[2]
	return errors.Join(json.Unmarshal(parts[0], &m.f), json.Unmarshal(parts[1], &m.key))
}

// maxMicroOps limits the operations of a transaction, not counting reads that add puts before writes.
const maxMicroOps = 4

// generation returns how often the keys have been replaced after a number of calls, assuming one write per call.
func (w *transactions) generation(calls int) int { return calls / (w.keys * w.writes) }

func (w *transactions) Next(r *rand.Rand, t workload.Turn) workload.Call {
	var ops []micro
	reads := r.IntN(3) == 0
	for i := range 1 + r.IntN(maxMicroOps) {
		m := micro{f: readOp, key: w.first + w.generation(t.Calls)*w.keys + r.IntN(w.keys)}
		if !reads && r.IntN(2) == 0 {
			m.f, m.value = w.write(), number(uint64((t.Seq*maxMicroOps+i)*maxWorkers+t.Worker+1))
		}
		ops = w.add(ops, m)
	}
	return callTxn(ops)
}

func callTxn(ops []micro) workload.Call {
	return workload.Call{F: transaction, Value: mustJSON(ops),
		ReadOnly: !slices.ContainsFunc(ops, func(m micro) bool { return m.f != readOp })}
}

// lastGenerations limits the generations of keys that the final reads cover.
const lastGenerations = 200

// Final implements [workload.Finalizer].
func (w *transactions) Final(calls int) (all []workload.Call) {
	for _, g := range finalSample(w.generation(calls), lastGenerations) {
		var ops []micro
		for i := range w.keys {
			ops = append(ops, micro{f: readOp, key: w.first + g*w.keys + i})
		}
		all = append(all, callTxn(ops))
	}
	return all
}

// WriteAfter returns a transaction that writes to the keys of a final read.
func (w *transactions) WriteAfter(read workload.Call) workload.Call {
	var reads, writes []micro
	_ = json.Unmarshal(read.Value, &reads) // Final has encoded them
	for _, m := range reads {
		writes = w.add(writes, micro{f: w.write(), key: m.key, value: number(finalValue)})
	}
	return callTxn(writes)
}

// attempts is the number of tries for a transaction that conflicts.
const attempts = 4

func (w *transactions) Invoke(
	ctx context.Context, c target.Client, call workload.Call,
) (answer workload.Answer, err error) {
	if system, ok := c.(RegisterTransactingClient); ok && w.object == (registerObject{}) {
		return execute(ctx, onRegisters{system}, call)
	}
	if system, ok := c.(TransactingClient); ok {
		return execute(ctx, system, call)
	}
	store, ok := c.(Transactor)
	if !ok {
		return answer, fmt.Errorf("a %T has no transactions: %w", c, target.ErrNotApplied) // nothing was sent
	}
	var ops []micro
	if err := json.Unmarshal(call.Value, &ops); err != nil {
		return answer, fmt.Errorf("%w: %w", err, target.ErrNotApplied) // nothing was sent
	}
	for range attempts {
		answer, err = w.try(ctx, store, ops)
		if refusal := (target.Refusal{}); !errors.As(err, &refusal) {
			break
		}
	}
	return answer, err
}

// execute sends a whole transaction to the system. The response must have the same operations. The results of reads are
// recorded unchecked, for the checker to judge.
func execute(ctx context.Context, system TransactingClient, call workload.Call) (answer workload.Answer, err error) {
	text, at, err := system.Transact(ctx, string(call.Value))
	answer.Stamp = at
	if call.ReadOnly && refusedWith(err, history.Conflict) {
		// A refusal would count as an answer, and a final read would not be repeated.
		return answer, fmt.Errorf("%s: %w", history.Conflict, target.ErrNotApplied)
	}
	if err != nil {
		return answer, err
	}
	var asked, done []micro
	if err := errors.Join(json.Unmarshal(call.Value, &asked), json.Unmarshal([]byte(text), &done)); err != nil {
		return answer, fmt.Errorf("the answer to a transaction: %w", err) // it may have taken effect
	}
	if !slices.EqualFunc(asked, done, func(a, b micro) bool {
		return a.f == b.f && a.key == b.key && (a.f == readOp || string(a.value) == string(b.value))
	}) {
		return answer, fmt.Errorf("the answer belongs to another transaction: %s", bounded(text))
	}
	answer.Value, err = json.Marshal(done)
	return answer, err
}

// try makes one attempt at an optimistic transaction: it reads all keys, applies the operations locally, and writes the
// changes if no key has changed meanwhile.
func (w *transactions) try(ctx context.Context, store Transactor, ops []micro) (answer workload.Answer, err error) {
	var keys []string
	for _, m := range ops {
		if name := w.store(m.key); !slices.Contains(keys, name) {
			keys = append(keys, name)
		}
	}
	read, at, err := store.ReadAll(ctx, keys)
	if err != nil {
		return answer, fmt.Errorf("%w: %w", err, target.ErrNotApplied) // only a read was sent
	}
	held := map[string]string{}
	for _, kv := range read {
		held[kv.Key] = kv.Value
	}
	set := map[string]string{}
	done := slices.Clone(ops)
	for i, m := range done {
		name := w.store(m.key)
		if m.f == readOp {
			done[i].value = w.found(held[name])
			continue
		}
		var value int
		if err := json.Unmarshal(m.value, &value); err != nil {
			return answer, fmt.Errorf("%w: %w", err, target.ErrNotApplied) // only a read was sent
		}
		held[name] = w.after(held[name], value)
		set[name] = held[name]
	}
	answer.Stamp = at
	if len(set) > 0 {
		if answer.Stamp, err = store.WriteAll(ctx, read, set); err != nil {
			return workload.Answer{Stamp: answer.Stamp}, err
		}
	}
	answer.Value, err = json.Marshal(done)
	return answer, err
}
