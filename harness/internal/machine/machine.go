// Package machine measures the load on the machine that runs a test. On an overloaded machine, the behaviour of a
// cluster says little about the cluster itself. CPU figures come from Linux's /proc, and are missing on other systems.
package machine

import (
	"math/bits"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

const (
	// timerInterval is how often the lateness of a timer is sampled.
	timerInterval = 10 * time.Millisecond
	// usageInterval is how often CPU use is sampled: often enough to miss little of a node that is killed in between.
	usageInterval = 250 * time.Millisecond
	// minStall is the shortest delay that a checker takes as an excuse.
	minStall = 500 * time.Millisecond
)

// Process is the process of a node. It is nil for a node that does not run on this machine.
type Process interface {
	// Pid returns 0 while the node is down.
	Pid() int
}

func anyRemote(nodes []Process) bool {
	return slices.ContainsFunc(nodes, func(p Process) bool { return p == nil })
}

// Watch measures how late the controller's timers fire, and how the CPUs are used, until stop is called. It
// reports each stall when it ends.
func Watch(nodes []Process, stalled func(history.Stall)) (stop func() history.Machine) {
	quit := make(chan struct{})
	var wait sync.WaitGroup
	var late histogram
	use := newUsage(nodes)
	watched.Store(use, nil)
	wait.Go(func() {
		for sampled := time.Now(); ; {
			due := time.Now().Add(timerInterval)
			select {
			case <-quit:
				return
			case <-time.After(timerInterval):
			}
			delay := time.Since(due)
			late.add(delay)
			if delay >= minStall {
				stalled(history.Stall{Elapsed: delay})
			}
			if time.Since(sampled) > usageInterval {
				use.sample()
				sampled = time.Now()
			}
		}
	})
	return func() history.Machine {
		close(quit)
		wait.Wait()
		m := history.Machine{LateP99: late.quantile(0.99), LateMax: late.max}
		use.sample()
		watched.Delete(use)
		use.setShares(&m)
		return m
	}
}

// usage adds up CPU time in ticks of the kernel's clock.
type usage struct {
	nodes            []Process
	unknown          bool
	last             processTable // at the last sample
	busy, idle       uint64       // of the machine, at the last sample
	ours, used, free uint64       // since the first sample
}

func newUsage(nodes []Process) *usage {
	if anyRemote(nodes) {
		return &usage{unknown: true}
	}
	busy, idle, ok := machineTicks()
	u := &usage{nodes: nodes, unknown: !ok, busy: busy, idle: idle}
	u.last = readProcesses()
	return u
}

// watched has the usages of the runs in this process, as keys. Parallel Go tests have one each.
var watched sync.Map

// otherRuns returns the number of other runs in this process, and the processes of their nodes.
func (u *usage) otherRuns() (runs int, nodes []int) {
	for key := range watched.Range {
		if other := key.(*usage); other != u {
			runs++
			nodes = append(nodes, pids(other.nodes)...)
		}
	}
	return runs, nodes
}

// ticksOfRun returns the CPU time since an earlier table of the controller, the nodes, their descendants and their
// helpers. Runs that share the controller get equal parts of its time, and none of each other's nodes.
func (t processTable) ticksOfRun(earlier processTable, controller int, nodes, otherNodes []int, runs int) (sum uint64) {
	own := map[int]bool{}
	for pid, p := range t.descendants(slices.Concat(nodes, otherNodes, []int{controller})) {
		own[pid] = !slices.Contains(otherNodes, p.root)
	}
	for _, pid := range t.helpers(controller, nodes) {
		own[pid] = true
	}

	for pid, p := range t {
		ticks := p.ticks - min(earlier[pid].ticks, p.ticks)
		if pid == controller {
			ticks /= uint64(runs)
		}
		if own[pid] {
			sum += ticks
		}
	}
	return sum
}

func (u *usage) sample() {
	if u.unknown {
		return
	}
	busy, idle, ok := machineTicks()
	u.unknown = !ok
	if u.unknown {
		return
	}
	u.used, u.free = u.used+busy-u.busy, u.free+idle-u.idle
	u.busy, u.idle = busy, idle
	now := readProcesses()
	others, otherNodes := u.otherRuns()
	u.ours += now.ticksOfRun(u.last, os.Getpid(), pids(u.nodes), otherNodes, others+1)
	u.last = now
}

func (u *usage) setShares(m *history.Machine) {
	all := float64(u.used + u.free)
	if u.unknown || all == 0 {
		return
	}
	m.Idle, m.Ours = float64(u.free)/all, min(float64(u.ours), float64(u.used))/all
	m.Others = max(0, 1-m.Idle-m.Ours)
}

// histogram counts durations. Bucket i has those below 2^i microseconds.
type histogram struct {
	buckets [40]int
	n       int
	max     time.Duration
}

func (h *histogram) add(d time.Duration) {
	h.buckets[min(bits.Len64(uint64(max(0, d.Microseconds()))), len(h.buckets)-1)]++
	h.n++
	h.max = max(h.max, d)
}

// quantile returns an upper bound of the quantile q.
func (h *histogram) quantile(q float64) time.Duration {
	rest := int(float64(h.n) * (1 - q))
	for i := len(h.buckets) - 1; i > 0; i-- {
		rest -= h.buckets[i]
		if rest < 0 {
			return min(time.Duration(1<<i)*time.Microsecond, h.max)
		}
	}
	return 0
}
