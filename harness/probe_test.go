package harness_test

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync/atomic"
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
	"github.com/sunder-dev/sunder/nemesis"
)

// wedging is a fake that promises that a majority serves. Its flaw runs before each write and compare-and-set, from the
// third second on.
type wedging struct {
	*harnesstest.Fake
	flaw                 func(ctx context.Context, f, member string) error
	onlyLeader, adaptive bool
	from                 time.Time
}

func (wedging) MajorityServes() bool     { return true }
func (w wedging) OnlyLeaderServes() bool { return w.onlyLeader }
func (w wedging) Adapts() bool           { return w.adaptive }

func (w wedging) Dial(ctx context.Context, n node.Node) (target.Client, error) {
	c, err := w.Fake.Dial(ctx, n)
	if err != nil || w.flaw == nil {
		return c, err
	}
	return wedgingClient{c.(*harnesstest.Client), w, n.Name()}, nil
}

type wedgingClient struct {
	*harnesstest.Client
	target wedging
	member string
}

func (c wedgingClient) before(ctx context.Context, f string) error {
	if time.Now().Before(c.target.from) {
		return nil
	}
	return c.target.flaw(ctx, f, c.member)
}

func (c wedgingClient) Write(ctx context.Context, key, value string) (history.Stamp, error) {
	if err := c.before(ctx, "write"); err != nil {
		return history.Stamp{}, err
	}
	return c.Client.Write(ctx, key, value)
}

func (c wedgingClient) CompareAndSet(ctx context.Context, key, old, value string) (history.Stamp, error) {
	if err := c.before(ctx, "cas"); err != nil {
		return history.Stamp{}, err
	}
	return c.Client.CompareAndSet(ctx, key, old, value)
}

// at returns a flaw of n3 for some operation, or for all if that is empty.
func at(operation string, flaw func(context.Context) error) func(context.Context, string, string) error {
	return func(ctx context.Context, f, member string) error {
		if member == "n3" && (operation == "" || f == operation) {
			return flaw(ctx)
		}
		return nil
	}
}

func hang(ctx context.Context) error {
	<-ctx.Done()
	return ctx.Err()
}

func refuse(context.Context) error { return errors.Join(errors.New("busy"), target.ErrNotApplied) }

func beSlow(ctx context.Context) error {
	wait.Sleep(ctx, 2*time.Second)
	return ctx.Err()
}

func runWedging(t *testing.T, w wedging, spec string, change func(*testOptions)) (*history.History, checking.Result) {
	w.Fake = harnesstest.New(harnesstest.Mistakes{})
	w.from = time.Now().Add(3 * time.Second)
	test := newTest(t, w.Fake, spec)
	test.Target = w
	options := testOptions{timeLimit: 5 * time.Second}
	if change != nil {
		change(&options)
	}
	test.TimeLimit = options.timeLimit
	test.Roam = options.roam
	if options.director != nil {
		kinds := maps.Clone(nemesis.Default()["kill"].Deeds)
		maps.Copy(kinds, nemesis.Default()["replace"].Deeds)
		maps.Copy(kinds, nemesis.Default()["delay"].Deeds)
		test.Lanes = []fault.Stream{{
			Name: "plan", Deeds: kinds, Direct: func() fault.Director { return options.director },
		}}
	}
	if options.adjust != nil {
		options.adjust(test, w)
	}
	h, _, err := run(t, t.Context(), test)
	require.NoError(t, err)
	h.Notes().Machine = nil // a busy test machine must not excuse the flaw
	return h, judge(t, h)["recovery"]
}

type testOptions struct {
	timeLimit time.Duration
	roam      bool
	director  fault.Director
	adjust    func(*harness.Test, wedging)
}

func TestEachMemberIsProbedAtTheEnd(t *testing.T) {
	for name, tt := range map[string]struct {
		target       wedging
		why, variant string
	}{
		"correct":         {wedging{}, "answered 1 probe", ""},
		"one kind hangs":  {wedging{flaw: at("cas", hang)}, "n3 answered no cas for", "stuck-cas"},
		"writes hang":     {wedging{flaw: at("", hang)}, "n3 answered no cas or write for", "stuck-writes"},
		"one kind fails":  {wedging{flaw: at("write", refuse)}, "ended with \"busy", "stuck-write"},
		"only slow":       {wedging{flaw: at("write", beSlow)}, "answered 1 probe", ""},
		"a follower":      {wedging{flaw: at("", hang), onlyLeader: true}, "answered 1 probe", ""},
		"unknown errors":  {wedging{flaw: at("write", refuse), adaptive: true}, "answered 1 probe", ""},
		"unknown, silent": {wedging{flaw: at("write", hang), adaptive: true}, "n3 answered no write for", "stuck-write"},
	} {
		for _, roam := range []bool{false, true} {
			t.Run(name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					h, r := runWedging(t, tt.target, "none", func(o *testOptions) { o.roam = roam })
					require.Contains(t, r.Why, tt.why)
					if tt.variant == "" {
						require.Equal(t, checking.Valid, r.Verdict, r.Why)
						return
					}
					require.Equal(t, checking.Invalid, r.Verdict, r.Why)
					require.Equal(t, "recovery/no-recovery/"+tt.variant, r.Findings[0].Signature)
					require.Equal(t, []string{"n3"}, r.Findings[0].Nodes)
					require.Len(t, h.Notes().Hangs, 5, "the nodes were asked for their stacks")
				})
			})
		}
	}
}

