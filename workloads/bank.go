package workloads

import (
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

// Banker is the client interface of the workload bank, for a target that declares [capability.Bank]. Each method is one
// transaction. A run uses many banks, one after the other. Banks and their accounts are numbered from 0.
type Banker interface {
	// OpenAccounts creates a bank's accounts, each with the same balance. Several clients call it for the same bank,
	// also while transfers run, so it must leave existing accounts as they are.
	OpenAccounts(ctx context.Context, bank, accounts int, balance int64) (history.Stamp, error)
	// Transfer reads two different accounts and writes their new balances. If one is missing, or from has less than the
	// amount, it changes nothing and returns a [target.Refusal] with [history.Mismatch].
	Transfer(ctx context.Context, bank, from, to int, amount int64) (history.Stamp, error)
	// Balances returns the balances of all accounts that exist in a bank.
	Balances(ctx context.Context, bank int) (map[int]int64, history.Stamp, error)
}

// bank is Jepsen's workload of the same name: clients move amounts between accounts, and read all balances. The total
// must never change. Only a [Banker] refuses overdrafts, because transactions on lists have no conditions.
type bank struct{ amounts }

var _ interface {
	workload.Finalizer
	workload.MinRateReporter
	workload.OperationLister
	workload.Relaxable
	workload.Settler
	workload.TargetFitter
	target.CheckerSelector
	workload.FinalWriter
} = (*bank)(nil)

const (
	transfer = "transfer"

	bankAccounts, openingBalance = 8, 25
)

// errNoFunds is not a mismatch, which would count as evidence that the cluster accepts writes.
var errNoFunds = target.Refusal{Reason: "insufficient funds"}

func bankEntry() workload.Entry {
	return workload.Entry{
		About: "transactions that move amounts between accounts, and reads of all balances",
		New: func(*flag.FlagSet) func(uint64) (workload.Workload, error) {
			return func(uint64) (workload.Workload, error) { return NewBank(), nil }
		},
	}
}

// NewBank returns the workload bank.
func NewBank() workload.Workload { return newBank(nil, 0) }

func newBank(can []capability.Name, convergence time.Duration) *bank {
	return &bank{amounts{prefix: "bank-", can: can, convergence: convergence}}
}

// ForTarget implements [workload.TargetFitter].
func (w *bank) ForTarget(can []capability.Name) workload.Workload { return newBank(can, w.convergence) }

// ForPromise implements [workload.Relaxable]. A bank needs at least snapshot isolation.
func (w *bank) ForPromise(promise string, convergence time.Duration) workload.Workload {
	if promise == target.Sequential || promise == target.Eventual || allowsLostUpdates(promise) {
		return nil
	}
	return newBank(w.can, convergence)
}

func (*bank) Needs() []capability.Name { return []capability.Name{capability.Bank} }

// Operations implements [workload.OperationLister].
func (*bank) Operations() []workload.Operation {
	return []workload.Operation{{F: transfer}, {F: read, ReadOnly: true}}
}

// Checkers implements [target.CheckerSelector].
func (*bank) Checkers() []string { return []string{"bank"} }

func (w *bank) Next(r *rand.Rand, t workload.Turn) workload.Call {
	if r.IntN(2) == 0 {
		return w.read(w.key(t.Calls))
	}
	from := r.IntN(bankAccounts)
	to := (from + 1 + r.IntN(bankAccounts-1)) % bankAccounts
	move := history.Transfer{From: from, To: to, Amount: 1 + r.Int64N(maxAmount)}
	return workload.Call{F: transfer, Key: w.key(t.Calls), Value: mustJSON(move)}
}

// Final implements [workload.Finalizer].
func (w *bank) Final(calls int) (reads []workload.Call) {
	for _, key := range w.finalKeys(calls) {
		reads = append(reads, w.read(key))
	}
	return reads
}

// WriteAfter returns a transfer in the bank of a final read.
func (*bank) WriteAfter(read workload.Call) workload.Call {
	return workload.Call{F: transfer, Key: read.Key, Value: mustJSON(history.Transfer{From: 0, To: 1, Amount: 1})}
}

func (w *bank) read(key string) workload.Call {
	terms := history.Bank{Accounts: bankAccounts, Balance: openingBalance, Overdraft: !w.has(capability.Bank)}
	return workload.Call{F: read, Key: key, Value: mustJSON(terms), ReadOnly: true}
}

func (w *bank) Invoke(ctx context.Context, c target.Client, call workload.Call) (answer workload.Answer, err error) {
	store := w.storeOf(c)
	if store == nil {
		return answer, unsent(fmt.Errorf("a %T has no transactions", c))
	}
	b, err := w.open(call.Key, func(b storedObject) (string, error) { return b.name, store.create(ctx, b) })
	if err != nil {
		return answer, err
	}
	if call.F == read {
		return store.balances(ctx, b)
	}
	var move history.Transfer
	if err := json.Unmarshal(call.Value, &move); err != nil {
		return answer, unsent(err)
	}
	answer.Stamp, err = store.transfer(ctx, b, move)
	return answer, err
}

// storeOf returns nil if a client cannot store a bank.
func (w *bank) storeOf(c target.Client) bankStore {
	if banker, ok := c.(Banker); ok && w.has(capability.Bank) {
		return nativeBank{banker}
	}
	switch c := c.(type) {
	case TransactingClient:
		return listBank{c, &w.tags}
	case Transactor:
		return keyBank{c}
	}
	return nil
}

// bankStore is a way to store banks.
type bankStore interface {
	create(ctx context.Context, b storedObject) error
	transfer(ctx context.Context, b storedObject, move history.Transfer) (history.Stamp, error)
	balances(ctx context.Context, b storedObject) (workload.Answer, error)
}

// nativeBank leaves the accounts to the system.
type nativeBank struct{ Banker }

func (s nativeBank) create(ctx context.Context, b storedObject) error {
	_, err := s.OpenAccounts(ctx, b.number, bankAccounts, openingBalance)
	return err
}

func (s nativeBank) transfer(ctx context.Context, b storedObject, move history.Transfer) (history.Stamp, error) {
	at, err := s.Transfer(ctx, b.number, move.From, move.To, move.Amount)
	if refusedWith(err, history.Mismatch) {
		err = errNoFunds
	}
	return at, err
}

func (s nativeBank) balances(ctx context.Context, b storedObject) (workload.Answer, error) {
	balances, at, err := s.Balances(ctx, b.number)
	return workload.Answer{Value: mustJSON(balances), Stamp: at}, err
}

// keyBank stores each balance under a key.
type keyBank struct{ Transactor }

func accountKeys(b storedObject) (keys []string) {
	for account := range bankAccounts {
		keys = append(keys, b.name+"."+strconv.Itoa(account))
	}
	return keys
}

func (s keyBank) create(ctx context.Context, b storedObject) error {
	keys := accountKeys(b)
	_, err := update(ctx, s, keys, func(held []mvcc.KV) (map[string]string, error) {
		values := map[string]string{}
		if !slices.ContainsFunc(held, func(kv mvcc.KV) bool { return kv.Mod != 0 }) {
			for _, key := range keys {
				values[key] = strconv.Itoa(openingBalance)
			}
		}
		return values, nil
	})
	return err
}

func (s keyBank) transfer(ctx context.Context, b storedObject, move history.Transfer) (history.Stamp, error) {
	keys := accountKeys(b)
	from, to := keys[move.From], keys[move.To]
	return update(ctx, s, []string{from, to}, func(held []mvcc.KV) (map[string]string, error) {
		debited, debitErr := plus(held[0].Value, -move.Amount)
		credited, creditErr := plus(held[1].Value, move.Amount)
		return map[string]string{from: debited, to: credited}, cmp.Or(debitErr, creditErr)
	})
}

func (s keyBank) balances(ctx context.Context, b storedObject) (workload.Answer, error) {
	held, at, err := s.ReadAll(ctx, accountKeys(b))
	balances := map[int]json.RawMessage{}
	for account, kv := range held {
		if kv.Mod != 0 {
			balances[account], _ = recorded(&kv.Value) // a string can always be encoded
		}
	}
	return workload.Answer{Value: mustJSON(balances), Stamp: at}, err
}

// listBank stores each account as the list of its debits and credits.
type listBank struct {
	TransactingClient
	*tagger
}

func firstList(b storedObject) int { return bankLists + b.number*bankAccounts }

func (listBank) create(context.Context, storedObject) error { return nil }

func (s listBank) transfer(ctx context.Context, b storedObject, move history.Transfer) (history.Stamp, error) {
	answer, err := execute(ctx, s, callTxn([]micro{
		{f: appendOp, key: firstList(b) + move.From, value: s.tag(-move.Amount)},
		{f: appendOp, key: firstList(b) + move.To, value: s.tag(move.Amount)},
	}))
	return answer.Stamp, err
}

func (s listBank) balances(ctx context.Context, b storedObject) (workload.Answer, error) {
	sums, at, err := sumLists(ctx, s, firstList(b), bankAccounts, openingBalance)
	return workload.Answer{Value: mustJSON(maps.Collect(slices.All(sums))), Stamp: at}, err
}
