package harness_test

import (
	"context"
	"io"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
)

// hooked is a target and a fleet that calls a function before some of its methods.
type hooked struct {
	*harnesstest.Fake
	before func(method string)
}

func (h hooked) Launch(ctx context.Context, s node.Spec, log io.Writer) (node.Node, error) {
	h.before("Launch")
	return h.Fake.Launch(ctx, s, log)
}

func (h hooked) Ready(ctx context.Context, n node.Node) error {
	h.before("Ready")
	return h.Fake.Ready(ctx, n)
}

func (h hooked) Status(ctx context.Context, n node.Node) (history.Status, error) {
	h.before("Status")
	return h.Fake.Status(ctx, n)
}

func (h hooked) Shape(ctx context.Context, links map[node.Link]node.Impairment) error {
	h.before("Shape")
	return h.Fake.Shape(ctx, links)
}

// A panic in user code, on any goroutine, ends the run with an error rather than a violation.
func TestPanicsOfTargetsFleetsAndCallbacks(t *testing.T) {
	for _, c := range []struct {
		method string
		phase  history.Phase // the method panics from this phase on
	}{
		{"Launch", history.PhaseLaunch}, {"Ready", history.PhaseLaunch}, {"Status", history.PhaseLaunch},
		{"Ready", history.PhaseHeal}, {"Shape", history.PhaseLoad}, {"Progress", history.PhaseLoad},
	} {
		t.Run(c.method+" in "+string(c.phase), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				fake := harnesstest.New(harnesstest.Mistakes{})
				var armed atomic.Bool
				armed.Store(c.phase == history.PhaseLaunch)
				h := hooked{fake, func(method string) {
					if method == c.method && armed.Load() {
						panic("a planted mistake")
					}
				}}
				test := newTest(t, fake, "flaky")
				test.Target, test.Fleet = h, h
				test.Progress = func(p harness.Progress) {
					if p.Phase == c.phase {
						armed.Store(true)
					}
					h.before("Progress")
				}
				_, results, err := run(t, t.Context(), test)
				require.ErrorContains(t, err, "a planted mistake")
				for _, r := range results {
					require.NotEqual(t, checking.Invalid, r.Verdict, r.Why)
				}
			})
		})
	}
}
