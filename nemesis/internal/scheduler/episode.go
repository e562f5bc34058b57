package scheduler

import (
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
)

// defaultElection stands in for the election timeout of a target that reports none.
const defaultElection = 500 * time.Millisecond

// An episode holds the randomized parameters of a swarm for a few seconds.
type episode struct {
	until      time.Duration
	names      []string                 // the enabled families, each repeated by its weight
	rare       []string                 // the families that are chosen only occasionally
	maxFaults  int                      // the maximum number of concurrent faults
	holds      map[string]time.Duration // the mean duration of a fault, by family
	rest       time.Duration            // the mean time from the start of a fault to the start of the next
	leaders    float64                  // the probability that a fault hits the leader
	swap       float64                  // the probability that a fault starts before the previous one is healed
	oneNode    float64                  // the probability that a fault which does not select the leader hits only one node
	single     bool                     // every fault hits one node
	slow       time.Duration            // the background delay of all links, or 0
	delay      time.Duration            // the delay that a fault adds to links
	splitShare float64                  // the probability that a partition is injected in two parts
	brief      float64                  // the probability that a fault is healed immediately
	chain      float64                  // the probability that a fault hits a node which another fault already hits
	starve     float64                  // the probability that a follower stays isolated until it needs a snapshot
}

// electionTimeout is the scheduler's unit of time, because it matters whether a fault outlasts an election.
func electionTimeout(v fault.View) time.Duration {
	if v.Timing == nil || v.Timing.Election <= 0 {
		return defaultElection
	}
	return v.Timing.Election
}

// newEpisode randomizes the parameters for the next few seconds.
func (s *swarm) newEpisode(r *rand.Rand, v fault.View) episode {
	unit := float64(electionTimeout(v))
	e := episode{
		until:     v.Elapsed + time.Duration((4+3*r.Float64())*float64(time.Second)),
		maxFaults: []int{1, 1, 1, 2, 2, 2, 2, 3, 3, 3}[r.IntN(10)],
		holds:     make(map[string]time.Duration),
		leaders:   []float64{0.4, 0.7, 0.9}[r.IntN(3)],
		swap:      r.Float64(),
		oneNode:   r.Float64(),
		delay:     min(max(time.Duration(unit*random.LogUniform(r, 0.05, 0.8)), minDelay), maxDelay),
	}
	if r.Float64() < 0.8 {
		e.rest = time.Duration(random.LogUniform(r, min(0.3*unit, shortRest), min(5*unit, max(1.5*unit, longRest))))
	}
	if r.Float64() < 0.5 && s.supports(v, "delay") {
		e.slow = max(time.Duration(random.LogUniform(r, min(0.02*unit, shortSlow), min(0.3*unit, longSlow))), minDelay)
	}
	if r.Float64() < 0.3 {
		e.splitShare = 0.5
	}
	if r.IntN(3) == 0 {
		e.brief = 0.2 + 0.6*r.Float64()
	}
	if r.IntN(2) == 0 { // most failures need two or three events, mostly on one node (Yuan et al., OSDI 2014)
		e.chain = 0.2 + 0.6*r.Float64()
	}
	e.starve = []float64{0, 0.3, 0.6}[r.IntN(3)]
	able := s.supported(v)
	for _, name := range able {
		e.holds[name] = time.Duration(random.LogUniform(r, min(0.4*unit, shortHold), min(12*unit, max(3*unit, longHold))))
	}
	common := slices.DeleteFunc(slices.Clone(able), func(name string) bool {
		rare := s.Families[name].Rare
		if rare {
			e.rare = append(e.rare, name)
		}
		return rare
	})
	if len(common) > 0 {
		able = common
	}
	for len(e.names) == 0 && len(able) > 0 {
		for _, name := range able {
			if r.IntN(2) == 0 {
				e.names = append(e.names, slices.Repeat([]string{name}, max(1, s.Families[name].Weight))...)
			}
		}
	}
	share := 0.1
	if recoversSlowly(v) { // otherwise the load makes progress between faults anyway
		share = 0.5
	}
	if r.Float64() < share {
		e.sparse(r)
	}
	return e
}

// Fault durations and rests are multiples of the election timeout. These bounds keep most of them short when the
// timeout is long: a crash is over once the node has restarted, whether or not an election has finished.
const (
	shortHold, longHold = float64(60 * time.Millisecond), float64(2 * time.Second)
	shortRest, longRest = float64(50 * time.Millisecond), float64(time.Second)
	shortSlow, longSlow = float64(5 * time.Millisecond), float64(60 * time.Millisecond)
)

// sparse restricts the episode to short, non-overlapping faults on single nodes. Some bugs, such as those in a restart
// amid writes, appear only when the load is otherwise undisturbed.
func (e *episode) sparse(r *rand.Rand) {
	e.single, e.maxFaults, e.leaders, e.rare = true, 1, 0.3, nil
	e.chain, e.starve, e.slow, e.swap, e.splitShare = 0, 0, 0, 0, 0
	e.rest = time.Duration(random.LogUniform(r, float64(100*time.Millisecond), float64(time.Second)))
	for _, name := range slices.Sorted(maps.Keys(e.holds)) {
		e.holds[name] = time.Duration(random.LogUniform(r, float64(50*time.Millisecond), float64(500*time.Millisecond)))
	}
}

// minDelay is the minimum link delay. A shorter one is lost in the noise of a busy machine.
const minDelay = 5 * time.Millisecond

// recoversSlowly reports whether back-to-back faults would leave a cluster almost no time to serve. Fast clocks do not
// change that, because they do not make a process start sooner.
func recoversSlowly(v fault.View) bool { return electionTimeout(v) >= slowElection || v.Speed > 1 }

const slowElection = 300 * time.Millisecond

// maxDelay is the maximum link delay. The delay must be measured before the injection times out, and is measured twice
// if the machine stalled.
const maxDelay = time.Second

// minHold is the minimum duration of a fault. A shorter one does not count as injected.
const minHold = 10 * time.Millisecond

func exponential(r *rand.Rand, mean time.Duration) time.Duration {
	return time.Duration(min(r.ExpFloat64(), 4) * float64(mean))
}
