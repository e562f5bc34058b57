package machine

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// WatchCPUWait measures how long the threads of each node are runnable without running. The returned function reports
// the longest wait of any node, as a fraction of the time since WatchCPUWait was called; see [history.Recovery]. It
// reports nil if a node is not a running process of this machine, or if the kernel keeps no such statistics.
func WatchCPUWait(nodes []Process) (share func() *float64) {
	if anyRemote(nodes) {
		return func() *float64 { return nil }
	}
	began := time.Now()
	before := cpuWaits(nodes)
	return func() *float64 {
		now := cpuWaits(nodes)
		if len(now) < len(nodes) {
			return nil
		}
		longest := 0.0
		for root, threads := range now {
			longest = max(longest, waitShare(before[root], threads, time.Since(began)))
		}
		return &longest
	}
}

// SampleCPUWaits is like [WatchCPUWait], for each of some named nodes. The returned function reports the time since
// its last call, and the shares of the nodes that run now.
func SampleCPUWaits(nodes map[string]Process) (sample func() (shares map[string]float64, over time.Duration)) {
	all := slices.Collect(maps.Values(nodes))
	began := time.Now()
	before := cpuWaits(all)
	return func() (map[string]float64, time.Duration) {
		now := cpuWaits(all)
		over := time.Since(began)
		shares := map[string]float64{}
		for name, p := range nodes {
			if pid := p.Pid(); now[pid] != nil {
				shares[name] = waitShare(before[pid], now[pid], over)
			}
		}
		began = began.Add(over)
		before = now
		return shares, over
	}
}

// waitShare returns the waits of a node's threads between two readings, as a fraction of the time between those.
func waitShare(before, now map[string]time.Duration, over time.Duration) float64 {
	var sum time.Duration
	for thread, waited := range now {
		sum += waited - before[thread]
	}
	return min(1, max(0, sum.Seconds()/max(over, time.Millisecond).Seconds()))
}

// cpuWaits returns how long each thread has waited for a CPU, by the process ID of its node.
func cpuWaits(nodes []Process) map[int]map[string]time.Duration {
	waits := make(map[int]map[string]time.Duration)
	for pid, p := range readProcesses().descendants(pids(nodes)) {
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", pid)) // the pattern is well-formed
		for _, thread := range threads {
			var ran, waited time.Duration
			text, err := os.ReadFile(thread)
			if err == nil {
				_, err = fmt.Sscan(string(text), &ran, &waited)
			}
			if err != nil || ran == 0 { // the thread has exited, or the statistics are switched off
				continue
			}
			if waits[p.root] == nil {
				waits[p.root] = make(map[string]time.Duration)
			}
			waits[p.root][thread] = waited
		}
	}
	return waits
}
