package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/internal/lists"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/wait"
)

// delayGauge confirms delays by measuring the latency of links before and after.
type delayGauge struct {
	timer      node.LatencyMeter // nil if the fleet cannot measure latency
	blocked    func([]node.Link) []node.Link
	impairment func(node.Link) node.Impairment // the sum over all faults
	// mu is held while a delay is added and measured, or removed, so that no other delay changes meanwhile.
	mu sync.Mutex
}

// blockedStreaks counts for each link how many checks in a row found it blocked. The count distinguishes a link that
// another fault has cut from one that is flapping.
type blockedStreaks map[node.Link]int

func (s blockedStreaks) count(links, blocked []node.Link) {
	for _, l := range links {
		s[l]++
		if !slices.Contains(blocked, l) {
			s[l] = 0
		}
	}
}

func (s blockedStreaks) lasting(l node.Link) bool { return s[l] >= 4 }

// measure probes links once. It checks for blocked links before and after, because either may lose the probe.
func (g *delayGauge) measure(
	ctx context.Context, links []node.Link, s blockedStreaks,
) (map[node.Link]time.Duration, error) {
	s.count(links, g.blocked(links))
	latency, err := g.timer.Delays(ctx, links)
	if err != nil {
		return nil, fmt.Errorf("probe: %w", err)
	}
	s.count(links, g.blocked(links))
	return latency, nil
}

// baseline returns the current latency of links. It takes the minimum of a few measurements, because a busy machine
// inflates some. Blocked links are left out; all others must be measured.
func (g *delayGauge) baseline(ctx context.Context, links []node.Link) (map[node.Link]time.Duration, error) {
	const samples, gap = 5, 3 * time.Millisecond // so that one stall of the machine does not spoil all samples
	least, streaks := make(map[node.Link]time.Duration), blockedStreaks{}
	unmeasured := func() []node.Link {
		return lists.Filter(links, func(l node.Link) bool {
			_, measured := least[l]
			return !measured && !streaks.lasting(l)
		})
	}
	began := time.Now()
	for i := 0; i < samples || len(unmeasured()) > 0 && time.Since(began) < probeTimeout; i++ { // a link may be lossy
		if i > 0 && !wait.Sleep(ctx, gap) {
			return nil, ctx.Err()
		}
		blocked := g.blocked(links)
		latency, err := g.measure(ctx, links, streaks)
		if err != nil {
			return nil, err
		}
		for l, d := range latency {
			if before, measured := least[l]; !measured || d < before {
				least[l] = d
			}
		}
		if slices.ContainsFunc(unmeasured(), func(l node.Link) bool { return slices.Contains(blocked, l) }) {
			began = time.Now() // a link that was healed during this probe has had no chance yet
		}
	}
	if lost := unmeasured(); len(lost) > 0 {
		return nil, fmt.Errorf("not confirmed, because no probe passed %v, which are not cut", linkNames(lost))
	}
	return least, nil
}

// baselineError is how much too high coarse timers and a busy machine may make a baseline.
const baselineError = 20 * time.Millisecond

// decisiveLead returns by how many the late probes of a link must outnumber the punctual ones for probing to end early.
// A busy machine can imitate a short delay. A long delay is harder to imitate, and each of its probes prolongs the
// fault. A delay within baselineError cannot be refuted, so more probes would not help.
func decisiveLead(delay time.Duration) int {
	if baselineError < delay && delay < 100*time.Millisecond {
		return 3
	}
	return 1
}

// await waits until every link has more late probes than punctual ones. A late probe exceeds the baseline by nine
// tenths of the delay, and a punctual one misses that by more than baselineError. Links that other faults keep blocked
// are left out. Nodes that are down do not matter, because the fleet sends the probes.
//
// Another fault's jitter or rate limit inflates the baseline, so that most probes may seem punctual despite the delay.
// On such a link, one late probe must suffice, although the other fault may have caused it.
func (g *delayGauge) await(
	ctx context.Context, ev *evidence, i node.Impairment, baseline map[node.Link]time.Duration,
) error {
	if len(baseline) == 0 {
		return errors.New("not confirmed, because no probe passed these links before the delay")
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout+2*(i.Delay+i.Jitter))
	defer cancel()
	links := slices.SortedFunc(maps.Keys(baseline), func(a, b node.Link) int {
		return cmp.Compare(a.String(), b.String())
	})
	pending, delayed, streaks := links, make(map[string]float64), blockedStreaks{}
	lead := make(map[node.Link]int) // late probes minus punctual ones
	err := awaitEffect(ctx, func() (bool, error) {
		latency, err := g.measure(ctx, pending, streaks)
		if err != nil {
			return false, err
		}
		for l, d := range latency {
			if late := baseline[l] + i.Delay - i.Delay/10; d >= late {
				lead[l]++
				if all := g.impairment(l); all.Jitter > i.Jitter || all.Rate > 0 {
					lead[l] = decisiveLead(i.Delay)
				}
				delayed[l.String()] = milliseconds(d)
			} else if d < late-baselineError {
				lead[l]--
			}
			if lead[l] <= 0 {
				delete(delayed, l.String())
			}
		}
		pending = lists.Filter(pending, func(l node.Link) bool {
			return lead[l] < decisiveLead(i.Delay) && !streaks.lasting(l)
		})
		if len(pending) == 0 && len(delayed) == 0 {
			return false, fmt.Errorf("not confirmed, because other faults cut these links meanwhile: %v", linkNames(links))
		}
		return len(pending) == 0, nil
	})
	ev.noteEffect("delay_ms", delayed, true)
	if !errors.Is(err, errNotObserved) {
		return err
	}
	// A lossy link may pass too few probes for a decisive lead.
	if pending = lists.Filter(pending, func(l node.Link) bool { return lead[l] <= 0 }); len(pending) > 0 {
		return fmt.Errorf("the latency of %v did not rise by %v: %w", linkNames(pending), i.Delay, err)
	}
	return nil
}

func milliseconds(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }
