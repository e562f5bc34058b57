package harness_test

import (
	"context"
	"encoding/json"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
	"github.com/sunder-dev/sunder/workloads"
)

// notifying is a fake with local waits. Its n3 tells a blocked client of a change only after a delay.
type notifying struct {
	wedging
	delay time.Duration
}

func (f notifying) Dial(ctx context.Context, n node.Node) (target.Client, error) {
	c, err := f.Fake.Dial(ctx, n)
	if err != nil {
		return nil, err
	}
	client := localClient{Client: c.(*harnesstest.Client)}
	if n.Name() == "n3" {
		client.delay = f.delay
	}
	return client, nil
}

type localClient struct {
	*harnesstest.Client
	delay time.Duration
}

func (c localClient) AwaitLocal(
	ctx context.Context, key string, version uint64, patience time.Duration,
) (*string, history.Stamp, error) {
	began := time.Now()
	value, at, err := c.Read(ctx, key)
	for err == nil && at.Version <= version && time.Since(began) < patience {
		wait.Sleep(ctx, 10*time.Millisecond)
		value, at, err = c.Read(ctx, key)
		if at.Version > version {
			wait.Sleep(ctx, min(c.delay, patience-time.Since(began)))
		}
		if ctx.Err() != nil {
			return nil, history.Stamp{}, ctx.Err()
		}
	}
	return value, at, err
}

func runWaiters(t *testing.T, delay time.Duration, director fault.Director) (*history.History, checking.Result) {
	h, recovery := runWedging(t, wedging{}, "none", func(o *testOptions) {
		o.timeLimit = 12 * time.Second
		o.director = director
		o.adjust = func(test *harness.Test, w wedging) {
			waits, err := workloads.NewWait(4, 1)
			require.NoError(t, err)
			test.Workload = waits
			test.Target = notifying{w, delay}
			test.Canaries = true
			test.About.Checkers = append(test.About.Checkers, "wakeup")
		}
	})
	require.Equal(t, checking.Valid, recovery.Verdict, recovery.Why)

	results := judge(t, h)
	require.Equal(t, checking.Valid, results["linear"].Verdict, results["linear"].Why)
	return h, results["wakeup"]
}

func TestWaitersFindAMemberThatDoesNotNotify(t *testing.T) {
	for name, tt := range map[string]struct {
		delay time.Duration
		want  checking.Verdict
	}{
		"prompt": {0, checking.Valid},
		"slow":   {1500 * time.Millisecond, checking.Valid},
		"late":   {3 * time.Second, checking.Invalid},
		"silent": {time.Hour, checking.Invalid},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				h, r := runWaiters(t, tt.delay, nil)
				require.Equal(t, tt.want, r.Verdict, r.Why)
				require.Less(t, h.End(), 25*time.Second, "the probe ends a silent wait")
				if tt.want == checking.Invalid {
					require.Contains(t, r.Why, "n3 did not wake")
				}
			})
		})
	}
}

func TestAProbeWakesWaitsThatOutlastedAFault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		director := inTurn(
			fault.Move{Start: delays("n2", "n3")}, fault.Move{Heal: []int{0}}, fault.Move{Probe: node.Names(5)},
		)
		h, r := runWaiters(t, 0, director)
		require.Equal(t, checking.Valid, r.Verdict, r.Why)

		delayed, probe := h.Notes().Faults[0], h.Notes().Probes[0]
		var woken []string
		for c := range h.Calls() {
			var reported history.Woken
			local := c.F() == "await" && json.Unmarshal(c.Answer().Text(), &reported) == nil && reported.Local
			if local && reported.Woken && c.Begin() <= delayed.Began && delayed.Healed <= c.End() && c.End() <= probe.At {
				woken = append(woken, c.Node())
			}
		}
		slices.Sort(woken)
		require.Equal(t, node.Names(5), woken)
	})
}
