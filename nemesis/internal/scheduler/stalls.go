package scheduler

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
	"github.com/sunder-dev/sunder/nemesis/internal/trap"
)

// withStalls adds stalls to the faults of a search, which does not see them. Scenarios lead the servers into rare code,
// and a stall there lets timers, messages and other goroutines overtake that code. No scenario has to know where it is.
//
// One stall waits in each member. Until it catches a goroutine, it has no effect and is not in the history.
type withStalls struct {
	inner *search
	// ends has the time at which each stall that is in effect will be healed, by its ID. spent is the sum of their
	// durations so far.
	ends  map[int]time.Duration
	spent time.Duration
	// armed has the time at which each member last got a stall.
	armed map[string]time.Duration
	// probe is a move of the search that waits until no stall is left, because a stall would void its result.
	probe *fault.Move
}

var _ fault.Finisher = (*withStalls)(nil)

const (
	// longestStall limits a stall in a cluster with long election timeouts.
	longestStall = 3 * time.Second
	// rearmInterval keeps a member that cannot be stalled from being asked all the time.
	rearmInterval = 100 * time.Millisecond
)

func isStall(f fault.Active) bool { return f.Fault.Deeds[0].Kind == trap.StallAction }

// isWaiting reports whether a stall has not caught a goroutine yet.
func isWaiting(f fault.Active) bool { return f.Changing && f.Since == 0 }

// Finished tells the harness whether the faults may end. A probe that still waits is dropped, because the harness
// probes the healed cluster anyway.
func (s *withStalls) Finished(v fault.View) bool { return s.inner.finished(v) }

func (s *withStalls) Next(r *rand.Rand, v fault.View) fault.Move {
	var own, others []fault.Active
	for _, f := range v.Active {
		if isStall(f) {
			own = append(own, f)
		} else {
			others = append(others, f)
		}
	}
	v.Active = others

	timed := v
	if s.inner.chosen != nil {
		timed.Timing = s.inner.chosen.timing(v)
	}
	due, next := s.review(r, timed, own)
	if len(due) > 0 {
		return fault.Move{Heal: due}
	}
	if f := s.arm(r, v, own); f != nil {
		return fault.Move{Start: f}
	}

	m := s.searchMove(r, v, own)
	m.Wait = min(m.Wait, next-v.Elapsed)
	return m
}

// review plans the stalls that have caught a goroutine. It returns the stalls to heal now, and the time
// of the next review.
func (s *withStalls) review(r *rand.Rand, v fault.View, own []fault.Active) (due []int, next time.Duration) {
	next = v.Elapsed + rearmInterval
	for _, f := range own {
		if f.Changing {
			continue
		}
		if _, planned := s.ends[f.ID]; !planned {
			// Other faults hold goroutines briefly, but a stall lets a timeout or an election pass.
			length := time.Duration(random.LogUniform(r, 1, 4) * float64(electionTimeout(v)))
			length = min(max(length, minHold), longestStall)
			s.ends[f.ID] = f.Since + length
			s.spent += length
		}
		if end := s.ends[f.ID]; end > v.Elapsed {
			next = min(next, end)
		} else {
			due = append(due, f.ID)
		}
	}
	return due, next
}

// arm returns a stall for a member in which none waits, or nil.
func (s *withStalls) arm(r *rand.Rand, v fault.View, own []fault.Active) *fault.Fault {
	share := s.spent.Seconds() / max(v.Elapsed, time.Second).Seconds()
	if share > 2*stalledShare {
		return nil
	}
	// Each process runs its start once, so that code would otherwise get most of the stalls. It still gets some when no
	// member answers, unless a known bug is there.
	sparesStart := len(v.Statuses) > 0 || slices.Contains(v.Avoid, target.SlowStart)
	for _, name := range v.Up {
		_, answers := v.Statuses[name]
		starting := sparesStart && !answers
		waits := slices.ContainsFunc(own, func(f fault.Active) bool { return isWaiting(f) && f.Fault.Nodes[0] == name })
		if !s.wanted(v, name) || waits || starting || v.Elapsed < s.armed[name]+rearmInterval {
			continue
		}
		s.armed[name] = v.Elapsed

		settings := trap.StallSettings{Seed: uint64(r.Uint32()), Density: random.LogUniform(r, 0.004, 0.05)}
		if share > stalledShare {
			settings.Density /= 5
		}
		if slices.Contains(v.Avoid, target.StalledGoroutines) {
			settings.Outside = raftPackage
		}
		with, _ := json.Marshal(settings) // plain data always marshals
		nodes := []string{name}
		stall := fault.Action{Kind: trap.StallAction, Nodes: nodes, With: with}
		return &fault.Fault{Family: "freeze", Variant: "block", Nodes: nodes, Deeds: []fault.Action{stall}}
	}
	return nil
}

// wanted reports whether a stall may begin in a member now. A stall in a leader can depose it.
func (s *withStalls) wanted(v fault.View, member string) bool {
	mustLead := s.inner.keepsLeader && slices.Contains(v.Leaders, member)
	return !mustLead && s.probe == nil && s.inner.allowsStalls(v) && s.inner.supports(v, "freeze")
}

// searchMove returns the next move of the search, and withdraws the waiting stalls if they would disturb it.
func (s *withStalls) searchMove(r *rand.Rand, v fault.View, own []fault.Active) (m fault.Move) {
	if s.probe == nil {
		m = s.inner.Next(r, v)
	}
	if len(m.Probe) > 0 {
		s.probe = new(m)
	}
	if s.probe != nil {
		m = fault.Move{Wait: minHold}
		if len(own) == 0 {
			m = *s.probe
			s.probe = nil
		}
	}
	for _, f := range own {
		if isWaiting(f) && !s.wanted(v, f.Fault.Nodes[0]) {
			m.Heal = append(slices.Clip(m.Heal), f.ID)
		}
	}
	return m
}
