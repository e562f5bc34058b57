package harness_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/cluster"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
)

// staged is a target and a fleet whose nodes are ready a second after their launch. Its members start in order, after
// the two nodes of a role.
type staged struct {
	target.Target
	node.Fleet
	began time.Time

	mu       sync.Mutex
	launched map[string]time.Duration
	setUp    []time.Duration
}

func (*staged) Can() []capability.Name { return nil }
func (*staged) StartsInOrder() bool    { return true }

func (s *staged) Roles() []target.NodeRole {
	return []target.NodeRole{{Name: "store", Nodes: 2, Spec: s.Spec, Ready: s.Ready}}
}

func (s *staged) Launch(ctx context.Context, spec node.Spec, log io.Writer) (node.Node, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.launched[spec.Name] = time.Since(s.began)
	return s.Fleet.Launch(ctx, spec, log)
}

func (s *staged) Ready(_ context.Context, n node.Node) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Since(s.began) < s.launched[n.Name()]+time.Second {
		return errors.New("not yet")
	}
	return nil
}

func (s *staged) SetUp(context.Context, []node.Node) error {
	s.setUp = append(s.setUp, time.Since(s.began))
	return nil
}

func TestOrderOfTheLaunch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{})
		s := &staged{Target: fake, Fleet: fake, began: time.Now(), launched: map[string]time.Duration{}}
		c := cluster.New(s, s, node.Names(3), func(string) {})
		require.NoError(t, c.Launch(t.Context(), 1, func(string) io.Writer { return io.Discard }))
		require.NoError(t, c.Serving(t.Context()))
		require.NoError(t, c.Serving(t.Context()))
		require.NoError(t, c.Close())
		require.Equal(t, map[string]time.Duration{
			"store-1": 0, "store-2": 0, "n1": time.Second, "n2": 2 * time.Second, "n3": 3 * time.Second,
		}, s.launched)
		require.Equal(t, []time.Duration{4 * time.Second}, s.setUp)
	})
}

// slowFleet needs some time to create its network.
type slowFleet struct {
	*harnesstest.Fake
	needs time.Duration
}

func (f slowFleet) Plan(ctx context.Context, nodes, ports []string) error {
	if !wait.Sleep(ctx, f.needs) {
		return ctx.Err()
	}
	return f.Fake.Plan(ctx, nodes, ports)
}

func TestTheFleetHasATimeoutOfItsOwn(t *testing.T) {
	for _, c := range []struct {
		name           string
		needs, timeout time.Duration
		want           error
	}{
		{"slower than the launch timeout", time.Minute, 10 * time.Second, nil},
		{"hung", time.Hour, 10 * time.Second, context.DeadlineExceeded},
		{"within a long launch timeout", 5 * time.Minute, 6 * time.Minute, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				fake := harnesstest.New(harnesstest.Mistakes{})
				test := newTest(t, fake, "none")
				test.Fleet = slowFleet{fake, c.needs}
				test.LaunchTimeout = c.timeout
				test.TimeLimit = time.Second
				require.ErrorIs(t, harness.Run(t.Context(), test), c.want)
			})
		})
	}
}

type withRole struct{ *harnesstest.Fake }

func (w withRole) Roles() []target.NodeRole {
	ready := func(context.Context, node.Node) error { return nil }
	return []target.NodeRole{{Name: "store", Nodes: 3, Spec: w.Spec, Ready: ready}}
}

func TestFaultsAtARole(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{})
		test := newTest(t, fake, "kill@store.majority,partition:isolate@leader")
		test.Target = withRole{fake}
		h, results, err := run(t, t.Context(), test)
		require.NoError(t, err)
		require.Equal(t, checking.Valid, results["linear"].Verdict)
		require.NoError(t, h.Notes().Err())
		seen := map[string]bool{}
		for _, f := range h.Notes().Faults {
			require.True(t, f.Confirmed, f.Err)
			seen[f.F] = true
			if f.F == "kill" {
				require.Len(t, f.Impact.Down, 2)
				require.Subset(t, []string{"store-1", "store-2", "store-3"}, f.Impact.Down)
			} else {
				require.Len(t, f.Impact.Cut, 2*(4+3), "the leader is cut off from members and from the role")
			}
		}
		require.Len(t, seen, 2)
	})
}

