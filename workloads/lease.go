package workloads

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

// Leaser is the client interface of the workload lease. A [target.Refusal] error proves that nothing changed:
// [history.Taken] means that another lease holds the key, and [history.Gone] that the lease has ended.
type Leaser interface {
	// Read returns the value of a key, or nil if there is none.
	Read(ctx context.Context, key string) (*string, history.Stamp, error)
	// Grant creates a key with a new lease, unless the key exists. It returns the granted TTL.
	Grant(ctx context.Context, key string, value uint64, ttl time.Duration) (time.Duration, error)
	// KeepAlive renews the lease of the key with this value, and returns the new TTL.
	KeepAlive(ctx context.Context, key string, value uint64, ttl time.Duration) (time.Duration, error)
	// Revoke ends the lease of the key with this value, which deletes the key.
	Revoke(ctx context.Context, key string, value uint64) error
}

// leases is the workload lease. Each key has its own lease, which is left to expire, kept alive for a while, or
// revoked. A few keys are sessions: a single client keeps the lease alive, for as long as it can. All clients read
// all keys.
type leases struct {
	keys   int
	ttl    time.Duration
	states keyStates
}

var _ interface {
	workload.Finalizer
	workload.LeaseReporter
	workload.OperationLister
	workload.Settler
	target.CheckerSelector
	workload.Expirer
	workload.OverdueReporter
} = (*leases)(nil)

// Operations of leases.
const (
	grant     = "grant"
	keepAlive = "keepalive"
	revoke    = "revoke"
)

func leaseEntry() workload.Entry {
	return workload.Entry{
		About: "keys attached to leases that are renewed, revoked, or left to expire",
		New: func(flags *flag.FlagSet) func(seed uint64) (workload.Workload, error) {
			keys := flags.Int("leases", 40, "number of keys attached to leases")
			ttl := flags.Duration("lease-ttl", 2*time.Second, "time after which a lease expires unless it is renewed")
			return func(uint64) (workload.Workload, error) { return newLeases(*keys, *ttl) }
		},
	}
}

// newLeases returns the workload lease on the given number of keys. ttl must be whole seconds.
func newLeases(keys int, ttl time.Duration) (workload.Workload, error) {
	if err := checkKeys(keys, "keys with leases"); err != nil {
		return nil, err
	}
	if ttl < time.Second || ttl%time.Second != 0 {
		return nil, fmt.Errorf("the TTL must be a positive number of whole seconds, got %v", ttl)
	}
	return &leases{keys: keys, ttl: ttl}, nil
}

// Operations implements [workload.OperationLister].
func (*leases) Operations() []workload.Operation {
	return []workload.Operation{{F: grant}, {F: keepAlive}, {F: revoke}, {F: read, ReadOnly: true}}
}

func (*leases) Needs() []capability.Name { return []capability.Name{capability.Lease} }

// Checkers implements [target.CheckerSelector].
func (*leases) Checkers() []string { return []string{"lease"} }

// Lease returns the TTL, so that faults can outlast it.
func (w *leases) Lease() time.Duration { return w.ttl }

// cycleTTLs is a period, in TTLs. Two leases in three get keep-alives for half of each period, and none for the rest.
const cycleTTLs = 6

// sessions returns the number of keys that are sessions. The first keys belong to the clients with the same index.
func (w *leases) sessions() int { return min(4, w.keys/10) }

// sessionCall returns the call with which a client begins or renews its session, if one is due. Only a lease with a
// single renewer shows that a renewal was lost, and only one that lives long meets a timer that a server forgot.
func (w *leases) sessionCall(r *rand.Rand, t workload.Turn) (call workload.Call, due bool) {
	// A member without a quorum lets reads time out, but may still answer keep-alives.
	chance := 0.1
	if t.Last != nil && t.Last.Kind != history.OK && t.Last.Call.F == read {
		chance = 0.6 // a probe must still be able to draw a read
	}
	key := w.key(t.Worker)
	if t.Worker >= w.sessions() || r.Float64() >= chance || w.states.awaited(key) {
		return call, false
	}
	if held, known := heldBy(t, key); known {
		return workload.Call{F: keepAlive, Key: key, Value: number(held)}, true
	}
	return grantCall(t, key), true
}

// holdPatience outlasts the time for which a server holds a call while it has no leader. With their default settings,
// etcd gives up after 7 s, and Consul within 14 s.
const holdPatience = 15 * time.Second

// patientCall returns a keep-alive that waits for whatever a server answers in the end, if one is due. A client makes
// one only after a call without an answer, when its server may have no leader. It renews a lease that the others leave
// to expire, because only that shows whether the renewal counted. The lease that is nearest to its end shows it for
// longest, provided that no other client is renewing it.
func (w *leases) patientCall(r *rand.Rand, t workload.Turn) (call workload.Call, due bool) {
	unanswered := t.Last != nil && t.Last.Err != nil && !errors.As(t.Last.Err, new(target.Refusal))
	if !unanswered || r.IntN(3) > 0 {
		return call, false
	}
	var oldest time.Time
	for i := w.sessions(); i < w.keys; i++ {
		key := w.key(i)
		held, known := heldBy(t, key)
		// Consul ends a session after two TTLs. A renewal at that time would provoke its known bug.
		if !known || held%3 != 1 || w.kept(t, held) || !w.states.usedWithin(key, w.ttl*7/4) {
			continue
		}
		w.states.update(key, func(k *keyState) {
			if k.users == 0 && (oldest.IsZero() || k.used.Before(oldest)) {
				oldest = k.used
				call = workload.Call{F: keepAlive, Key: key, Value: number(held), Timeout: holdPatience, Lasting: true}
			}
		})
	}
	return call, !oldest.IsZero()
}

