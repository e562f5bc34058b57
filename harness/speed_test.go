package harness_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/workloads"
)

type fastTarget struct {
	*harnesstest.Fake
	speed int
}

func (t *fastTarget) SetSpeed(speed int) { t.speed = speed }

type fastFleet struct {
	*harnesstest.Fake
	speed  int
	origin time.Time
}

func (f *fastFleet) SetSpeed(speed int, origin time.Time) { f.speed, f.origin = speed, origin }

func TestSpeed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{})
		target, fleet, test := &fastTarget{Fake: fake}, &fastFleet{Fake: fake}, newTest(t, fake, "none")
		test.Speed = 11
		require.ErrorContains(t, test.Validate(), "from 1 to 10, got 11")
		test.Speed = 4
		require.ErrorContains(t, test.Validate(), "the target runs only at speed 1")
		test.Target = target
		require.ErrorIs(t, test.Validate(), capability.ErrUnsupported)
		test.Fleet = fleet

		locks := *test
		var err error
		locks.Workload, err = workloads.NewLock(workloads.DefaultTenures())
		require.NoError(t, err)
		require.ErrorContains(t, locks.Validate(), "locks and elections need speed 1")

		h, _, err := run(t, t.Context(), test)
		require.NoError(t, err)
		about := h.Notes().Test
		require.Equal(t, []int{4, 4, 4}, []int{target.speed, fleet.speed, about.Speed})
		require.True(t, fleet.origin.Equal(about.Started), "reports convert the times in logs by this origin")
	})
}