// logging is a target without a status.
type logging struct {
	target.Target
	target.ClaimParser
}

func TestALeaderKnownOnlyFromItsLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{})
		fake.Claims = false
		c := cluster.New(logging{fake, fake}, fake, node.Names(3), func(string) {})
		require.NoError(t, c.Launch(t.Context(), 1, func(string) io.Writer { return io.Discard }))
		require.NoError(t, c.Serving(t.Context()))
		require.Empty(t, c.View(t.Context()).Leaders)
		fake.Print("n3", "leader 1")
		fake.Print("n2", "leader 2")
		require.Equal(t, []string{"n2"}, c.View(t.Context()).Leaders)

		in := c.NewInjection()
		require.NoError(t, in.Hold(t.Context(), node.State{
			Name: "killed", Ends: true,
			Enter: func(ctx context.Context, n node.Node) error { return n.Kill(ctx) },
			Leave: func(ctx context.Context, n node.Node) error { return n.Start(ctx) },
		}, "n2"))
		require.Empty(t, c.View(t.Context()).Leaders, "n3 was deposed")
		require.NoError(t, in.Heal(t.Context()))
		require.Empty(t, c.View(t.Context()).Leaders, "the new process has claimed nothing")
		require.NoError(t, c.Close())
	})
}

// redirecting is a target in which only one node serves, until a deadline.
type redirecting struct {
	*harnesstest.Fake
	declared bool
	until    time.Time
}

func (r redirecting) OnlyLeaderServes() bool { return r.declared }

func (r redirecting) Dial(ctx context.Context, n node.Node) (target.Client, error) {
	if n.Name() != "n4" || time.Now().After(r.until) {
		return nil, fmt.Errorf("MOVED from %s", n.Name())
	}
	return r.Fake.Dial(ctx, n)
}

func TestFinalReadsWhereOnlyTheLeaderServes(t *testing.T) {
	for _, c := range []struct {
		declared bool
		serves   time.Duration
		verdict  checking.Verdict
		why      string
	}{
		{true, time.Hour, checking.Valid, "succeeded"},
		{false, time.Hour, checking.Unknown, "every member must answer"},
		{true, 29 * time.Second, checking.Unknown, "never succeeded at any member"},
	} {
		synctest.Test(t, func(t *testing.T) {
			fake := harnesstest.New(harnesstest.Mistakes{})
			test := newTest(t, fake, "none")
			test.Target, test.MinRate = redirecting{fake, c.declared, time.Now().Add(c.serves)}, 1
			h, results, err := run(t, t.Context(), test)
			require.NoError(t, err)
			require.Equal(t, c.verdict, results["progress"].Verdict, results["progress"].Why)
			require.Contains(t, results["progress"].Why, c.why)
			require.Equal(t, c.declared, h.Notes().Last.AnyMember)
		})
	}
}

// deadlocked is a target whose follower n2 stops refusing calls at some time, although it stays ready.
type deadlocked struct {
	redirecting
	since time.Time
}

