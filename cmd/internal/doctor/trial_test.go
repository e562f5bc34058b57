package doctor

import (
	"context"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/nemesis"
)

// misread is a target whose file lacks the path of a read's value.
type misread struct{ *harnesstest.Fake }

type wholeBody struct{ *harnesstest.Client }

func (m misread) Dial(ctx context.Context, n node.Node) (target.Client, error) {
	c, err := m.Fake.Dial(ctx, n)
	if err != nil {
		return nil, err
	}
	return wholeBody{c.(*harnesstest.Client)}, nil
}

func (wholeBody) Read(context.Context, string) (*string, history.Stamp, error) {
	return new(`{"value":1}`), history.Stamp{}, nil
}

func TestTrial(t *testing.T) {
	for name, c := range map[string]struct {
		mistakes             harnesstest.Mistakes
		misreads             bool
		problem, last, wrong string
	}{
		"correct":     {last: "pause"},
		"wrong value": {misreads: true, problem: "read at n1: expected value 1", last: "faults"},
		"no restart":  {mistakes: harnesstest.Mistakes{NoRecovery: true}, problem: "did not recover", last: "kill"},
		"no start":    {mistakes: harnesstest.Mistakes{LaunchFails: true}, wrong: "out of paper"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				fake, all := harnesstest.New(c.mistakes), nemesis.Default()
				var target target.Target = fake
				if c.misreads {
					target = misread{fake}
				}
				test, err := sunder.WithDefaults(harness.Test{
					Target: target, Fleet: fake, Lanes: sunder.NoFaults(), Interactive: harness.NewInteractive(), Nodes: 3, Clients: 3,
					Rate: 20, TimeLimit: time.Hour, Dir: t.TempDir(),
				})
				require.NoError(t, err)
				var problems []string
				var last Step
				err = (&Trial{
					Test: &test, Families: nemesis.Families{"kill": all["kill"], "partition": all["partition"], "pause": all["pause"]},
					Report: func(s Step) {
						last = s
						if s.Problem != "" {
							problems = append(problems, s.What+": "+s.Problem)
						}
					},
				}).Run(t.Context())
				if c.wrong != "" {
					require.ErrorContains(t, err, c.wrong)
					return
				}
				require.NoError(t, err)
				require.Contains(t, last.What, c.last)
				require.Equal(t, c.problem == "", len(problems) == 0, problems)
				require.Contains(t, strings.Join(problems, "\n"), c.problem)
			})
		})
	}
}

func TestAnUnusualFaultThatBreaksTheSystemIsNotBlamedOnTheFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{NoRecovery: true})
		test, err := sunder.WithDefaults(harness.Test{
			Target: fake, Fleet: fake, Lanes: sunder.NoFaults(), Interactive: harness.NewInteractive(), Nodes: 3, Clients: 3,
			Rate: 20, TimeLimit: time.Hour, Dir: t.TempDir(),
		})
		require.NoError(t, err)
		var last Step
		trial := Trial{
			Test: &test, Families: nemesis.Families{"crash": nemesis.Default()["kill"]}, Report: func(s Step) { last = s },
		}
		require.NoError(t, trial.Run(t.Context()))
		require.Contains(t, last.Problem, "did not recover")
		require.True(t, last.Bug)
	})
}

func TestANodeThatExitsIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{NoRestart: true})
		test, err := sunder.WithDefaults(harness.Test{
			Target: fake, Fleet: fake, Lanes: sunder.NoFaults(), Interactive: harness.NewInteractive(), Nodes: 3, Clients: 3,
			Rate: 20, TimeLimit: time.Hour, Dir: t.TempDir(),
		})
		require.NoError(t, err)
		var steps []Step
		crash := nemesis.Default()["kill"]
		trial := Trial{
			Test: &test, Families: nemesis.Families{"crash": crash}, Report: func(s Step) { steps = append(steps, s) },
		}
		require.NoError(t, trial.Run(t.Context()))

		fault, exit := steps[len(steps)-2], steps[len(steps)-1]
		require.Contains(t, fault.Problem, crash.About)
		require.Contains(t, fault.What, exit.What)
		require.Equal(t, "exited by itself", exit.Understood)
	})
}

// idleRemover logs that it has members, and acknowledges a removal without doing anything.
type idleRemover struct{ *harnesstest.Fake }

func (r idleRemover) Launch(ctx context.Context, spec node.Spec, output io.Writer) (node.Node, error) {
	_, _ = io.WriteString(output, "added a member\n")
	return r.Fake.Launch(ctx, spec, output)
}

func (idleRemover) ReplaysChanges() bool                                       { return false }
func (idleRemover) MembersAfter(_ []byte, before int) (int, bool)              { return before + 1, true }
func (idleRemover) RemoveMember(context.Context, node.Node, node.Member) error { return nil }
func (idleRemover) AddMember(context.Context, node.Node, node.Member) error    { return nil }

func TestRequestsThatAreOnlyAcknowledged(t *testing.T) {
	for family, want := range map[string]string{
		"replace":  "acknowledged, but no member logged a removal",
		"snapshot": "acknowledged; the cluster still serves",
	} {
		synctest.Test(t, func(t *testing.T) {
			fake := idleRemover{harnesstest.New(harnesstest.Mistakes{})}
			test, err := sunder.WithDefaults(harness.Test{
				Target: fake, Fleet: fake, Lanes: sunder.NoFaults(), Interactive: harness.NewInteractive(), Nodes: 3, Clients: 3,
				Rate: 20, TimeLimit: time.Hour, Dir: t.TempDir(),
			})
			require.NoError(t, err)
			var last Step
			trial := Trial{
				Test: &test, Families: nemesis.Families{family: nemesis.Default()[family]}, Report: func(s Step) { last = s },
			}
			require.NoError(t, trial.Run(t.Context()))
			require.Equal(t, want, last.Understood)
			require.Equal(t, family == "replace", last.Problem != "")
		})
	}
}
