package workloads

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/workload"
)

func TestVariableLoad(t *testing.T) {
	load, same, other := RandomLoad(7, 40), RandomLoad(7, 40), RandomLoad(8, 40)
	loads, crowds, differs, full, trickle, idle := map[float64]bool{}, map[workload.Routing]bool{}, false, false, false, false
	for at := time.Duration(0); at < 5*time.Minute; at += 50 * time.Millisecond {
		now := load(at)
		require.Equal(t, now, same(at))
		differs = differs || now != other(at)
		require.GreaterOrEqual(t, now.Clients, 1)
		require.LessOrEqual(t, now.Clients, 40)
		require.LessOrEqual(t, now.Rate, 5000.0)
		loads[now.Rate] = true
		crowds[now.Crowd] = true
		full, trickle, idle = full || now.Rate == 0, trickle || now.Rate > 2 && now.Rate < 100, idle || now.Rate == 2
	}
	require.True(t, differs && full && trickle && idle)
	require.Greater(t, len(loads), 10)
	require.Len(t, crowds, 3)
	require.Zero(t, load(0).Crowd)
	require.LessOrEqual(t, RandomLoad(1, 2)(0).Clients, 2)
}
