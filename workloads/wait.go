package workloads

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

// Waiter is the client interface of the workload wait, in addition to [KV].
type Waiter interface {
	// Await waits until the store reports that a key's version differs from the given one, for at most patience. It
	// reports whether that happened.
	Await(ctx context.Context, key string, version uint64, patience time.Duration) (woken bool, err error)
}

// ValueWaiter is a [Waiter] whose store times the wait itself, on the member whose state answers the client's reads,
// and answers with the value of the key. The value is checked too.
type ValueWaiter interface {
	// AwaitValue is like Await, but returns the key's value. A higher version in the stamp means that the wait was
	// woken.
	AwaitValue(ctx context.Context, key string, version uint64, patience time.Duration) (*string, history.Stamp, error)
}

// waits is the workload register, plus clients that read a key whenever the store reports a change, as with Consul's
// blocking queries and ZooKeeper's watches. Their reads must be linearizable too, and they must miss no change.
type waits struct{ register }

var _ interface {
	workload.CanaryReader
	workload.Enumerable
	workload.FallbackProvider
	workload.Finalizer
	workload.OperationLister
	workload.ReadBooster
	workload.Relaxable
	target.CheckerSelector
	workload.TargetFitter
	workload.WaitCaller
} = (*waits)(nil)

// await is the operation of a client that waits for a change.
const await = "await"

func waitEntry() workload.Entry {
	return workload.Entry{
		About: "clients wait for keys to change, by blocking queries or watches, while others write to them",
		New: func(flags *flag.FlagSet) func(seed uint64) (workload.Workload, error) {
			keys := flags.Int("keys", DefaultRegister().Keys, "keys in use at a time")
			return func(seed uint64) (workload.Workload, error) { return NewWait(*keys, seed) }
		},
	}
}

// NewWait returns the workload wait, with the given number of keys in use at a time.
func NewWait(keys int, seed uint64) (workload.Workload, error) {
	o := DefaultRegister()
	o.Keys, o.Seed = keys, seed
	w, err := NewRegister(o)
	if err != nil {
		return nil, err
	}
	own := *w.(*register)
	own.hot.prefix, own.cold.prefix = "w", "wc" // so that register can run beside it
	return &waits{own}, nil
}

// ForTarget keeps the workload as it is, because the embedded method would drop the waits.
func (w *waits) ForTarget([]capability.Name) workload.Workload { return w }

// ReadAll implements [workload.Enumerable] with no keys: a restore is checked through the workload register.
func (*waits) ReadAll(int) []workload.Call { return nil }

func (w *waits) Needs() []capability.Name { return append(w.register.Needs(), capability.Await) }

// Checkers implements [target.CheckerSelector].
func (w *waits) Checkers() []string { return append(w.register.Checkers(), "wakeup") }

// Operations implements [workload.OperationLister].
func (w *waits) Operations() []workload.Operation {
	return append(w.register.Operations(), workload.Operation{F: await, ReadOnly: true, Lasting: true})
}

// waiters is the number of clients per waiting client.
const waiters = 2

// The range of a wait's duration, and the extra time allowed for its response.
const (
	shortWait, longWait = 200 * time.Millisecond, 3 * time.Second
	waitMargin          = time.Second
)

// Next implements [workload.Workload]. A waiting client alternates between reading a key and waiting for it to change.
func (w *waits) Next(r *rand.Rand, t workload.Turn) workload.Call {
	last := t.Last
	switch {
	case t.Rank%waiters != waiters-1: // the first client never waits, so that a single client writes
		return w.register.Next(r, t)
	case last != nil && last.Kind == history.OK && last.Call.F == await:
		return workload.Call{F: read, Key: last.Call.Key, ReadOnly: true}
	case last == nil || last.Kind != history.OK || last.Answer.Stamp.Version == 0 || r.IntN(8) == 0:
		return workload.Call{F: read, Key: w.hot.key(r.IntN(w.Keys), t.Calls), ReadOnly: true}
	}
	patience := shortWait + time.Duration(r.Int64N(int64(longWait-shortWait))) // only a long wait can show a miss
	return awaitCall(last.Call.Key, last.Answer.Stamp.Version, patience)
}

func awaitCall(key string, version uint64, patience time.Duration) workload.Call {
	value := mustJSON(history.Awaited{Version: version, Patience: patience.Milliseconds()})
	jitter := patience / 16 // Consul waits up to this much longer
	return workload.Call{
		F: await, Key: key, Value: value, ReadOnly: true, Lasting: true, Timeout: patience + jitter + waitMargin,
	}
}

func (w *waits) Invoke(ctx context.Context, c target.Client, call workload.Call) (answer workload.Answer, err error) {
	if call.F != await {
		return w.register.Invoke(ctx, c, call)
	}
	store, ok := c.(Waiter)
	if !ok {
		return answer, fmt.Errorf("a %T cannot wait for changes: %w", c, target.ErrNotApplied) // nothing was sent
	}
	var a history.Awaited
	if err := json.Unmarshal(call.Value, &a); err != nil {
		return answer, fmt.Errorf("%w: %w", err, target.ErrNotApplied) // nothing was sent
	}
	woken, err := awaitChange(ctx, store, call.Key, a)
	if err != nil {
		return answer, err
	}
	answer.Value, err = json.Marshal(woken)
	return answer, err
}

func awaitChange(ctx context.Context, store Waiter, key string, a history.Awaited) (history.Woken, error) {
	if local, ok := store.(LocalWaiter); ok && strings.HasPrefix(key, waiterPrefix) {
		return awaitLocally(ctx, local, key, a)
	}
	patience := time.Duration(a.Patience) * time.Millisecond
	valued, ok := store.(ValueWaiter)
	if !ok {
		woken, err := store.Await(ctx, key, a.Version, patience)
		return history.Woken{Woken: woken}, err
	}
	value, at, err := valued.AwaitValue(ctx, key, a.Version, patience)
	if err != nil {
		return history.Woken{}, err
	}
	text, err := recorded(value)
	return history.Woken{Woken: at.Version > a.Version, Value: string(text), Version: at.Version}, err
}

// LocalWaiter is a [ValueWaiter] that can wait for a change of its own member's state, which may be stale.
type LocalWaiter interface {
	// AwaitLocal is like AwaitValue, but the member forwards nothing. Its error is [context.Canceled] only if the wait
	// had begun.
	AwaitLocal(ctx context.Context, key string, version uint64, patience time.Duration) (*string, history.Stamp, error)
}
