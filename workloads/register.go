package workloads

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

// KV is the client interface of the workload register.
type KV interface {
	// Read returns the value of a key, or nil if there is none.
	Read(ctx context.Context, key string) (*string, history.Stamp, error)
	Write(ctx context.Context, key, value string) (history.Stamp, error)
	// CompareAndSet sets a key if it holds old. A [target.Refusal] with [history.Mismatch] proves that it holds
	// another value, or none.
	CompareAndSet(ctx context.Context, key, old, value string) (history.Stamp, error)
}

// register is Jepsen's workload of the same name: every key is a register. Written values are unique in the run, so a
// value identifies the write that a read saw. All clients share a few keys at a time.
type register struct {
	RegisterOptions
	mix weights
	// shifts are the settings of successive load periods. It is empty unless Vary is set.
	shifts []shift
	// hot are the keys that clients contend for. Cold keys exist only if Vary is set.
	hot, cold slots
	// checkers replace linear if the target promises less. There are then brief keys too.
	checkers []string
	brief    slots
	// deleted has the keys that are deleted, if the target can do that.
	deleted slots
	// readsMore turns half of the other calls into reads.
	readsMore bool
}

var _ interface {
	workload.CanaryReader
	workload.Enumerable
	workload.FallbackProvider
	workload.Finalizer
	workload.OperationLister
	workload.ReadBooster
	workload.Relaxable
	workload.TargetFitter
	target.CheckerSelector
	workload.FinalWriter
	workload.NoOpWriter
	workload.Sampler
} = (*register)(nil)

// Contention exposes races, but hides other bugs: a lost write is overwritten before it is read, and few
// compare-and-sets succeed. With Vary, one call in coldEvery therefore goes to one of many cold keys.
const coldKeys, coldEvery, coldLife = 32, 4, 200

// Operations of a register.
const (
	read  = "read"
	write = "write"
	cas   = "cas"
)

// RegisterOptions configure the workload register.
type RegisterOptions struct {
	// Keys is how many keys are in use at a time.
	Keys int
	// OpsPerKey is the mean number of calls after which a key is replaced by a new one.
	OpsPerKey int
	// Mix gives the weights of read, write and cas.
	Mix Mix
	// Vary changes the number of keys in use every few seconds, and the mix if it is the default one. It also
	// sends a quarter of the calls to cold keys, which come on top of Keys.
	Vary bool
	Seed uint64
}

// shift is the mix and the number of hot keys in one load period.
type shift struct {
	mix  weights
	keys int
}

// DefaultRegister returns the default options.
func DefaultRegister() RegisterOptions {
	return RegisterOptions{Keys: 8, OpsPerKey: 200, Mix: Mix{read: 50, write: 25, cas: 25}}
}

// WithoutCAS is the mix for targets that cannot compare and set.
func WithoutCAS() Mix { return Mix{read: 50, write: 50} }

// OptionsWithout returns the options that let the workload run on a target without the missing capabilities, or nil.
func (*register) OptionsWithout(missing []capability.Name) map[string]string {
	if !slices.Equal(missing, []capability.Name{capability.CAS}) {
		return nil
	}
	return map[string]string{"mix": WithoutCAS().String()}
}

func registerEntry() workload.Entry {
	return workload.Entry{
		About: "reads, writes and compare-and-sets on many keys, with several clients per key",
		New: func(flags *flag.FlagSet) func(seed uint64) (workload.Workload, error) {
			o := DefaultRegister()
			flags.IntVar(&o.Keys, "keys", o.Keys, "keys in use at a time")
			flags.IntVar(&o.OpsPerKey, "ops-per-key", o.OpsPerKey,
				"mean number of calls after which a key is replaced by a new one")
			flags.BoolVar(&o.Vary, "vary", o.Vary,
				"every few seconds, randomize the number of keys and (unless given) the mix; add rarely used keys")
			flags.Var(&o.Mix, "mix", "relative `weights` of the operations read, write and cas")
			return func(seed uint64) (workload.Workload, error) {
				o.Seed = seed
				return NewRegister(o)
			}
		},
	}
}

