package clients

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
	"github.com/sunder-dev/sunder/harness/workload"
)

func TestTheLimitIsCorrectedInBothDirections(t *testing.T) {
	const measured, ms = 100, time.Millisecond
	p := &pacer{pool: &Pool{OpTimeout: time.Second}, baseline: 5 * ms}
	for name, c := range map[string]struct {
		limit              float64
		answered, timedOut int
		latency            time.Duration
		want               float64
	}{
		"used up":            {100, 95, 0, 6 * ms, 125},
		"not used up":        {100, 30, 0, 6 * ms, 100},
		"some time out":      {100, 95, 2, 6 * ms, 100},
		"slower":             {200, 190, 0, 20 * ms, 160},
		"slower as measured": {100, 95, 0, 20 * ms, 100},
		"overloaded":         {100, 20, 0, 500 * ms, 50},
		"down":               {6, 0, 5, 0, minPace},
		"back":               {20, 20, 0, 20 * ms, 40},
		"idle":               {20, 0, 0, 0, 20},
	} {
		w := callWindow{answered: c.answered, timedOut: c.timedOut, waited: time.Duration(c.answered) * c.latency}
		require.InDelta(t, c.want, p.correct(c.limit, measured, w), 0.01, name)
	}
}

func TestTheStartOfDriversIsNotMeasured(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &store{adapts: true, answer: func(string, string) error { return nil }}
		s.dial = func(ctx context.Context, member string) error {
			if member != "n1" && !wait.Sleep(ctx, 3*time.Second) {
				return ctx.Err()
			}
			return nil
		}
		pool, recorded := s.pool(t)
		pool.Load = fullLoad(pool)
		stop := pool.Start(t.Context(), time.Now())
		pool.AwaitMeasurement(t.Context())
		stop()
		require.Zero(t, pool.Fail.Load())
		require.InEpsilon(t, float64(pool.Clients)/storeLatency.Seconds(), recorded().Notes().Capacity.Throughput, 0.1)
	})
}

func fullLoad(pool *Pool) workload.VariableLoad {
	return func(time.Duration) workload.Load { return workload.Load{Clients: pool.Clients} }
}

func TestAStoreThatServesAtItsLeaderIsMeasured(t *testing.T) {
	for seed := range uint64(12) {
		synctest.Test(t, func(t *testing.T) {
			s := &store{adapts: true, byLeader: true, reads: 0.9, answer: func(member, _ string) error {
				if member != "n3" {
					return target.ErrNotApplied
				}
				return nil
			}}
			pool, recorded := s.pool(t)
			pool.Clients, pool.TimeLimit, pool.Seed = []int{35, 2}[seed%2], 15*time.Second, seed
			pool.groups = newClientGroups(pool.Config)
			pool.Load = fullLoad(pool)
			stop := pool.Start(t.Context(), time.Now())
			pool.AwaitMeasurement(t.Context())
			stop()
			capacity := float64(pool.Clients) / storeLatency.Seconds()
			require.Greater(t, recorded().Notes().Capacity.Throughput, capacity/2, "seed %d", seed)
		})
	}
}

func TestAStoreThatServesLateIsMeasuredAgain(t *testing.T) {
	// The measurement ends after 20 s: before the first answer, or during its first step.
	for _, late := range []time.Duration{25 * time.Second, 20*time.Second - paceStep*3/4} {
		synctest.Test(t, func(t *testing.T) {
			serves := time.Now().Add(late)
			s := &store{adapts: true, answer: func(string, string) error {
				if time.Now().Before(serves) {
					return target.ErrNotApplied
				}
				return nil
			}}
			pool, recorded := s.pool(t)
			pool.TimeLimit = time.Minute
			pool.Load = fullLoad(pool)
			stop := pool.Start(t.Context(), time.Now())
			time.Sleep(32 * time.Second)
			limit := pool.pacer.pace(workload.Load{}).Rate
			stop()
			require.Zero(t, recorded().Notes().Capacity.Throughput)
			require.Greater(t, limit, float64(pool.Clients)/storeLatency.Seconds()/3)
		})
	}
}

func TestEasingLimitsOnlyAVariableLoad(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		variable := &Pool{Clients: 4}
		variable.Load = fullLoad(variable)
		fixed := &Pool{Clients: 4, Rate: 2000}
		fixed.Ease(0, 100)
		end := variable.Ease(time.Second, 100)
		require.Zero(t, variable.load().Rate, "no limit yet")

		time.Sleep(2 * time.Second)
		variable.Ease(0, 5)()
		require.Equal(t, workload.Load{Rate: 100, Clients: 4}, variable.load())
		require.Equal(t, workload.Load{Rate: 2000, Clients: 4}, fixed.load())

		variable.FaultsEnded()
		require.Equal(t, workload.Load{Rate: 100, Clients: 4}, variable.load())
		end()
		require.Zero(t, variable.load().Rate)
	})
}
