package harness_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
)

// upgradable is an in-memory cluster that may refuse to prepare a version, or to adopt it.
type upgradable struct {
	*harnesstest.Fake
	prepare, adopt error
}

func (u upgradable) Can() []capability.Name                                    { return append(u.Fake.Can(), capability.RollVersions) }
func (u upgradable) PrepareVersion(context.Context, []node.Node, string) error { return u.prepare }
func (u upgradable) ClusterRuns(context.Context, node.Node, string) error      { return u.adopt }

// The time limit is too short for five members, so the run must go on until its upgrade is complete.
func TestUpgrade(t *testing.T) {
	never := errors.New("never")
	for name, c := range map[string]struct {
		prepare, adopt error
		left           int
		want           checking.Verdict
	}{
		"complete":    {want: checking.Valid},
		"refused":     {prepare: never, left: 5, want: checking.Unknown},
		"not adopted": {adopt: never, want: checking.Invalid},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				fake := harnesstest.New(harnesstest.Mistakes{})
				test := newTest(t, fake, "upgrade=1s/3s")
				test.Target, test.TimeLimit, test.Rate = upgradable{fake, c.prepare, c.adopt}, 5*time.Second, 20
				test.About.Checkers = []string{"upgrade"}
				h, results, err := run(t, t.Context(), test)
				require.NoError(t, err)
				require.Len(t, h.Notes().Upgrade.Left, c.left)
				require.Equal(t, c.want, results["upgrade"].Verdict, results["upgrade"].Why)

				if c.want == checking.Invalid {
					h.Notes().Interference = &history.Interference{Why: "n1 was disconnected"}
					require.Equal(t, checking.Unknown, judge(t, h)["upgrade"].Verdict, "another program may be the cause")
				}
			})
		})
	}
}
