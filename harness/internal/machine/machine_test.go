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
	before, ok := readProcess(os.Getpid())
	require.True(t, ok)
	for now := before; now.ticks < before.ticks+10; { // a tenth of a second of work
		now, ok = readProcess(os.Getpid())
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
	own := func() map[int]descendant { return readProcesses().descendants([]int{os.Getpid()}) }
	require.Eventually(t, func() bool { return own()[worker.Process.Pid].ticks > 0 }, 10*time.Second, 10*time.Millisecond)
	require.NotContains(t, own(), os.Getppid())
	require.InDelta(t, 1, m.Idle+m.Ours+m.Others, 0.01)
	_, ok = readProcess(-1)
	require.False(t, ok)
}

func TestUsageUnavailable(t *testing.T) {
	u := newUsage([]Process{nil})
	u.sample()
	var m history.Machine
	u.setShares(&m)
	require.Zero(t, m)
}

func TestTicksOfRun(t *testing.T) {
	const controller = 10
	table := processTable{
		1: {"init", 0, 1000}, 2: {"dockerd", 1, 1}, 3: {"stranger", 1, 1000},
		4: {"shim", 1, 2}, 5: {"sunder", 4, 4}, 6: {"etcd", 5, 8},
		controller: {"sunder", 1, 32}, 11: {"etcd", controller, 64}, 12: {"etcd", controller, 128},
	}
	for name, c := range map[string]struct {
		nodes, otherNodes []int
		runs              int
		want              uint64
	}{
		"processes":      {[]int{11, 12, 0}, nil, 1, 32 + 64 + 128},
		"a container":    {[]int{6}, nil, 1, 1 + 2 + 4 + 8 + 32 + 64 + 128},
		"parallel tests": {[]int{11}, []int{12}, 2, 16 + 64},
	} {
		require.Equal(t, c.want, table.ticksOfRun(nil, controller, c.nodes, c.otherNodes, c.runs), name)
	}
}
