package scheduler

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/target"
)

// search gives a run to the [focus] of its turn.
type search struct {
	Catalogue
	chosen *adaptive // set by the first call
	// deadline is the time at which even an unfinished play is cut off.
	deadline time.Duration
	// writes counts the acknowledged writes. There has been neither a write nor a fault since quietSince.
	writes      uint64
	quietSince  time.Duration
	faulty      bool // the last view had a fault
	leftAlone   bool // the cluster seems stuck
	keepsLeader bool // the run has only mishaps
}

func (s *search) Next(r *rand.Rand, v fault.View) fault.Move {
	if s.chosen == nil {
		s.deadline = (v.Elapsed + v.Left) * 3 / 2
		s.chosen = &adaptive{Catalogue: s.Catalogue, inner: s.pursue(r, v)}
	}
	if s.leftAlone = s.stuck(v); s.leftAlone {
		return fault.Move{Wait: time.Second, Until: []fault.Trigger{acknowledged}}
	}
	return s.chosen.Next(r, v)
}

// finished reports whether the faults may end. A scenario tests little before its last steps, and a run has only a few,
// so the one that is underway at the time limit may go on for up to half as long as the faults have lasted.
func (s *search) finished(v fault.View) bool {
	if v.Left > 0 {
		return false
	}
	return v.Elapsed >= s.deadline || s.leftAlone || s.chosen.inner.betweenPlays()
}

// allowsStalls reports whether a stall would spoil nothing: neither the measurement of a failover, nor a hang that the
// checkers have yet to see.
func (s *search) allowsStalls(v fault.View) bool {
	return s.measured(v) && !s.leftAlone
}

// measured reports whether the unit of time is known, or its measurement has been given up.
func (s *search) measured(v fault.View) bool {
	return s.chosen != nil && (!v.Adapt || v.Timing != nil || s.chosen.failover.done)
}

// hasKnownQuorum reports whether the cluster has a leader, can be probed, and can lose a member.
func hasKnownQuorum(v fault.View) bool {
	return v.MajorityServes && len(v.Nodes) >= minNodes && slices.Contains(v.Can, capability.Leader)
}

// pursue returns the scheduler for the run's focus. Overlaps replace mishaps that the cluster does not allow, and the
// rare scenarios of a single member. Anything else that it does not allow is replaced by the default scenarios.
func (s *search) pursue(r *rand.Rand, v fault.View) interruptible {
	focus := rotation[v.Seed%Turns]
	if focus == onMishaps && hasKnownQuorum(v) {
		s.keepsLeader = true
		w := &player{swarm: newSwarm(s.Catalogue), focus: onMishaps}
		w.selectScenarios(r, v)
		return w
	}

	wantsOverlaps := focus == onOverlaps || focus == onMishaps || focus == onRareScenarios && alone(v)
	if wantsOverlaps && (len(v.Nodes) >= minNodes || alone(v)) {
		if o := newOverlaps(s.withExplicit(), v); o != nil {
			return &overlapping{Catalogue: s.withExplicit(), overlaps: o, deadline: s.deadline}
		}
	}

	canFailOver := len(v.Nodes) >= minNodes && slices.Contains(v.Can, capability.Leader)
	if focus != onRareScenarios || !canFailOver {
		focus = onDefault
	}
	return &player{swarm: newSwarm(s.Catalogue), focus: focus}
}

// giveHeadStart lets a run play its own part of the rare scenarios first. Each turn with that focus has another part,
// so one rotation plays them all. Left to chance, a short search would miss a third.
func giveHeadStart(v fault.View, scenarios []candidate) {
	const headStart = 1000
	part, parts := 0, 0
	for turn, f := range rotation {
		if uint64(turn) == v.Seed%Turns {
			part = parts
		}
		if f == onRareScenarios {
			parts++
		}
	}
	for i, c := range scenarios {
		if i%parts == part || c.is(scarce) {
			scenarios[i].spent /= headStart
		}
	}
}

// stuck reports whether a cluster without faults has stopped accepting writes. It is then left alone, if need be until
// the check of its recovery, because the next election or restart would cure most hangs and hide their bug.
func (s *search) stuck(v fault.View) bool {
	if s.faulty || len(v.Active) > 0 || v.Events[acknowledged] != s.writes {
		s.writes = v.Events[acknowledged]
		s.quietSince = v.Elapsed
		s.faulty = len(v.Active) > 0
	}
	return s.writes > 0 && v.Elapsed-s.quietSince > patience/2*electionTimeout(v)
}

// overlapping plays one overlap after another.
type overlapping struct {
	Catalogue
	overlaps *overlaps
	playing  *play
	deadline time.Duration // see [search]
}

// The other runs of a search have the long faults.
func (*overlapping) busy() bool         { return true }
func (*overlapping) skip(time.Duration) {}

func (o *overlapping) betweenPlays() bool { return !o.playing.isUnderway() }

func (o *overlapping) Next(r *rand.Rand, v fault.View) fault.Move {
	v.Left = o.deadline - v.Elapsed // only the deadline would release a held goroutine
	for {
		if o.playing == nil {
			o.overlaps.careful = slices.Contains(v.Avoid, target.StalledGoroutines) // the run may only have deferred them
			o.playing = newPlay(o.Catalogue, r, o.overlaps.scenario)
			o.playing.leaderless = !slices.Contains(v.Can, capability.Leader) || v.Adapt && len(v.Leaders) == 0
			o.playing.brisk = true
		}
		if m, over := o.playing.next(r, v); !over {
			return m
		}
		o.playing = nil
	}
}