func (d deadlocked) Dial(ctx context.Context, n node.Node) (target.Client, error) {
	if n.Name() == "n2" && time.Now().After(d.since) {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return d.redirecting.Dial(ctx, n)
}

func TestAFollowerThatHangs(t *testing.T) {
	for after, want := range map[time.Duration]checking.Verdict{29 * time.Second: checking.Invalid, time.Hour: checking.Valid} {
		synctest.Test(t, func(t *testing.T) {
			fake := harnesstest.New(harnesstest.Mistakes{})
			test := newTest(t, fake, "none")
			test.Target = deadlocked{redirecting{fake, true, time.Now().Add(time.Hour)}, time.Now().Add(after)}
			_, results, err := run(t, t.Context(), test)
			require.NoError(t, err)
			require.Equal(t, want, results["recovery"].Verdict, results["recovery"].Why)
			for _, f := range results["recovery"].Findings {
				require.Equal(t, []string{"n2"}, f.Nodes)
			}
		})
	}
}

// brokenStandby is a target in which only the leader serves, and n5 is never ready again after the launch.
type brokenStandby struct {
	*harnesstest.Fake
	since time.Time
}

func (brokenStandby) OnlyLeaderServes() bool { return true }

func (b brokenStandby) Ready(ctx context.Context, n node.Node) error {
	if n.Name() == "n5" && time.Now().After(b.since) {
		return errors.New("it needs a manual repair")
	}
	return b.Fake.Ready(ctx, n)
}

func TestFinalReadsDoNotNeedAStandby(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{})
		test := newTest(t, fake, "none")
		test.Target = brokenStandby{fake, time.Now().Add(test.LaunchTimeout)}
		h, results, err := run(t, t.Context(), test)
		require.NoError(t, err)
		require.Equal(t, checking.Invalid, results["recovery"].Verdict)
		require.Contains(t, results["recovery"].Why, "n5 is not ready: it needs a manual repair")

		final, ok := h.Notes().Phase(history.PhaseFinal)
		require.True(t, ok)
		answered := 0
		for c := range h.Calls() {
			if c.Begin() >= final.From && c.Kind() == history.OK {
				answered++
			}
		}
		require.Positive(t, answered)
		require.Len(t, h.Notes().Last.Calls, answered)
	})
}

// rejecting is a target that refuses its settings in a line that begins with "bad".
type rejecting struct{ *harnesstest.Fake }

func (rejecting) ParseRejection(line []byte) (string, bool) {
	return string(line), bytes.HasPrefix(line, []byte("bad"))
}

func TestARejectionOfSettingsIsQuoted(t *testing.T) {
	for line, rejected := range map[string]bool{"bad flag": true, "out of memory": false} {
		synctest.Test(t, func(t *testing.T) {
			fake := harnesstest.New(harnesstest.Mistakes{})
			c := cluster.New(rejecting{fake}, fake, node.Names(3), func(string) {})
			require.NoError(t, c.Launch(t.Context(), 1, func(string) io.Writer { return io.Discard }))
			fake.Print("n2", line)
			require.NoError(t, c.Node("n2").Kill(t.Context()))
			synctest.Wait()
			err := c.Serving(t.Context())
			require.Error(t, err)
			require.Equal(t, rejected, errors.Is(err, target.ErrRejected), err)
			require.Equal(t, rejected, strings.HasSuffix(err.Error(), "n2 said\n  | bad flag"), err)
			require.NoError(t, c.Close())
		})
	}
}

// rejectingLater is a target whose member n1 rejects its settings after the launch, and then prints a usage text.
type rejectingLater struct {
	rejecting
	armed *atomic.Bool
}

func (r rejectingLater) Ready(ctx context.Context, n node.Node) error {
	if n.Name() == "n1" && r.armed.Load() {
		r.Print("n1", "bad flag")
		for range 20 {
			r.Print("n1", "usage")
		}
		return errors.Join(errors.New("it has exited"), n.Kill(ctx))
	}
	return r.Fake.Ready(ctx, n)
}

// As in an upgrade whose second version lacks a flag.
func TestALaterRejectionIsAQuotedResult(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{})
		test := newTest(t, fake, "none")
		armed := new(atomic.Bool)
		test.Target = rejectingLater{rejecting{fake}, armed}
		time.AfterFunc(time.Second, func() { armed.Store(true) })
		_, results, err := run(t, t.Context(), test)
		require.NoError(t, err)
		require.Equal(t, checking.Invalid, results["recovery"].Verdict)
		require.Contains(t, results["recovery"].Why, "it logged bad flag")
	})
}
