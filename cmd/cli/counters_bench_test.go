//go:build linux && release

package cli

import (
	"flag"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/harness/history"
)

var uncounted = flag.String("counters.baseline", "", "absolute path of an etcd or consul without counters of blocks")

// BenchmarkCounters reports the servers' CPU time for each call, with and without the counters of blocks. The runs
// alternate, and have one rate, so that the servers batch their work alike.
func BenchmarkCounters(b *testing.B) {
	if *uncounted == "" {
		b.Skip("it needs -counters.baseline")
	}
	server := filepath.Base(*uncounted)
	code, text := ran(b, "", "build", server)
	require.Equal(b, child.Valid, code, text)
	words := strings.Fields(text)
	programs := map[string]string{"baseline": *uncounted, "counted": words[len(words)-1]}

	const rounds = 4
	calls := map[string]int{}
	used := map[string]time.Duration{}
	for range rounds {
		for name, program := range programs {
			stop := watchCPUTime(program)
			h := benchmarkRun(b, "--nemesis none --rate 600 --time-limit 8s --seed 1 --target "+server+" --program "+program)
			used[name] += stop()
			for c := range h.Calls() {
				if c.Kind() == history.OK {
					calls[name]++
				}
			}
		}
	}
	for name := range programs {
		require.Positive(b, used[name])
		b.ReportMetric(float64(used[name].Microseconds())/float64(calls[name]), name+"-µs/call")
	}
}

// watchCPUTime follows the processes of a program until stop returns the sum of their CPU times.
func watchCPUTime(program string) (stop func() time.Duration) {
	result := make(chan time.Duration)
	go func() {
		byProcess := map[string]time.Duration{}
		var sum time.Duration
		for {
			select {
			case result <- sum:
				return
			case <-time.After(100 * time.Millisecond):
			}
			dirs, _ := filepath.Glob("/proc/[0-9]*") // the pattern is valid
			for _, dir := range dirs {
				if exe, _ := os.Readlink(dir + "/exe"); exe == program {
					grown := max(cpuTime(dir)-byProcess[dir], 0)
					byProcess[dir] += grown
					sum += grown
				}
			}
		}
	}()
	return func() time.Duration { return <-result }
}

// cpuTime returns the CPU time of the process with a directory in /proc, or 0 if it has ended.
func cpuTime(dir string) time.Duration {
	const userField, systemField, tick = 13, 14, 10 * time.Millisecond // proc_pid_stat(5)
	stat, _ := os.ReadFile(dir + "/stat")
	fields := strings.Fields(string(stat))
	if len(fields) <= systemField {
		return 0
	}
	user, _ := strconv.Atoi(fields[userField])
	system, _ := strconv.Atoi(fields[systemField])
	return time.Duration(user+system) * tick
}
