package workloads

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

// SetClient is the client interface of the workload set, for a target that declares [capability.Set].
type SetClient interface {
	// Add adds an element to a set, which it creates if needed.
	Add(ctx context.Context, set, element string) (history.Stamp, error)
	// Elements returns the elements of a set in any order. A set that does not exist is empty.
	Elements(ctx context.Context, set string) ([]string, history.Stamp, error)
}

// sets is Jepsen's workload set: clients add unique elements and read the whole set. An added element must appear in
// every later read.
type sets struct {
	size        int
	native      bool // the target declares [capability.Set]
	convergence time.Duration
}

var _ interface {
	workload.Finalizer
	workload.MinRateReporter
	workload.OperationLister
	workload.Relaxable
	workload.TargetFitter
	target.CheckerSelector
	workload.FinalWriter
} = (*sets)(nil)

const (
	add       = "add"
	setPrefix = "set-" // followed by a number
	// setLists is the key of the first list that stores a set. The workload append numbers its lists from 0.
	setLists = 1 << 28
)

func setEntry() workload.Entry {
	return workload.Entry{
		About: "clients add unique elements to a set and read the whole set",
		New: func(flags *flag.FlagSet) func(seed uint64) (workload.Workload, error) {
			size := flags.Int("set-size", 200, "number of calls after which a set is replaced by a new one")
			return func(uint64) (workload.Workload, error) { return NewSet(*size) }
		},
	}
}

// NewSet returns the workload set. Each set is replaced by a new one after size calls.
func NewSet(size int) (workload.Workload, error) {
	if size < 1 {
		return nil, fmt.Errorf("the number of calls per set must be at least 1, got %d", size)
	}
	return &sets{size: size}, nil
}

// ForTarget implements [workload.TargetFitter].
func (w *sets) ForTarget(can []capability.Name) workload.Workload {
	fitted := *w
	fitted.native = slices.Contains(can, capability.Set)
	return fitted.workload()
}

// ForPromise implements [workload.Relaxable]. The checker learns from the promise whether reads may be stale.
func (w *sets) ForPromise(promise string, convergence time.Duration) workload.Workload {
	if promise == "read-uncommitted" { // a read may have an element whose add then fails
		return nil
	}
	relaxed := *w
	relaxed.convergence = convergence
	return relaxed.workload()
}

// workload returns a [workload.Settler] only if there is a wait, because a run that ends early skips the final reads of
// those.
func (w *sets) workload() workload.Workload {
	if w.convergence > 0 {
		return settlingSets{w}
	}
	return w
}

// settlingSets gives the members time to converge before the final reads.
type settlingSets struct{ *sets }

var _ workload.Settler = (*settlingSets)(nil)

// Settle implements [workload.Settler].
func (w settlingSets) Settle() time.Duration { return w.convergence }

// Operations implements [workload.OperationLister].
func (*sets) Operations() []workload.Operation {
	return []workload.Operation{{F: add}, {F: read, ReadOnly: true}}
}

func (*sets) Needs() []capability.Name { return []capability.Name{capability.Set} }

// Checkers implements [target.CheckerSelector].
func (*sets) Checkers() []string { return []string{"set"} }

// LeastRate implements [workload.MinRateReporter]. It is low because clients conflict.
func (*sets) LeastRate() float64 { return 10 }

func (w *sets) name(calls int) string { return setPrefix + strconv.Itoa(calls/w.size) }

func (w *sets) Next(r *rand.Rand, t workload.Turn) workload.Call {
	key := w.name(t.Calls)
	if r.IntN(2) == 0 {
		return workload.Call{F: read, Key: key, ReadOnly: true}
	}
	return workload.Call{F: add, Key: key, Value: number(uint64(uniqueValue(t)))}
}

// lastSets limits the final reads.
const lastSets = 200

// Final implements [workload.Finalizer].
func (w *sets) Final(calls int) (reads []workload.Call) {
	for _, i := range finalSample(calls/w.size, lastSets) {
		reads = append(reads, workload.Call{F: read, Key: w.name(i * w.size), ReadOnly: true})
	}
	return reads
}

// WriteAfter returns an add to the set of a final read.
func (*sets) WriteAfter(read workload.Call) workload.Call {
	return workload.Call{F: add, Key: read.Key, Value: number(finalValue)}
}

func (w *sets) Invoke(ctx context.Context, c target.Client, call workload.Call) (answer workload.Answer, err error) {
	if client, ok := c.(SetClient); ok && w.native {
		return callSet(ctx, client, call)
	}
	if system, ok := c.(TransactingClient); ok {
		return w.transact(ctx, system, call)
	}
	store, ok := c.(Transactor)
	if !ok {
		return answer, fmt.Errorf("a %T has no transactions: %w", c, target.ErrNotApplied) // nothing was sent
	}
	for range attempts {
		held, at, err := store.ReadAll(ctx, []string{call.Key})
		answer.Stamp = at
		if err != nil {
			return answer, fmt.Errorf("%w: %w", err, target.ErrNotApplied) // only a read was sent
		}
		if call.F == read {
			answer.Value, err = json.Marshal(listOf(held[0].Value))
			return answer, err
		}
		all := string(call.Value)
		if held[0].Value != "" {
			all = held[0].Value + " " + all
		}
		answer.Stamp, err = store.WriteAll(ctx, held, map[string]string{call.Key: all})
		if refusal, refused := errors.AsType[target.Refusal](err); !refused || refusal.Reason == history.OverLimit {
			answer.Value = call.Value
			return answer, err
		}
	}
	return workload.Answer{Stamp: answer.Stamp}, target.Refusal{Reason: history.Conflict}
}

// callSet adds to or reads one of the system's own sets.
func callSet(ctx context.Context, client SetClient, call workload.Call) (workload.Answer, error) {
	if call.F == add {
		at, err := client.Add(ctx, call.Key, string(call.Value))
		return workload.Answer{Value: call.Value, Stamp: at}, err
	}
	elements, at, err := client.Elements(ctx, call.Key)
	found := make([]json.RawMessage, len(elements))
	for i, element := range elements {
		found[i] = scalar(element)
	}
	return workload.Answer{Value: mustJSON(found), Stamp: at}, err
}

// transact adds to or reads a set that is stored as one of the system's lists.
func (*sets) transact(
	ctx context.Context, system TransactingClient, call workload.Call,
) (answer workload.Answer, err error) {
	key, err := strconv.Atoi(strings.TrimPrefix(call.Key, setPrefix))
	if err != nil {
		return answer, fmt.Errorf("%w: %w", err, target.ErrNotApplied) // nothing was sent
	}
	op := micro{f: readOp, key: setLists + key}
	if call.F == add {
		op.f, op.value = appendOp, call.Value
	}
	answer, err = execute(ctx, system, callTxn([]micro{op}))
	if err != nil {
		return answer, err
	}
	var done []micro
	if err := json.Unmarshal(answer.Value, &done); err != nil || len(done) != 1 {
		return answer, fmt.Errorf("the answer to %s: %s", call.F, answer.Value) // it may have taken effect
	}
	answer.Value = done[0].value
	if string(answer.Value) == null {
		answer.Value = json.RawMessage("[]") // there is no such list yet
	}
	return answer, nil
}
