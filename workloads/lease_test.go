package workloads

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

func someLeases(t *testing.T) workload.Workload {
	w, err := newLeases(3, 2*time.Second)
	require.NoError(t, err)
	return w
}

func TestOptionsOfLeases(t *testing.T) {
	for _, bad := range []struct {
		keys int
		ttl  time.Duration
	}{{0, time.Second}, {1, 0}, {1, 500 * time.Millisecond}, {1, 1500 * time.Millisecond}} {
		_, err := newLeases(bad.keys, bad.ttl)
		require.Error(t, err)
	}
	w := someLeases(t)
	require.Equal(t, []capability.Name{capability.Lease}, w.Needs())
	require.Equal(t, []string{"lease"}, w.(target.CheckerSelector).Checkers())
	require.Len(t, w.(workload.Finalizer).Final(100), 3)
	require.Greater(t, w.(workload.Settler).Settle(), history.LeaseOver(2*time.Second))
}

// Some leases are left to expire and some are kept alive for a while, of which some are then revoked. Each is granted
// once.
func TestLeaseLifecycles(t *testing.T) {
	w := someLeases(t)
	r := rand.New(rand.NewPCG(1, 1))
	values := map[string]bool{}
	for worker := range 10 {
		for seq := range 50 {
			c := w.Next(r, workload.Turn{Worker: worker, Seq: seq, Seen: unseen})
			require.Contains(t, []string{grant, read}, c.F)
			if c.F == grant {
				require.False(t, values[string(c.Value)])
				values[string(c.Value)] = true
			}
		}
	}
	require.Greater(t, len(values), 50)

	did := func(held int, phase int) (all map[string]int) {
		all = map[string]int{}
		for _, form := range []string{"%d", `{"lease":%d,"ttl_ms":2000}`} {
			for range 1000 {
				c := w.Next(r, workload.Turn{Seen: seen(fmt.Sprintf(form, held)), Elapsed: time.Duration(phase) * 2 * time.Second})
				require.Contains(t, []string{"lease-1", "lease-2", "lease-3"}, c.Key)
				if c.F != read {
					require.Equal(t, fmt.Sprint(held), string(c.Value))
				}
				require.Equal(t, c.F == read, c.ReadOnly)
				all[c.F]++
			}
		}
		require.Zero(t, all[grant])
		return all
	}
	for phase := range 6 {
		require.Equal(t, 2000, did(9, phase)[read], "it is left alone")
		kept := did(10, phase)
		require.Zero(t, kept[revoke])
		require.Equal(t, (phase+10)%6 < 3, kept[keepAlive] > 100)
		ended := did(11, phase)
		require.Equal(t, (phase+11)%6 < 3, ended[keepAlive] > 100)
		require.Equal(t, (phase+11)%6 >= 3, ended[revoke] > 20)
	}
}

func TestOnlyItsOwnerKeepsASessionAlive(t *testing.T) {
	w, err := newLeases(20, 2*time.Second)
	require.NoError(t, err)
	r := rand.New(rand.NewPCG(1, 1))
	writers := func(turn workload.Turn) map[string]bool {
		all := map[string]bool{}
		for turn.Worker = range 4 {
			for range 500 {
				if c := w.Next(r, turn); c.F != read && (c.Key == "lease-1" || c.Key == "lease-2") {
					all[fmt.Sprint(turn.Worker, " ", c.F, " ", c.Key)] = true
				}
			}
		}
		return all
	}
	require.Equal(t, map[string]bool{"0 grant lease-1": true, "1 grant lease-2": true}, writers(workload.Turn{Seen: unseen}))
	for phase := range time.Duration(cycleTTLs) {
		require.Equal(t, map[string]bool{"0 keepalive lease-1": true, "1 keepalive lease-2": true},
			writers(workload.Turn{Seen: seen("11"), Elapsed: phase * 2 * time.Second}))
	}

	timedOut := &workload.Outcome{Call: workload.Call{F: read}, Kind: history.Fail}
	kinds := map[string]int{}
	for range 1000 {
		kinds[w.Next(r, workload.Turn{Seen: seen("9"), Last: timedOut}).F]++
	}
	require.Greater(t, kinds[keepAlive], 500)
	require.Greater(t, kinds[read], 300, "a probe draws calls until it has a read")
}

