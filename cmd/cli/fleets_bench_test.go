//go:build linux && release

package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/harness/history"
)

// benchmarkRun runs etcd on three nodes without a limit on the rate, and returns the history.
func benchmarkRun(b *testing.B, flags string) *history.History {
	out := b.TempDir()
	code, text := ran(b, "", strings.Fields("run --target etcd --profile fixed --nodes 3 --rate 0 -o "+out+" "+flags)...)
	require.Equal(b, child.Valid, code, text)
	h, _, err := history.ReadDir(filepath.Join(out, "latest"))
	require.NoError(b, err)
	return h
}

// compareThroughput reports the calls a second without faults, with each of the flags. The runs alternate, so that other
// load on the machine affects all equally.
func compareThroughput(b *testing.B, fleets map[string]string) {
	const rounds, seconds = 3, 10
	calls := map[string]int{}
	for range rounds {
		for name, flags := range fleets {
			for c := range benchmarkRun(b, fmt.Sprintf("--nemesis none --time-limit %ds %s", seconds, flags)).Calls() {
				if c.Kind() == history.OK {
					calls[name]++
				}
			}
		}
	}
	for name, n := range calls {
		b.ReportMetric(float64(n)/rounds/seconds, name+"-calls/s")
	}
}

// BenchmarkSSH compares the throughput of etcd on three hosts with that in the netns fleet.
func BenchmarkSSH(b *testing.B) {
	if clitest.Isolated(b) {
		compareThroughput(b, map[string]string{"ssh": "--hosts " + newLab(b), "netns": "--fleet netns"})
	}
}

// BenchmarkContainers compares the docker fleet with netns: the throughput, and the median time to restart a killed
// node. It also reports the peak memory of an agent that has a tap and a disk that can fail.
func BenchmarkContainers(b *testing.B) {
	fleets := map[string]string{"docker": "--fleet docker", "netns": "--fleet netns"}
	compareThroughput(b, fleets)

	done, peak := make(chan struct{}), make(chan int)
	go func() {
		for most := 0; ; {
			select {
			case <-done:
				peak <- most
				return
			case <-time.After(time.Second):
				most = max(most, agentsPeakKB())
			}
		}
	}()
	for name, flags := range fleets {
		var restarts []time.Duration
		for _, f := range benchmarkRun(b, "--nemesis kill@one=500ms/2s+power=1s/1h --time-limit 30s "+flags).Notes().Faults {
			restarts = append(restarts, f.Healed-f.Healing)
		}
		require.NotEmpty(b, restarts)
		slices.Sort(restarts)
		b.ReportMetric(restarts[len(restarts)/2].Seconds()*1000, name+"-restart-ms")
	}
	close(done)
	b.ReportMetric(float64(<-peak)/1024, "agent-MB")
}

var peakMemory = regexp.MustCompile(`VmHWM:\s*(\d+) kB`)

// agentsPeakKB returns the largest resident memory that any running agent of a container has had.
func agentsPeakKB() (most int) {
	// A process may end at any time, so errors only mean that it is not found.
	dirs, _ := filepath.Glob("/proc/[0-9]*")
	for _, dir := range dirs {
		command, _ := os.ReadFile(dir + "/cmdline")
		status, _ := os.ReadFile(dir + "/status")
		if found := peakMemory.FindSubmatch(status); found != nil && strings.HasSuffix(string(command), "agent\x00container\x00") {
			kB, _ := strconv.Atoi(string(found[1]))
			most = max(most, kB)
		}
	}
	return most
}