// NewRegister returns the workload register.
func NewRegister(o RegisterOptions) (workload.Workload, error) {
	if err := checkKeys(o.Keys, "keys"); err != nil {
		return nil, err
	}
	if o.OpsPerKey < 1 {
		return nil, fmt.Errorf("the number of operations per key must be at least 1, got %d", o.OpsPerKey)
	}
	mix, err := newWeights(o.Mix, read, write, cas)
	if err != nil {
		return nil, err
	}
	if !mix.has(write) && !mix.has(cas) {
		return nil, errors.New("mix: nothing is ever written, so reads prove nothing: give write or cas a share")
	}
	w := &register{RegisterOptions: o, mix: mix, hot: newSlots("r", o.Keys, o.Keys, o.OpsPerKey, o.Seed)}
	if o.Vary {
		w.cold = newSlots("c", coldKeys, coldKeys*coldEvery, coldLife, o.Seed)
		w.chooseShifts()
	}
	return w, nil
}

// mixes are the mixes that Vary chooses from, because a mix that exposes one bug hides another. Each has all
// operations, so that even a short run tests them all.
var mixes = []Mix{
	{read: 50, write: 25, cas: 25}, {read: 80, write: 17, cas: 3}, {read: 80, write: 10, cas: 10},
	{read: 20, write: 75, cas: 5}, {read: 48, write: 48, cas: 4}, {read: 30, cas: 60, write: 10},
}

func (w *register) chooseShifts() {
	r := rand.New(rand.NewPCG(w.Seed, 0x5417))
	w.shifts = make([]shift, periods)
	for i := range w.shifts {
		s := shift{mix: w.mix, keys: max(1, min(w.Keys, int(between(r, 1, float64(w.Keys)+1))))}
		if chosen := mixes[r.IntN(len(mixes))]; maps.Equal(w.Mix, DefaultRegister().Mix) { // the user chose no mix
			s.mix, _ = newWeights(chosen, read, write, cas) // the table is valid
		}
		w.shifts[i] = s
	}
}

// now returns the settings at a time in the run.
func (w *register) now(elapsed time.Duration) shift {
	if len(w.shifts) == 0 {
		return shift{w.mix, w.Keys}
	}
	return w.shifts[int(elapsed/periodLength)%periods]
}

// Operations implements [workload.OperationLister].
func (w *register) Operations() (all []workload.Operation) {
	for _, f := range w.mix.names {
		all = append(all, workload.Operation{F: f, ReadOnly: f == read})
	}
	if w.deletes() {
		all = append(all, workload.Operation{F: remove})
	}
	return all
}

func (w *register) Needs() []capability.Name {
	if slices.Contains(w.mix.names, cas) {
		return []capability.Name{capability.KV, capability.CAS}
	}
	return []capability.Name{capability.KV}
}

// Checkers implements [target.CheckerSelector].
func (w *register) Checkers() []string {
	if w.checkers != nil {
		return w.checkers
	}
	return []string{"linear"}
}

// ReadingMore returns a workload with more reads than writes, unless the user chose the mix. A write that takes effect
// twice shows only if its value is read both times.
func (w *register) ReadingMore() workload.Workload {
	reading := *w
	reading.readsMore = maps.Equal(w.Mix, DefaultRegister().Mix) || maps.Equal(w.Mix, WithoutCAS())
	return &reading
}

// If reads may be stale, only the final reads can show that a write was lost, and only if no later write has replaced
// it. One call in briefEvery therefore goes to a key that is retired after a few calls.
const briefEvery, briefLife, finalBriefKeys = 2, 8, 2000