func TestPatientKeepAlives(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	timedOut := &workload.Outcome{Kind: history.Fail, Err: context.DeadlineExceeded}
	for _, c := range []struct {
		name    string
		last    *workload.Outcome
		held    string
		age     time.Duration
		patient bool
	}{
		{"after a timeout", timedOut, "4", 0, true},
		{"after an answer", &workload.Outcome{Kind: history.OK}, "4", 0, false},
		{"after a refusal", &workload.Outcome{Kind: history.Fail, Err: target.Refusal{Reason: history.Taken}}, "4", 0, false},
		{"the lease may be ending", timedOut, "4", 4 * time.Second, false},
		{"others renew the lease", timedOut, "7", 0, false},
		{"the lease may be revoked", timedOut, "5", 0, false},
		{"the lease is never renewed", timedOut, "3", 0, false},
	} {
		w := someLeases(t).(*leases)
		w.states.update("lease-1", func(k *keyState) { k.used = time.Now().Add(-c.age) })
		patient := 0
		for range 300 {
			if call := w.Next(r, workload.Turn{Last: c.last, Seen: seen(c.held)}); call.Timeout > 0 {
				require.Equal(t, keepAlive, call.F)
				require.True(t, call.Lasting, "it must not delay the end of the load")
				patient++
			}
		}
		require.Equal(t, c.patient, patient > 0, c.name)
		require.Less(t, patient, 150, c.name)
	}
}

func TestPatientKeepAlivesRenewTheOldestIdleLease(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	w := someLeases(t).(*leases)
	for i, age := range []time.Duration{0, 2 * time.Second, time.Second} {
		w.states.update(w.key(i), func(k *keyState) { k.used = time.Now().Add(-age) })
	}
	turn := workload.Turn{Last: &workload.Outcome{Kind: history.Fail, Err: context.DeadlineExceeded}, Seen: seen("4")}
	renewed := func() map[string]bool {
		keys := map[string]bool{}
		for range 30 {
			if call, due := w.patientCall(r, turn); due {
				keys[call.Key] = true
			}
		}
		return keys
	}

	require.Equal(t, map[string]bool{"lease-2": true}, renewed())
	w.renewing("lease-2")
	require.Equal(t, map[string]bool{"lease-3": true}, renewed())
}

// leaser is a client whose calls all end in the same way.
type leaser struct {
	err   error
	value *string
}

func (leaser) Close() error { return nil }
func (l leaser) Read(context.Context, string) (*string, history.Stamp, error) {
	return l.value, history.Stamp{}, l.err
}

func (l leaser) Grant(_ context.Context, _ string, _ uint64, ttl time.Duration) (time.Duration, error) {
	return ttl, l.err
}

func (l leaser) KeepAlive(_ context.Context, _ string, _ uint64, ttl time.Duration) (time.Duration, error) {
	return 2 * ttl, l.err
}
func (l leaser) Revoke(context.Context, string, uint64) error { return l.err }

func TestInvokeLeases(t *testing.T) {
	w, seven := someLeases(t), "7"
	answer := func(l leaser, f, value string) (string, error) {
		a, err := w.Invoke(t.Context(), l, workload.Call{F: f, Key: "lease-1", Value: json.RawMessage(value)})
		return string(a.Value), err
	}
	for f, want := range map[string]string{
		grant: `{"lease":5,"ttl_ms":2000}`, keepAlive: `{"lease":5,"ttl_ms":4000}`, revoke: "", read: "7",
	} {
		got, err := answer(leaser{value: &seven}, f, "5")
		require.NoError(t, err)
		require.Equal(t, want, got)
		got, err = answer(leaser{err: target.Refusal{Reason: history.Gone}}, f, "5")
		require.ErrorIs(t, err, target.ErrNotApplied)
		require.Empty(t, got)
		_, err = answer(leaser{err: errors.New("who knows")}, f, "5")
		require.NotErrorIs(t, err, target.ErrNotApplied)
	}
	got, err := answer(leaser{}, read, "")
	require.NoError(t, err)
	require.Equal(t, "null", got)
	for _, bad := range []string{"burn", grant} {
		_, err = answer(leaser{}, bad, map[string]string{"burn": "5", grant: `"x"`}[bad])
		require.ErrorIs(t, err, target.ErrNotApplied)
	}
	_, err = w.Invoke(t.Context(), nil, workload.Call{F: grant, Value: json.RawMessage("5")})
	require.ErrorIs(t, err, target.ErrNotApplied)
}
