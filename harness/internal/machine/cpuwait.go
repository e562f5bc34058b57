package machine

import (
	"fmt"
	"os"
	"path/filepath"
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
		var longest time.Duration
		for root, threads := range now {
			var sum time.Duration
			for thread, waited := range threads {
				sum += waited - before[root][thread]
			}
			longest = max(longest, sum)
		}
		s := min(1, max(0, longest.Seconds()/max(time.Since(began), time.Millisecond).Seconds()))
		return &s
	}
}

// cpuWaits returns how long each thread has waited for a CPU, by the process ID of its node.
func cpuWaits(nodes []Process) map[int]map[string]time.Duration {
	waits := make(map[int]map[string]time.Duration)
	for pid, p := range descendants(pids(nodes)) {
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
