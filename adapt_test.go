package sunder_test

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	sunder "github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/nemesis"
)

// slowCluster is a fake cluster that works on one call at a time, even on those that their clients have abandoned.
type slowCluster struct {
	*harnesstest.Fake
	adapts  bool
	perCall time.Duration

	mu   sync.Mutex
	free time.Time
}

func (s *slowCluster) Adapts() bool { return s.adapts }

func (s *slowCluster) Dial(ctx context.Context, n node.Node) (target.Client, error) {
	c, err := s.Fake.Dial(ctx, n)
	if err != nil {
		return nil, err
	}
	return slowClient{c.(*harnesstest.Client), s}, nil
}

func (s *slowCluster) queue(ctx context.Context) error {
	s.mu.Lock()
	wait := max(0, time.Until(s.free)) + s.perCall
	s.free = time.Now().Add(wait)
	s.mu.Unlock()
	select {
	case <-time.After(wait):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

type slowClient struct {
	*harnesstest.Client
	cluster *slowCluster
}

func (c slowClient) Write(ctx context.Context, key, value string) (history.Stamp, error) {
	if err := c.cluster.queue(ctx); err != nil {
		return history.Stamp{}, err
	}
	return c.Client.Write(ctx, key, value)
}

func runSlowCluster(t *testing.T, adapts bool, perCall, limit time.Duration, spec string) sunder.Outcome {
	fake := harnesstest.New(harnesstest.Mistakes{})
	all := nemesis.Default()
	streams, err := nemesis.Families{"partition": all["partition"], "pause": all["pause"]}.Parse(spec, time.Second, time.Second)
	require.NoError(t, err)
	o, err := sunder.Run(t.Context(), harness.Test{
		Target: &slowCluster{Fake: fake, adapts: adapts, perCall: perCall}, Fleet: fake, Lanes: streams, Nodes: 3,
		TimeLimit: limit, Seed: 1, Dir: t.TempDir(), Judge: noLiveCheck{},
	})
	require.NoError(t, err)
	return o
}

// The cluster is slow enough that a load which is not fitted overwhelms it in any interleaving.
func TestTheLoadIsFittedToASlowCluster(t *testing.T) {
	for _, adapts := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			o := runSlowCluster(t, adapts, 120*time.Millisecond, 30*time.Second, "swarm")
			require.Equal(t, adapts, o.Verdict == checking.Valid, o.Summary.Why)
			require.Equal(t, adapts, o.History.Notes().Capacity != nil)
		})
	}
}

func TestOnlyLongRunsHaveLongFaults(t *testing.T) {
	for limit, want := range map[time.Duration]int{45 * time.Second: 0, 90 * time.Second: 1} {
		synctest.Test(t, func(t *testing.T) {
			o := runSlowCluster(t, true, 30*time.Millisecond, limit, "swarm")
			require.Equal(t, checking.Valid, o.Verdict, o.Summary.Why)
			require.True(t, o.History.Notes().Test.LongFaults)
			long := 0
			for _, f := range o.History.Notes().Faults {
				if f.Healing-f.InForce > target.LongFault {
					long++
					require.Contains(t, f.F, "one-way")
				}
			}
			require.Equal(t, want, long)
		})
	}
}

// resending is a fake cluster whose nodes forward writes. A node that is cut off still delivers its first write, but
// gets no answer. If it is cut off for more than 30 s, it sends that write again afterwards.
type resending struct {
	*harnesstest.Fake

	mu    sync.Mutex
	nodes map[string]node.Node
	lost  map[string]lostAnswer // by node
}

type lostAnswer struct {
	key, value string
	at         time.Time
}

func (*resending) Adapts() bool { return true }

func (r *resending) Dial(ctx context.Context, n node.Node) (target.Client, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.nodes[n.Name()] = n
	c, err := r.Fake.Dial(ctx, n)
	if err != nil {
		return nil, err
	}
	return resendingClient{c.(*harnesstest.Client), r, n.Name()}, nil
}

type resendingClient struct {
	*harnesstest.Client
	cluster *resending
	node    string
}

// Read leaves out the versions, which a described target does not have either.
func (c resendingClient) Read(ctx context.Context, key string) (*string, history.Stamp, error) {
	value, _, err := c.Client.Read(ctx, key)
	return value, history.Stamp{}, err
}

func (c resendingClient) Write(ctx context.Context, key, value string) (history.Stamp, error) {
	at, err := c.Client.Write(ctx, key, value)
	r := c.cluster
	r.mu.Lock()
	lost, waits := r.lost[c.node]
	other := r.nodes[map[string]string{"n1": "n2", "n2": "n3", "n3": "n1"}[c.node]]
	if err == nil {
		delete(r.lost, c.node)
	} else if !waits {
		r.lost[c.node] = lostAnswer{key, value, time.Now()}
	}
	r.mu.Unlock()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Millisecond)
	defer cancel()
	switch {
	case err != nil && !waits:
		if forward, err := r.Fake.Dial(ctx, other); err == nil {
			_, _ = forward.(*harnesstest.Client).Write(ctx, key, value)
		}
	case err == nil && waits && time.Since(lost.at) > 30*time.Second:
		_, _ = c.Client.Write(ctx, lost.key, lost.value)
	}
	return at, err
}

// Most runs read the value both times.
func TestLongFaultsExposeAWriteThatIsResent(t *testing.T) {
	var found []string
	for seed := uint64(0); seed < 8 && found == nil; seed++ {
		synctest.Test(t, func(t *testing.T) {
			fake := harnesstest.New(harnesstest.Mistakes{})
			streams, err := nemesis.Families{"partition": nemesis.Default()["partition"]}.Parse("swarm", 0, 0)
			require.NoError(t, err)
			o, err := sunder.Run(t.Context(), harness.Test{
				Target: &resending{Fake: fake, nodes: map[string]node.Node{}, lost: map[string]lostAnswer{}},
				Fleet:  fake, Lanes: streams, Nodes: 3, Clients: 10, Rate: 200, Canaries: true,
				TimeLimit: 90 * time.Second, Seed: seed, Dir: t.TempDir(), Judge: noLiveCheck{},
			})
			require.NoError(t, err)
			found = o.Summary.Signatures
		})
	}
	require.Equal(t, []string{"linear/repeated-write"}, found)
}

// Under a light load, a long fault would otherwise begin without a write that could be resent.
func TestALongFaultBeginsWithWritesAtOneNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := runSlowCluster(t, true, 30*time.Millisecond, 90*time.Second, "swarm").History
		writes := map[string]int{}
		for _, f := range h.Notes().Faults {
			for c := range h.Calls() {
				since := c.Begin() - f.InForce
				if f.Healing-f.InForce > target.LongFault && c.F() != "read" && since >= 0 && since < time.Second/2 {
					writes[c.Node()]++
				}
			}
		}
		require.GreaterOrEqual(t, max(writes["n1"], writes["n2"], writes["n3"]), sunder.DefaultClients/2, writes)
	})
}

// noLiveCheck replaces the live checker, which cannot limit its share of the time on a fake clock.
type noLiveCheck struct{}

func (noLiveCheck) See(history.Event)                {}
func (noLiveCheck) Findings() <-chan history.Finding { return nil }
