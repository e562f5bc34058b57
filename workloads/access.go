package workloads

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

// Guarded is the client interface of the workload access. Each user may read one resource of its own, or may not.
type Guarded interface {
	// Permit gives a user its permission or takes it away, atomically. It creates the user if needed, without the
	// permission. Users are numbered from 0.
	Permit(ctx context.Context, user int, allowed bool) error
	// Try reports whether the client's member lets a user read. It reflects all changes that were acknowledged before.
	Try(ctx context.Context, user int) (allowed bool, err error)
}

// access treats the permission of each user as a register, which is either "allowed" or null. All members must agree
// on it, whatever they have cached, replayed or restored from a snapshot.
//
// Any change makes a member rebuild its caches, which would hide a stale one. Changes therefore come in bursts, and
// only reads in between. A burst lasts until one of its grants is acknowledged, however slow the cluster is.
type access struct {
	users    atomic.Int64 // how many users were changed
	admitted atomic.Int64 // how many users there were up to the last one that got its permission
}

var _ interface {
	workload.Finalizer
	workload.MinRateReporter
	workload.OperationLister
	target.CheckerSelector
} = (*access)(nil)

const (
	accessPeriod, accessBurst = 4 * time.Second, 500 * time.Millisecond
	// Each burst adds newUsers users, and also changes those of the previous burst. Reads go to the last readUsers.
	newUsers, readUsers = 2, 8
	// One call in changeEvery of a burst is a change.
	changeEvery = 4

	userPrefix = "user-"
	allowed    = `"allowed"`
)

func accessEntry() workload.Entry {
	return workload.Entry{
		About: "clients create users, grant and revoke their permissions, and try them at each member; needs --auth",
		New: func(*flag.FlagSet) func(uint64) (workload.Workload, error) {
			return func(uint64) (workload.Workload, error) { return newAccess(), nil }
		},
	}
}

// newAccess returns the workload access.
func newAccess() workload.Workload { return &access{} }

func (*access) Needs() []capability.Name { return []capability.Name{capability.AccessControl} }

// Operations implements [workload.OperationLister].
func (*access) Operations() []workload.Operation {
	return []workload.Operation{{F: write}, {F: read, ReadOnly: true}}
}

// Checkers implements [target.CheckerSelector].
func (*access) Checkers() []string { return []string{"linear"} }

// LeastRate implements [workload.MinRateReporter]. It is low because logins are slow by design.
func (*access) LeastRate() float64 { return 10 }

func (w *access) Next(r *rand.Rand, t workload.Turn) workload.Call {
	users := newUsers * (1 + int(t.Elapsed/accessPeriod))
	recent := func(n int) string { return userPrefix + strconv.Itoa(users-1-r.IntN(min(n, users))) }
	switch change := r.IntN(changeEvery) == 0; {
	case change && int(w.admitted.Load()) <= users-newUsers:
		return workload.Call{F: write, Key: recent(newUsers), Value: json.RawMessage(allowed)}
	case !change || t.Elapsed%accessPeriod >= accessBurst:
		return workload.Call{F: read, Key: recent(readUsers), ReadOnly: true}
	}
	return workload.Call{F: write, Key: recent(2 * newUsers), Value: json.RawMessage([]string{allowed, null}[r.IntN(2)])}
}

// Final implements [workload.Finalizer].
func (w *access) Final(int) []workload.Call {
	var keys []string
	for _, user := range finalSample(max(int(w.users.Load())-1, 0), 2*readUsers) {
		keys = append(keys, userPrefix+strconv.Itoa(user))
	}
	return readsOf(keys)
}

func (w *access) Invoke(ctx context.Context, c target.Client, call workload.Call) (workload.Answer, error) {
	client, ok := c.(Guarded)
	user, err := strconv.Atoi(call.Key[len(userPrefix):])
	if !ok || err != nil { // nothing was sent
		return workload.Answer{}, fmt.Errorf("a %T has no user %s: %w", c, call.Key, target.ErrNotApplied)
	}
	if call.F == write {
		raise(&w.users, user+1)
		grant := string(call.Value) == allowed
		if err = client.Permit(ctx, user, grant); err == nil && grant {
			raise(&w.admitted, user+1)
		}
		return workload.Answer{Value: call.Value}, err
	}
	may, err := client.Try(ctx, user)
	switch {
	case err != nil:
		return workload.Answer{}, err
	case may:
		return workload.Answer{Value: json.RawMessage(allowed)}, nil
	}
	return workload.Answer{Value: json.RawMessage(null)}, nil
}

// raise sets a counter to n, unless it is higher.
func raise(counter *atomic.Int64, n int) {
	for old := counter.Load(); old < int64(n) && !counter.CompareAndSwap(old, int64(n)); {
		old = counter.Load()
	}
}
