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
)

// The shapes of clocks that are wrong.
const (
	slowClock   = "slow"
	fastClock   = "fast"
	jumpedClock = "jump"
)

var clockShapes = []string{slowClock, fastClock, jumpedClock}

// bentClock lets clocks be wrong. Timeouts and leases go by a clock that never jumps, but may run fast or slow; dates
// and certificates go by one that jumps.
var bentClock = Family{
	About:  "slow down, speed up or step the clocks of single nodes",
	Shapes: clockShapes,
	Aims:   aims,
	Rare:   true,
	Deeds: harness.Deeds{"bend-clock": {
		About: "change the rate or offset of clocks",
		Needs: []harness.Capability{harness.NodeClock},
		Asks:  []harness.Capability{harness.Clock},
		Takes: func(d harness.Deed) (history.Takes, error) {
			s, err := onNodes[clockSettings](d)
			switch {
			case err != nil:
				return history.Takes{}, err
			case s == clockSettings{}:
				return history.Takes{}, errors.New("it needs a rate, or by how much the time of day is ahead")
			case s.Rate != 0 && (s.Rate < clock.LeastRate || s.Rate > clock.MostRate):
				return history.Takes{}, fmt.Errorf("a rate of %v: from %v to %v", s.Rate, clock.LeastRate, clock.MostRate)
			}
			return history.Takes{Clock: d.Nodes}, nil
		},
		Do: withSettings(func(ctx context.Context, in *harness.Injection, nodes []string, s clockSettings) error {
			return in.Hold(ctx, bent(clock.Setting{Rate: s.Rate, Ahead: time.Duration(s.Ahead)}), nodes...)
		}),
	}},
	New: func(shape, aim string) harness.Nemesis {
		return aimFunc(func(r *rand.Rand, v harness.View) *harness.Fault {
			felt := clockShapes
			if !slices.Contains(v.Can, harness.TimeOfDay) {
				felt = []string{slowClock, fastClock}
			}
			shape, aim := draw(r, shape, felt), draw(r, aim, aims)
			var settings clockSettings
			switch times := logUniform(r, 1.2, 5); shape {
			case slowClock:
				settings.Rate = math.Round(100/times) / 100
			case fastClock:
				settings.Rate = math.Round(100*times) / 100
			default:
				settings.Ahead = harness.Time(time.Duration(logUniform(r, 1, 3600)) * time.Second)
				if r.IntN(2) == 0 {
					settings.Ahead = -settings.Ahead
				}
			}
			return hitWith("clock", shape, aim, up(v, targets(r, v, aim)), "bend-clock", settings)
		})
	},
}

type clockSettings struct {
	// Rate is how many seconds the clock counts in one; 0 is 1.
	Rate float64 `json:"rate,omitempty"`
	// Ahead is by how much the time of day is ahead; what is below 0 is behind.
	Ahead harness.Time `json:"ahead,omitempty"`
}

// clockWait is how long a process has to look at its clock.
const clockWait = 2 * time.Second

// bent is the state of nodes whose clocks run as s says. If several faults change a clock, the first one decides.
func bent(s clock.Setting) harness.State {
	return harness.State{
		Name: "bent_clock", Serves: true,
		Enter: func(ctx context.Context, n harness.Node) error {
			clocked, ok := n.(harness.Clocked)
			if !ok {
				return fmt.Errorf("a node of this fleet has no clock of its own: %w", harness.ErrUnsupported)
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
					return fmt.Errorf("%s did not look at its clock: %w", n.Name(), harness.ErrDidNothing)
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
