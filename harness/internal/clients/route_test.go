package clients

import (
	"bytes"
	"context"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/internal/observe"
	"github.com/sunder-dev/sunder/harness/internal/panics"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

// store is a target of three members, and a workload that writes to three keys, which are named like the members.
type store struct {
	target.Target
	adapts, byKey, byLeader bool
	dial                    func(ctx context.Context, member string) error
	answer                  func(member, key string) error
	reads                   float64 // the share of calls that only read
}

const storeLatency = 10 * time.Millisecond

func (s *store) Adapts() bool           { return s.adapts }
func (s *store) ServesByKey() bool      { return s.byKey }
func (s *store) OnlyLeaderServes() bool { return s.byLeader }
func (*store) Needs() []capability.Name { return nil }

func (s *store) Next(r *rand.Rand, _ workload.Turn) workload.Call {
	if s.reads > 0 && r.Float64() < s.reads {
		return workload.Call{F: "read", Key: "n1", ReadOnly: true}
	}
	return workload.Call{F: "write", Key: node.Names(3)[r.IntN(3)]}
}

func (*store) Final(int) []workload.Call {
	return []workload.Call{{F: "read", Key: "n3", ReadOnly: true}, {F: "read", Key: "n2", ReadOnly: true}}
}

func (s *store) Invoke(_ context.Context, c target.Client, call workload.Call) (workload.Answer, error) {
	time.Sleep(storeLatency)
	return workload.Answer{}, s.answer(c.(storeClient).member, call.Key)
}

type storeClient struct{ member string }

func (storeClient) Close() error { return nil }

// pool returns six clients of the store, and a function that reads their history.
func (s *store) pool(t *testing.T) (*Pool, func() *history.History) {
	var file bytes.Buffer
	began, cluster := time.Now(), control.NewCluster(s, nil, node.Names(3), nil)
	for _, member := range node.Names(3) { // nothing is launched, so only a companion's Dial can know its name
		cluster.Companions = append(cluster.Companions, workload.Companion{
			Name: member,
			Dial: func(ctx context.Context, _ node.Node) (target.Client, error) {
				if s.dial != nil {
					if err := s.dial(ctx, member); err != nil {
						return nil, err
					}
				}
				return storeClient{member}, nil
			},
		})
	}
	pool := NewPool(Config{
		Workloads: []workload.Named{{Workload: s}}, Clients: 6, OpTimeout: time.Second, TimeLimit: time.Minute,
		Companions: func(workload.Workload) ([]workload.Companion, bool) { return nil, false },
		Cluster:    cluster, Events: observe.NewEvents(), Guard: panics.NewGuard(func(err error) { t.Error(err) }),
		Record: observe.Recorder{Log: history.NewLog(&file, func() time.Duration { return time.Since(began) })},
		Leader: func() (string, uint64) { return "", 0 },
	})
	return pool, func() *history.History {
		h, _, err := history.Read(&file, "history")
		require.NoError(t, err)
		return h
	}
}

func redirectUnless(member, owner string) error {
	if member == owner {
		return nil
	}
	return target.Redirect{To: owner, Err: target.ErrNotApplied}
}

func TestClientsFollowRedirectsByKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		s := &store{byKey: true, answer: func(member, key string) error {
			switch failedOver := time.Since(began) > time.Second; {
			case failedOver && member == "n1":
				return target.ErrNotApplied
			case failedOver && key == "n1":
				return redirectUnless(member, "n2")
			}
			return redirectUnless(member, key)
		}}
		pool, _ := s.pool(t)
		stop := pool.Start(t.Context(), began)
		time.Sleep(5 * time.Second)
		stop()
		require.Greater(t, pool.OK.Load(), 20*pool.Fail.Load())
	})
}

func TestFinalCallsOfShards(t *testing.T) {
	for name, c := range map[string]struct {
		answer   func(member, key string) error
		answered int64
	}{
		"redirects": {redirectUnless, 2},
		"a loop": {func(member, _ string) error {
			return redirectUnless(member, map[string]string{"n1": "n2", "n2": "n3", "n3": "n1"}[member])
		}, 0},
		"no member": {func(member, _ string) error { return redirectUnless(member, "n9") }, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			pool, _ := (&store{byKey: true, answer: c.answer}).pool(t)
			FinalCalls{Pool: pool, Patience: time.Second}.Run(t.Context())
			require.Equal(t, c.answered, pool.OK.Load(), name)
		})
	}
}

func TestTheMemberThatAcknowledgesWritesLeads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var leader atomic.Value
		s := &store{byLeader: true, answer: func(member, _ string) error {
			return redirectUnless(member, leader.Load().(string))
		}}
		pool, _ := s.pool(t)
		leader.Store("n2")
		began := time.Now()
		defer pool.Start(t.Context(), began)()
		for i, want := range []string{"n2", "n3", "n2"} {
			leader.Store(want)
			time.Sleep(2 * time.Second)
			pool.acknowledged("n1", began) // a late answer
			require.Equal(t, map[string]history.Status{want: {Role: "leader", Leader: want, Term: uint64(i + 1)}},
				pool.Cluster.LastClaim(node.Names(3)))
			require.EqualValues(t, i+1, pool.Events.Snapshot()[fault.Trigger{Event: fault.LeaderElected}])
		}
	})
}

func (*store) WriteAfter(read workload.Call) workload.Call {
	return workload.Call{F: "write", Key: read.Key}
}

func TestFinalWrites(t *testing.T) {
	for name, c := range map[string]struct {
		answer func(member, key string) error
		fails  string
	}{
		"only the owner serves": {answer: redirectUnless},
		"a conflict":            {answer: func(string, string) error { return target.Refusal{Reason: history.Mismatch} }},
		"a key stays read-only": {
			answer: func(_, key string) error { return redirectUnless(key, "n3") }, fails: "final write of n2",
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			pool, _ := (&store{answer: c.answer}).pool(t)
			if err := pool.FinalWrites(t.Context(), time.Second); c.fails == "" {
				require.NoError(t, err, name)
			} else {
				require.ErrorContains(t, err, c.fails, name)
			}
		})
	}
}