// kept reports whether a lease gets keep-alives at present. Modulo 3, a lease with the value 0 never does, and only one
// with the value 2 is ever revoked.
func (w *leases) kept(t workload.Turn, held uint64) bool {
	phase := uint64(t.Elapsed/w.ttl) + held
	return held%3 > 0 && phase%cycleTTLs < cycleTTLs/2
}

func grantCall(t workload.Turn, key string) workload.Call {
	return workload.Call{F: grant, Key: key, Value: number(uint64(uniqueValue(t)))}
}

func (w *leases) Next(r *rand.Rand, t workload.Turn) workload.Call {
	if call, due := w.sessionCall(r, t); due {
		return call
	}
	if call, due := w.patientCall(r, t); due {
		return call
	}
	i := r.IntN(w.keys)
	key := w.key(i)
	if i < w.sessions() {
		return workload.Call{F: read, Key: key, ReadOnly: true}
	}

	held, known := heldBy(t, key)
	chance := r.IntN(100)
	if !known {
		if chance < 30 {
			return grantCall(t, key)
		}
		return workload.Call{F: read, Key: key, ReadOnly: true}
	}
	switch kept := w.kept(t, held); {
	case w.states.awaited(key): // a renewal or a revocation would end a lease that the leader has forgotten
	case chance < 12 && held%3 == 2 && !kept:
		return workload.Call{F: revoke, Key: key, Value: number(held)}
	case chance < 15 && kept:
		return workload.Call{F: keepAlive, Key: key, Value: number(held)}
	}
	return workload.Call{F: read, Key: key, ReadOnly: true}
}

// heldBy returns the value of a key, which identifies its lease. ok is false if the key is not known to be set.
func heldBy(t workload.Turn, key string) (value uint64, ok bool) {
	seen, _ := t.Seen(key) // the result of a read, a grant or a keep-alive
	if value, err := strconv.ParseUint(string(seen), 10, 64); err == nil {
		return value, true
	}
	var reported granted
	return reported.Lease, json.Unmarshal(seen, &reported) == nil && reported.Lease > 0
}

func number(n uint64) json.RawMessage { return json.RawMessage(strconv.FormatUint(n, 10)) }

func (w *leases) key(i int) string { return fmt.Sprintf("lease-%d", i+1) }

// Final implements [workload.Finalizer].
func (w *leases) Final(int) (reads []workload.Call) {
	for i := range w.keys {
		reads = append(reads, workload.Call{F: read, Key: w.key(i), ReadOnly: true})
	}
	return reads
}

// Settle implements [workload.Settler]. It waits slightly longer than the checker allows a lease to last.
func (w *leases) Settle() time.Duration { return history.LeaseOver(w.ttl) + 500*time.Millisecond }

// Expired reports whether a final read found no key. The run stops waiting once they all have.
func (*leases) Expired(o workload.Outcome) bool {
	return o.Kind == history.OK && string(o.Answer.Value) == "null"
}

// granted is the result of a grant or a keep-alive.
type granted struct {
	Lease uint64 `json:"lease"` // the value that the key is set to
	TTL   int64  `json:"ttl_ms"`
}

func (w *leases) Invoke(ctx context.Context, c target.Client, call workload.Call) (answer workload.Answer, err error) {
	l, ok := c.(Leaser)
	if !ok {
		return answer, fmt.Errorf("a %T has no leases: %w", c, target.ErrNotApplied)
	}
	if call.F == read {
		var value *string
		began := time.Now()
		value, answer.Stamp, err = l.Read(ctx, call.Key)
		if err == nil {
			w.saw(call.Key, began, value != nil)
			answer.Value, err = recorded(value)
		}
		return answer, err
	}
	value, err := strconv.ParseUint(string(call.Value), 10, 64)
	if err != nil {
		return answer, fmt.Errorf("%w: %w", err, target.ErrNotApplied) // nothing was sent
	}
	extend := l.Grant
	switch call.F {
	case grant:
	case keepAlive:
		extend = l.KeepAlive
	case revoke:
		return answer, l.Revoke(ctx, call.Key, value)
	default:
		return answer, fmt.Errorf("lease has no operation %q: %w", call.F, target.ErrNotApplied) // nothing was sent
	}
	ended := w.renewing(call.Key)
	ttl, err := extend(ctx, call.Key, value, w.ttl)
	ended(err)
	if err != nil {
		return answer, err
	}
	answer.Value, err = json.Marshal(granted{value, ttl.Milliseconds()})
	return answer, err
}
