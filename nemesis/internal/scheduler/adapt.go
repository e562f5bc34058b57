package scheduler

import (
	"math/rand/v2"
	"time"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
)

// An interruptible scheduler can be set aside for a while.
type interruptible interface {
	fault.Director
	// busy reports whether an interruption would spoil what it is doing.
	busy() bool
	// betweenPlays reports whether it has made the last move of a scenario, and injected no fault of the next.
	betweenPlays() bool
	// skip tells it that it was set aside for d.
	skip(d time.Duration)
}

func (*swarm) busy() bool         { return false }
func (*swarm) betweenPlays() bool { return true }
func (*swarm) skip(time.Duration) {}

func (w *player) busy() bool           { return w.playing != nil }
func (w *player) betweenPlays() bool   { return !w.playing.isUnderway() }
func (w *player) skip(d time.Duration) { w.played += time.Duration(scenarioShare * float64(d)) }

// adaptive fits a scheduler to a target whose timeouts are unknown; see [target.Adaptive]. It first measures the
// failover time, which becomes the scheduler's unit of time, and later interrupts it with long faults. For other
// targets it changes nothing.
type adaptive struct {
	Catalogue
	inner    interruptible
	failover failoverProbe
	long     longFaults
}

func (a *adaptive) Next(r *rand.Rand, v fault.View) fault.Move {
	if !v.Adapt {
		return a.inner.Next(r, v)
	}
	if v.Timing == nil {
		if m, over := a.failover.next(a.Catalogue, v); !over {
			return m
		}
		v.Timing = a.timing(v)
	}
	if a.long.active || !a.inner.busy() && a.long.begin(r, v) {
		m, over := a.long.next(a.Catalogue, r, v)
		if !over {
			return m
		}
		a.inner.skip(v.Elapsed - a.long.began)
	}
	return a.inner.Next(r, v)
}

// timing returns the timing of the target, or else the measured one, or nil.
func (a *adaptive) timing(v fault.View) *history.Timing {
	if v.Timing != nil || a.failover.elapsed == 0 {
		return v.Timing
	}
	// A failover takes more than one election timeout. The upper bound leaves a short run enough faults.
	return &history.Timing{Election: max(minElection, min(a.failover.elapsed*2/3, (v.Elapsed+v.Left)/20))}
}

// minElection keeps faults long enough to be confirmed if a failover is almost immediate.
const minElection = 100 * time.Millisecond

// acknowledged is the event that shows that a cluster serves.
var acknowledged = fault.Trigger{Event: fault.WriteAcknowledged}

// healEverything returns the move that heals all active faults.
func healEverything(v fault.View) fault.Move {
	return fault.Move{Heal: healable(v), Wait: probeInterval}
}