// ForPromise implements [workload.Relaxable].
func (w *register) ForPromise(promise string, convergence time.Duration) workload.Workload {
	relaxed := *w
	switch promise {
	case target.Sequential:
		relaxed.checkers = []string{"sequential", "eventual"}
	case target.Eventual:
		relaxed.checkers = []string{"eventual"}
	default:
		return nil
	}
	relaxed.brief = newSlots("b", 1, briefEvery, briefLife, w.Seed)
	return settlingRegister{&relaxed, convergence}
}

// settlingRegister gives the members time to converge before the final reads.
type settlingRegister struct {
	*register
	convergence time.Duration
}

var _ workload.TargetFitter = (*settlingRegister)(nil)

var _ interface {
	workload.CanaryReader
	workload.Enumerable
	workload.FallbackProvider
	workload.Finalizer
	workload.OperationLister
	workload.ReadBooster
	workload.Relaxable
	workload.Settler
	target.CheckerSelector
} = settlingRegister{}

// ReadingMore keeps the workload as it is, because the embedded method would drop the wait.
func (w settlingRegister) ReadingMore() workload.Workload { return w }

// Settle implements [workload.Settler].
func (w settlingRegister) Settle() time.Duration { return w.convergence }

func (w *register) Next(r *rand.Rand, t workload.Turn) workload.Call {
	now := w.now(t.Elapsed)
	slot := r.IntN(now.keys)
	f := now.mix.pick(r.IntN(now.mix.total()))
	key := w.hot.key(slot, t.Calls)
	if w.Vary && r.IntN(coldEvery) == 0 {
		key = w.cold.key(r.IntN(coldKeys), t.Calls)
	}
	if w.checkers != nil && r.IntN(briefEvery) == 0 {
		key = w.brief.key(0, t.Calls)
	}
	if w.readsMore && r.IntN(2) == 0 {
		f = read
	}
	if w.deletes() && r.IntN(deletedEvery) == 0 {
		key, f = w.nextDeletable(r, t.Calls, now.mix.pick(r.IntN(now.mix.total())))
	}
	value := strconv.Itoa(uniqueValue(t))
	switch f {
	case remove:
		return workload.Call{F: remove, Key: key}
	case write:
		return workload.Call{F: write, Key: key, Value: json.RawMessage(value)}
	case cas:
		switch old, ok := t.Seen(key); {
		case ok && string(old) != null:
			return workload.Call{F: cas, Key: key, Value: json.RawMessage("[" + string(old) + "," + value + "]")}
		case ok && !w.mix.has(write): // without writes, the key would never get a value to compare
			return workload.Call{F: write, Key: key, Value: json.RawMessage(value)}
		}
	}
	return workload.Call{F: read, Key: key, ReadOnly: true}
}

// CanaryRead implements [workload.CanaryReader].
func (w *register) CanaryRead(r *rand.Rand, t workload.Turn) workload.Call {
	return workload.Call{F: read, Key: w.hot.key(r.IntN(w.now(t.Elapsed).keys), t.Calls), ReadOnly: true}
}

// NoOpWrite returns a compare-and-set for a canary. It expects a value that no call writes, so its refusal shows what
// the key holds. Without that operation, it returns a read.
func (w *register) NoOpWrite(r *rand.Rand, t workload.Turn) workload.Call {
	call := w.CanaryRead(r, t)
	if w.mix.has(cas) {
		call.F = cas
		call.Value = mustJSON([2]int{uniqueValue(t), uniqueValue(t)})
	}
	return call
}

const (
	maxWorkers = harness.MaxClients
	null       = "null"
)

// uniqueValue returns a positive number that no other call of the run gets.
func uniqueValue(t workload.Turn) int { return t.Seq*maxWorkers + t.Worker + 1 }

// finalKeys and finalColdKeys limit the final reads. A run of one minute uses about this many keys.
const finalKeys, finalColdKeys = 600, 200

