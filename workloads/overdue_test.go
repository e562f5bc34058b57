package workloads

import (
	"encoding/json"
	"errors"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
	"github.com/sunder-dev/sunder/workloads/holder"
)

// A lease with a TTL of 2 s is granted at the start, and is due 4.5 s later.
func TestOverdueLeases(t *testing.T) {
	const s, due = time.Second, 4500 * time.Millisecond
	held := leaser{value: new("7")}
	for name, tt := range map[string]struct {
		f                   string // of a call after a second
		store               leaser
		elected, read, asOf time.Duration
		overdue             bool
	}{
		"still read":            {read, held, 0, due + 1, due + 1, true},
		"read in time":          {read, held, 0, due, time.Hour, false},
		"due after the probe":   {read, held, 0, time.Hour, due, false},
		"a new leader":          {read, held, s, due + s, time.Hour, false},
		"it has led for long":   {read, held, s, due + s + 1, time.Hour, true},
		"gone meanwhile":        {read, leaser{}, 0, due + s, time.Hour, false},
		"renewed":               {keepAlive, held, 0, due + s, time.Hour, false},
		"perhaps renewed":       {keepAlive, leaser{err: errors.New("timeout")}, 0, due + s, time.Hour, false},
		"its renewal is denied": {keepAlive, leaser{err: target.Refusal{Reason: history.Gone}}, 0, due + s, time.Hour, true},
		"a rival is denied":     {grant, leaser{err: target.Refusal{Reason: history.Taken}}, 0, due + s, time.Hour, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, start := &leases{keys: 1, ttl: 2 * s}, time.Now()
				call := func(at time.Duration, store leaser, f string) {
					time.Sleep(time.Until(start.Add(at)))
					_, err := w.Invoke(t.Context(), store, workload.Call{F: f, Key: "lease-1", Value: number(7)})
					require.ErrorIs(t, err, store.err)
				}
				call(0, held, grant)
				call(s, tt.store, tt.f)
				call(tt.read, held, read)

				work, seen := w.Overdue(start.Add(tt.elected), start.Add(tt.asOf))
				require.Equal(t, tt.overdue, work != nil)
				if tt.overdue {
					require.Equal(t, history.ExpiryWork, work.Work)
					require.Equal(t, tt.read, seen.Sub(start))
				}
			})
		})
	}
}

func TestClientsLeaveAnOverdueLeaseAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, start := &leases{keys: 1, ttl: 2 * time.Second}, time.Now()
		call := func(store leaser, f string) {
			_, err := w.Invoke(t.Context(), store, workload.Call{F: f, Key: "lease-1", Value: number(5)})
			require.NoError(t, err)
		}
		r := rand.New(rand.NewPCG(1, 1))
		seen := func(string) (json.RawMessage, bool) { return number(5), true }
		chosen := func() map[string]bool {
			kinds := map[string]bool{}
			for i := range 1200 { // a whole period
				kinds[w.Next(r, workload.Turn{Elapsed: time.Duration(i) * 10 * time.Millisecond, Seen: seen}).F] = true
			}
			return kinds
		}
		all := map[string]bool{read: true, keepAlive: true, revoke: true}
		held := leaser{value: new("5")}

		call(held, grant)
		time.Sleep(5 * time.Second)
		call(held, read)
		require.Equal(t, all, chosen(), "no probe waits for it")

		work, _ := w.Overdue(start, time.Now())
		require.NotNil(t, work)
		require.Equal(t, map[string]bool{read: true}, chosen())

		call(leaser{}, read)
		require.Equal(t, all, chosen(), "it has expired, so this is a later lease")
	})
}

// A client acquires a lock, and another then asks for it. Clients wait for 6 s.
func TestOverdueLocks(t *testing.T) {
	const patience = 6 * time.Second
	timeout := errors.New("the holder does not answer")
	for name, tt := range map[string]struct {
		recipe     holder.Recipe
		f          string // the next call of the first client
		err, rival error
		waited     time.Duration
		overdue    bool
	}{
		"released":               {holder.Own, "release", nil, target.ErrNotApplied, patience, true},
		"abandoned":              {holder.Own, write, timeout, target.ErrNotApplied, patience, true},
		"still held":             {holder.Own, write, nil, target.ErrNotApplied, patience, false},
		"granted":                {holder.Own, "release", nil, nil, patience, false},
		"the rival left early":   {holder.Own, "release", nil, target.ErrNotApplied, patience - 1, false},
		"the rival is silent":    {holder.Own, "release", nil, timeout, patience, false},
		"the clients pass it on": {holder.Lease, "release", nil, target.ErrNotApplied, patience, false},
		"client-go passes it on": {holder.ClientGo, "release", nil, target.ErrNotApplied, patience, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, start := &tenures{TenureOptions: DefaultTenures(), words: lockWords}, time.Now()
				w.Recipe = tt.recipe
				call := func(f string, takes time.Duration, err error) {
					began := time.Now()
					time.Sleep(takes)
					w.note(workload.Call{F: f, Key: "lock-1"}, began, err)
				}
				call("acquire", 0, nil)
				call(tt.f, 0, tt.err)
				time.Sleep(time.Second)
				call("acquire", tt.waited, tt.rival)

				work, _ := w.Overdue(start, time.Now())
				require.Equal(t, tt.overdue, work != nil)
				if tt.overdue {
					require.Equal(t, history.LockWork, work.Work)
				}
				work, _ = w.Overdue(start.Add(time.Second), time.Now())
				require.Nil(t, work, "a new leader has its whole time")
			})
		})
	}
}
