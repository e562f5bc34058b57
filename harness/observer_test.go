package harness_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
)

// divergingTarget is a cluster whose last node briefly reports a different state, without any role change.
type divergingTarget struct{ *harnesstest.Fake }

func (f divergingTarget) Status(ctx context.Context, n node.Node) (history.Status, error) {
	s, err := f.Fake.Status(ctx, n)
	if n.Name() == "n5" && s.Applied > 500 && s.Applied < 600 {
		s.Hash += " and more"
	}
	return s, err
}

func TestStatusesShowADivergenceThatPasses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{})
		test := newTest(t, fake, "none")
		test.Target = divergingTarget{fake}
		_, results, err := run(t, t.Context(), test)
		require.NoError(t, err)
		require.Equal(t, checking.Invalid, results["state"].Verdict, results["state"].Why)
		require.Contains(t, results["state"].Why, "the odd one is n5")
	})
}

// laggingTarget is a cluster whose last node serves, but has applied nothing until some time.
type laggingTarget struct {
	*harnesstest.Fake
	until time.Time
}

func (f laggingTarget) behind(n node.Node) bool {
	return n.Name() == "n5" && time.Now().Before(f.until)
}

func (f laggingTarget) Status(ctx context.Context, n node.Node) (history.Status, error) {
	s, err := f.Fake.Status(ctx, n)
	if f.behind(n) {
		s.Applied, s.Hash = 0, "0"
	}
	return s, err
}

func (f laggingTarget) Hash(ctx context.Context, n node.Node, revision uint64) (history.Hash, error) {
	if f.behind(n) {
		return history.Hash{}, errors.New("it has no state yet")
	}
	return f.Fake.Hash(ctx, n, revision)
}

// NATS has taken 20 s to catch up after a partition, while its clients were served.
func TestALaggardHasTheRecoverTimeoutToCatchUp(t *testing.T) {
	verdicts := map[time.Duration]checking.Verdict{50 * time.Second: checking.Valid, time.Hour: checking.Unknown}
	for lag, want := range verdicts {
		synctest.Test(t, func(t *testing.T) {
			fake := harnesstest.New(harnesstest.Mistakes{})
			test := newTest(t, fake, "none")
			test.Target, test.RecoverTimeout = laggingTarget{fake, time.Now().Add(test.TimeLimit + lag)}, time.Minute
			_, results, err := run(t, t.Context(), test)
			require.NoError(t, err)
			require.Equal(t, want, results["state"].Verdict, "%v: %s", lag, results["state"].Why)
		})
	}
}

// silentTarget is a cluster with quick elections whose last node fails status requests for a while.
type silentTarget struct {
	*harnesstest.Fake
	mu      sync.Mutex
	refused []time.Time
}

func (*silentTarget) Timing() history.Timing { return history.Timing{Election: 80 * time.Millisecond} }

func (f *silentTarget) Status(ctx context.Context, n node.Node) (history.Status, error) {
	s, err := f.Fake.Status(ctx, n)
	f.mu.Lock()
	defer f.mu.Unlock()
	if n.Name() == "n5" && s.Applied > 500 && len(f.refused) < 2 {
		f.refused = append(f.refused, time.Now())
		return history.Status{}, errors.New("refused")
	}
	return s, err
}

func TestASilentNodeIsAskedAgainSoon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		target := &silentTarget{Fake: harnesstest.New(harnesstest.Mistakes{})}
		test := newTest(t, target.Fake, "none")
		test.Target = target
		_, _, err := run(t, t.Context(), test)
		require.NoError(t, err)
		require.Less(t, target.refused[1].Sub(target.refused[0]), target.Timing().Election/2)
	})
}

// triggers is a cluster whose second node logs that a planted bug was triggered.
type triggers struct{ *harnesstest.Fake }

func (f triggers) Launch(ctx context.Context, s node.Spec, log io.Writer) (node.Node, error) {
	if s.Name == "n2" {
		fmt.Fprintln(log, "sunder: planted bug triggered: forget")
	}
	return f.Fake.Launch(ctx, s, log)
}

func TestATriggeredBugIsRecordedAndChangesNoVerdict(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{})
		test := newTest(t, fake, "none")
		test.Fleet = triggers{fake}
		h, results, err := run(t, t.Context(), test)
		require.NoError(t, err)
		steps := h.Notes().LoggedSteps
		require.Len(t, steps, 1)
		require.Equal(t, "n2", steps[0].Node)
		require.Equal(t, history.Step{What: history.StepBugTriggered, Bug: "forget"}, steps[0].What)
		for _, r := range results {
			require.Equal(t, checking.Valid, r.Verdict, r.Why)
		}
	})
}