func TestAStuckClusterGetsNoMoreFaults(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, r := runWedging(t, wedging{flaw: at("cas", hang)}, "watch", func(o *testOptions) { o.timeLimit = time.Hour })
		require.Equal(t, checking.Invalid, r.Verdict, r.Why)
		require.Less(t, h.End(), 10*time.Minute)
	})
}

func TestACorrectMajorityServes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, r := runWedging(t, wedging{}, "watch", func(o *testOptions) { o.timeLimit = 30 * time.Second })
		require.Equal(t, checking.Valid, r.Verdict, r.Why)
		require.Contains(t, r.Why, "a majority served without the others")
	})
}

// The probe keeps the minority down beyond the time limit, although its return would cure the cluster.
func TestAMajorityThatNeedsTheMinority(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var killed atomic.Bool
		director := &plan{
			moves: []fault.Move{{Wait: 3 * time.Second}, {Start: kills("n5"), Wait: time.Hour}, {Probe: node.Names(4)}},
			after: map[int]func(fault.View) bool{2: func(v fault.View) bool {
				killed.Store(!v.Active[0].Changing)
				return killed.Load()
			}},
		}
		var w wedging
		started := time.Now()
		w.flaw = func(ctx context.Context, _, _ string) error {
			if killed.Load() && time.Since(started) < 19*time.Second {
				return hang(ctx)
			}
			return nil
		}
		_, r := runWedging(t, w, "none", func(o *testOptions) {
			o.timeLimit = 8 * time.Second
			o.director = director
		})
		require.Equal(t, checking.Invalid, r.Verdict, r.Why)
		require.Equal(t, "recovery/no-recovery/majority-cannot-write", r.Findings[0].Signature)
		require.Contains(t, r.Why, "with n5 down or cut off, n1, n2, n3 and n4 committed nothing")
	})
}

// Without a quorum, the heal of a replacement leaves its member down until the last heal.
func TestAMemberThatAwaitsItsRemovalIsNotProbed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		three := []string{"n1", "n3", "n4"}
		kill := &fault.Fault{Family: "kill", Nodes: three, Deeds: []fault.Action{{Kind: "kill", Nodes: three}}}
		n2 := []string{"n2"}
		replace := &fault.Fault{Family: "replace", Nodes: n2, Deeds: []fault.Action{{Kind: "replace", Nodes: n2}}}
		director := &plan{
			moves: []fault.Move{
				{Start: kill}, {Start: replace}, {Heal: []int{1}}, {Heal: []int{0}}, {Probe: node.Names(5)},
			},
			after: map[int]func(fault.View) bool{},
		}
		for move, faults := range []int{0, 1, 2, 1, 0} {
			director.after[move] = func(v fault.View) bool {
				changing := slices.ContainsFunc(v.Active, func(f fault.Active) bool { return f.Changing })
				return len(v.Active) == faults && !changing
			}
		}
		_, r := runWedging(t, wedging{}, "none", func(o *testOptions) {
			o.timeLimit = time.Minute
			o.director = director
		})
		require.Equal(t, checking.Valid, r.Verdict, r.Why)
		require.Contains(t, r.Why, "answered 2 probes")
	})
}

func TestAFailedProbeShortensTheLoad(t *testing.T) {
	for limit, shortened := range map[time.Duration]bool{5 * time.Second: false, time.Hour: true} {
		synctest.Test(t, func(t *testing.T) {
			h, r := runWedging(t, wedging{flaw: at("cas", hang)}, "watch", func(o *testOptions) { o.timeLimit = limit })
			require.Equal(t, checking.Invalid, r.Verdict, r.Why)
			require.Equal(t, shortened, h.Notes().Shortened() != "", limit)
		})
	}
}
