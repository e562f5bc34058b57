package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/clock"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/wait"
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
	About:     "slow down, speed up or step the clocks of single nodes",
	Variants:  clockVariants,
	Selectors: anyNodes,
	Rare:      true,
	Deeds: fault.ActionKinds{"bend-clock": nodeAction(fault.ActionKind{
		About: "change the rate or offset of clocks",
		Needs: []capability.Name{capability.NodeClock},
		Asks:  []capability.Name{capability.Clock},
	}, func(nodes []string, s clockSettings) (impact history.Impact, err error) {
		switch {
		case s == clockSettings{}:
			return impact, errors.New(`the action needs "rate" or "ahead"`)
		case s.Rate != 0 && (s.Rate < clock.LeastRate || s.Rate > clock.MostRate):
			return impact, fmt.Errorf("rate must be between %v and %v, got %v", clock.LeastRate, clock.MostRate, s.Rate)
		}
		return history.Impact{Clock: nodes}, nil
	}, func(ctx context.Context, in *fault.Injection, nodes []string, s clockSettings) error {
		return in.Hold(ctx, skewed(clock.Setting{Rate: s.Rate, Ahead: time.Duration(s.Ahead)}), nodes...)
	})},
}, func(r *rand.Rand, v fault.View, variant, sel string) *fault.Fault {
	variants := clockVariants
	if !slices.Contains(v.Can, capability.TimeOfDay) { // the target would not notice a jump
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
		settings.Ahead = fault.Duration(time.Duration(random.LogUniform(r, 1, 3600)) * time.Second)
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
	Ahead fault.Duration `json:"ahead,omitempty"`
}

// clockWait is how long a process has to read its changed clock.
const clockWait = 2 * time.Second

// skewed is the state of a node whose clock follows s. If several faults change a clock, the first one wins.
func skewed(s clock.Setting) node.State {
	return node.State{
		Name: "bent_clock", Serves: true,
		Enter: func(ctx context.Context, n node.Node) error {
			clocked, ok := n.(node.ClockSetter)
			if !ok {
				return unsupported("change clocks")
			}
			seen, err := clocked.SetClock(s)
			if err != nil {
				return err
			}
			ctx, cancel := context.WithTimeout(ctx, clockWait)
			defer cancel()
			if wait.Until(ctx, time.Millisecond, seen) {
				return nil
			}
			if _, err := clocked.SetClock(clock.Setting{}); err != nil {
				return err
			}
			return fmt.Errorf("%s did not read its clock: %w", n.Name(), node.ErrNoEffect)
		},
		Leave: func(_ context.Context, n node.Node) error {
			clocked, ok := n.(node.ClockSetter)
			if !ok {
				return nil
			}
			_, err := clocked.SetClock(clock.Setting{})
			return err
		},
	}
}
