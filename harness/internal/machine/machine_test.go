package machine

import (
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

func TestLateness(t *testing.T) {
	var l histogram
	require.Zero(t, l.quantile(0.99))
	for range 985 {
		l.add(90 * time.Microsecond)
	}
	for range 14 {
		l.add(40 * time.Millisecond)
	}
	l.add(3 * time.Second)
	require.Equal(t, 128*time.Microsecond, l.quantile(0.5), "a bound that is a power of two")
	require.Equal(t, 65536*time.Microsecond, l.quantile(0.99))
	require.Equal(t, 3*time.Second, l.quantile(0.9999))
	require.Equal(t, 3*time.Second, l.max)
}

// The CPU time of this process and its children counts as the run's own.
func TestUsage(t *testing.T) {
	if _, _, ok := machineTicks(); !ok {
		t.Skip("there is no /proc")
	}
	u := newUsage(nil)
	_, before, ok := processTicks(os.Getpid())
	require.True(t, ok)
	for now := before; now < before+10; { // a tenth of a second of work
		_, now, ok = processTicks(os.Getpid())
		require.True(t, ok)
	}
	u.sample()
	var m history.Machine
	u.setShares(&m)
	require.Positive(t, m.Ours)

	worker := exec.Command("sh", "-c", "while :; do :; done") // a child's time counts as ours
	require.NoError(t, worker.Start())
	defer func() { _ = worker.Wait() }()
	defer func() { require.NoError(t, worker.Process.Kill()) }()
	require.Eventually(t, func() bool { return u.ticksOfRun()[worker.Process.Pid] > 0 }, 10*time.Second, 10*time.Millisecond)
	require.NotContains(t, u.ticksOfRun(), os.Getppid())
	require.InDelta(t, 1, m.Idle+m.Ours+m.Others, 0.01)
	_, _, ok = processTicks(-1)
	require.False(t, ok)
}

func TestUsageUnavailable(t *testing.T) {
	u := newUsage([]Process{nil})
	u.sample()
	var m history.Machine
	u.setShares(&m)
	require.Zero(t, m)
}
