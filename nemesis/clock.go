package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/clock"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
)

// The variants of clock faults.
const (
	slowClock   = "slow"
	fastClock   = "fast"
	jumpedClock = "jump"
)

var clockVariants = []string{slowClock, fastClock, jumpedClock}

// clockSkew skews clocks. Timeouts and leases use the monotonic clock, which can run fast or slow. Dates and
// certificates use the wall clock, which can also jump.
var clockSkew = newFamily(Family{
	About:  "slow down, speed up or step the clocks of single nodes",
	Shapes: clockVariants,
	Aims:   anyNodes,
	Rare:   true,
	Deeds: harness.Deeds{"bend-clock": nodeAction(harness.DeedKind{
		About: "change the rate or offset of clocks",
		Needs: []harness.Capability{harness.NodeClock},
		Asks:  []harness.Capability{harness.Clock},
	}, func(nodes []string, s clockSettings) (impact history.Takes, err error) {
		switch {
		case s == clockSettings{}:
			return impact, errors.New(`the action needs "rate" or "ahead"`)
		case s.Rate != 0 && (s.Rate < clock.LeastRate || s.Rate > clock.MostRate):
			return impact, fmt.Errorf("rate must be between %v and %v, got %v", clock.LeastRate, clock.MostRate, s.Rate)
		}
		return history.Takes{Clock: nodes}, nil
	}, func(ctx context.Context, in *harness.Injection, nodes []string, s clockSettings) error {
		return in.Hold(ctx, skewed(clock.Setting{Rate: s.Rate, Ahead: time.Duration(s.Ahead)}), nodes...)
	})},
}, func(r *rand.Rand, v harness.View, variant, sel string) *harness.Fault {
	variants := clockVariants
	if !slices.Contains(v.Can, harness.TimeOfDay) { // the target would not notice a jump
		variants = []string{slowClock, fastClock}
	}
	variant, sel = random.Or(r, variant, variants), random.Or(r, sel, anyNodes)
	var settings clockSettings
	switch factor := random.LogUniform(r, 1.2, 5); variant {
	case slowClock:
		settings.Rate = math.Round(100/factor) / 100
	case fastClock:
		settings.Rate = math.Round(100*factor) / 100
	default:
		settings.Ahead = harness.Time(time.Duration(random.LogUniform(r, 1, 3600)) * time.Second)
		if r.IntN(2) == 0 {
			settings.Ahead = -settings.Ahead
		}
	}
	return nodeFault("clock", variant, sel, running(r, v, sel), "bend-clock", settings)
})

type clockSettings struct {
	// Rate is the clock's speed relative to real time. 0 means 1.
	Rate float64 `json:"rate,omitempty"`
	// Ahead is the offset of the wall clock, and may be negative.
	Ahead harness.Time `json:"ahead,omitempty"`
}

// clockWait is how long a process has to read its changed clock.
const clockWait = 2 * time.Second

// skewed is the state of a node whose clock follows s. If several faults change a clock, the first one wins.
func skewed(s clock.Setting) harness.State {
	return harness.State{
		Name: "bent_clock", Serves: true,
		Enter: func(ctx context.Context, n harness.Node) error {
			clocked, ok := n.(harness.Clocked)
			if !ok {
				return unsupported("change clocks")
			}
			seen, err := clocked.SetClock(s)
			if err != nil {
				return err
			}
			ctx, cancel := context.WithTimeout(ctx, clockWait)
			defer cancel()
			tick := time.NewTicker(time.Millisecond)
			defer tick.Stop()
			for !seen() {
				select {
				case <-ctx.Done():
					if _, err := clocked.SetClock(clock.Setting{}); err != nil {
						return err
					}
					return fmt.Errorf("%s did not read its clock: %w", n.Name(), harness.ErrDidNothing)
				case <-tick.C:
				}
			}
			return nil
		},
		Leave: func(_ context.Context, n harness.Node) error {
			clocked, ok := n.(harness.Clocked)
			if !ok {
				return nil
			}
			_, err := clocked.SetClock(clock.Setting{})
			return err
		},
	}
}