// ReadAll implements [workload.Enumerable].
func (w *register) ReadAll(calls int) []workload.Call {
	return readsOf(slices.Concat(w.hot.lastKeys(calls, harness.MaxKeys), w.cold.lastKeys(calls, harness.MaxKeys)))
}

// Final implements [workload.Finalizer]. It reads the current keys and a sample of the retired ones.
func (w *register) Final(calls int) []workload.Call {
	return readsOf(slices.Concat(
		w.hot.lastKeys(calls, finalKeys), w.cold.lastKeys(calls, finalColdKeys), w.brief.lastKeys(calls, finalBriefKeys),
		w.deleted.lastKeys(calls, finalDeletedKeys),
	))
}

// SampleReads returns reads of a few keys of each kind, half of them recent, for a member whose state may be new.
func (w *register) SampleReads(calls int) []workload.Call {
	const each = 64
	return readsOf(slices.Concat(
		w.hot.lastKeys(calls, each), w.cold.lastKeys(calls, each/2), w.deleted.lastKeys(calls, each),
	))
}

// WriteAfter returns a write to the key of a final read.
func (*register) WriteAfter(read workload.Call) workload.Call {
	return workload.Call{F: write, Key: read.Key, Value: number(finalValue)}
}

// finalValue is the value of the final writes. No other call has it.
const finalValue = 0

func readsOf(keys []string) (reads []workload.Call) {
	for _, key := range keys {
		reads = append(reads, workload.Call{F: read, Key: key, ReadOnly: true})
	}
	return reads
}

// maxValue limits the recorded length of an unexpected value.
const maxValue = 1024

func bounded(value string) string {
	if len(value) <= maxValue {
		return value
	}
	return fmt.Sprintf("%q… (%d bytes, SHA-256 %x)", value[:32], len(value), sha256.Sum256([]byte(value)))
}

var errNoKV = errors.New("the target's client cannot read, write and compare-and-set")

func (w *register) Invoke(
	ctx context.Context, c target.Client, call workload.Call,
) (answer workload.Answer, err error) {
	kv, ok := c.(KV)
	if !ok {
		return answer, fmt.Errorf("%w: %w", errNoKV, target.ErrNotApplied) // nothing was sent
	}
	switch call.F {
	case read:
		var value *string
		value, answer.Stamp, err = kv.Read(ctx, call.Key)
		if err == nil {
			answer.Value, err = recorded(value)
		}
		return answer, err
	case write:
		answer.Stamp, err = kv.Write(ctx, call.Key, string(call.Value))
		if err == nil {
			answer.Value = call.Value
		}
		return answer, err
	case cas:
		var values [2]json.Number
		if err := json.Unmarshal(call.Value, &values); err != nil {
			return answer, fmt.Errorf("cas %s: %w: %w", call.Value, err, target.ErrNotApplied) // nothing was sent
		}
		answer.Stamp, err = kv.CompareAndSet(ctx, call.Key, string(values[0]), string(values[1]))
		var refusal target.Refusal
		switch {
		case err == nil:
			answer.Value = json.RawMessage(values[1])
		case errors.As(err, &refusal) && refusal.Known:
			answer.Value, _ = recorded(refusal.Found) // omitted if it cannot be encoded
		}
		return answer, err
	case remove:
		if deleter, ok := c.(Deleter); ok {
			return answer, deleter.Delete(ctx, call.Key)
		}
	}
	return answer, fmt.Errorf("the operation %q is not available: %w", call.F, target.ErrNotApplied) // nothing was sent
}

// recorded encodes a value for the history. Targets may return anything, so a value that is not a number becomes a
// string of limited length.
func recorded(value *string) (json.RawMessage, error) {
	if value == nil {
		return json.RawMessage(null), nil
	}
	if n, err := strconv.Atoi(*value); err != nil || strconv.Itoa(n) != *value {
		return json.Marshal(bounded(*value))
	}
	return json.RawMessage(*value), nil
}
