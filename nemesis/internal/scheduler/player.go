package scheduler

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
)

// A player plays scenarios between the episodes of a swarm. Scenarios reach the states that are known to be hard, and
// the swarm reaches unforeseen ones.
type player struct {
	swarm      *swarm
	focus      focus
	sawLeader  bool
	candidates []candidate
	required   requiredFailovers
	candidate  *candidate // the scenario chosen last; nil for a required failover
	playing    *play      // nil during an episode
	since      time.Duration
	played     time.Duration // how long all finished scenarios took

	provoked     []string   // the triggers of known bugs that it has planned for
	provocations []scenario // those plans that it has yet to play
}

// A candidate is a scenario that a run can play.
type candidate struct {
	row
	// spent is the time spent on it. It starts at a random value, which shuffles the order of the first plays.
	spent time.Duration
}

func (c candidate) is(t trait) bool { return c.traits&t != 0 }

// candidates returns the scenarios of a focus that the cluster allows.
func candidates(c Catalogue, v fault.View, f focus) (all []candidate) {
	for _, row := range table(c, v) {
		if row.possible && slices.Contains(row.in, f) {
			all = append(all, candidate{row: row})
		}
	}
	return all
}

// minNodes is the size of the smallest cluster that tolerates a failed node.
const minNodes = 3

func (w *player) inSearch() bool    { return w.focus != defaultRun }
func (w *player) hasEpisodes() bool { return w.focus == defaultRun || w.focus == onDefault }

func (w *player) Next(r *rand.Rand, v fault.View) fault.Move {
	w.sawLeader = w.sawLeader || len(v.Leaders) > 0
	w.planProvocations(r, v)
	v.Defers = v.Defers || len(w.provocations) > 0 // those of a named bug wait for the failovers too
	w.required.plan(r, v, w.mustReplace(v), !w.inSearch() && w.swarm.supports(v, "power"))
	if w.playing != nil && w.candidate != nil && w.required.urgent(v) {
		w.endPlay(v) // the next play heals its faults
	}

	for {
		if w.playing == nil {
			w.beginPlay(r, v)
		}
		if w.playing == nil {
			return w.swarm.Next(r, v)
		}
		if m, over := w.playing.next(r, v); !over {
			return m
		}
		w.endPlay(v)
	}
}

// mustReplace reports whether the run must replace a member. A user's service has its own code for that, which random
// choice reaches in few runs. A search has scenarios for it.
func (w *player) mustReplace(v fault.View) bool {
	return v.Adapt && !w.inSearch() && len(v.Nodes) >= minNodes && w.swarm.supports(v, "replace")
}

// beginPlay starts a required failover or another scenario, if one is due.
func (w *player) beginPlay(r *rand.Rand, v fault.View) {
	var next scenario
	provokes := false
	switch {
	case w.required.urgent(v), w.required.due(v) && len(w.swarm.starved) == 0:
		w.candidate = nil
		next = w.required.attempt(v)
	case len(w.provocations) > 0 && len(w.required.pending) == 0: // a failover would interrupt it
		provokes = true
		next = w.provocations[0]
		w.provocations = w.provocations[1:]
		w.candidate = &candidate{}
	case w.scenarioIsDue(v):
		w.candidate = w.nextScenario(r, v)
		if w.candidate == nil {
			return
		}
		next = w.candidate.scenario
		if v.MajorityServes && len(v.Nodes) >= minNodes && !w.candidate.is(whole) && r.IntN(cutShortOneIn) == 0 {
			next = cutShort(next)
		}
	default:
		return
	}

	c := w.swarm.Catalogue
	if w.inSearch() || provokes {
		c = c.withExplicit()
	}
	w.since = v.Elapsed
	w.playing = newPlay(c, r, next)
	w.playing.leaderless = w.leaderless(v)
	failsPower := w.candidate == nil && w.required.current.role == all // which needs no steady leader
	w.playing.brisk = w.inSearch() || failsPower || provokes
}

// endPlay accounts for the time of a play. That of a required failover is taken from both episodes and scenarios.
func (w *player) endPlay(v fault.View) {
	elapsed := v.Elapsed - w.since
	w.playing = nil
	if w.candidate == nil {
		w.required.finish(v, elapsed)
		w.skip(elapsed)
		return
	}
	w.played += elapsed
	w.candidate.spent += elapsed
}

// scenarioIsDue reports whether an episode is over, and scenarios have had less than their share.
func (w *player) scenarioIsDue(v fault.View) bool {
	share := scenarioShare
	if tapped(v) {
		share = tappedShare
	}
	due := w.swarm.betweenEpisodes(v) && w.played.Seconds() < share*v.Elapsed.Seconds()
	alwaysDue := !w.hasEpisodes() && len(w.swarm.starved) == 0
	return (w.leaderless(v) || len(v.Nodes) >= minNodes) && (due || alwaysDue)
}

// leaderless reports whether scenarios must do without a leader: the target has none, or it is an adaptive one that has
// shown none so far or is too small to replace it.
func (w *player) leaderless(v fault.View) bool {
	return !slices.Contains(v.Can, capability.Leader) || v.Adapt && (!w.sawLeader || len(v.Nodes) < minNodes)
}

// playable reports whether a scenario can be played now.
func (w *player) playable(c candidate, v fault.View) bool {
	if !w.leaderless(v) {
		return true
	}
	enoughNodes := c.is(anySize) || len(v.Nodes) >= minNodes
	hasFaults := !c.is(crashes) || w.swarm.supports(v, "kill")
	return c.is(leaderless) && enoughNodes && hasFaults
}

// nextScenario returns the scenario with the least time spent relative to its weight, so short scenarios are played
// more often than long ones. It returns nil if none is playable.
func (w *player) nextScenario(r *rand.Rand, v fault.View) *candidate {
	if w.candidates == nil {
		w.selectScenarios(r, v)
	}
	var next *candidate
	for i, p := range w.candidates {
		if w.playable(p, v) && (next == nil || p.spent.Seconds()/p.weight < next.spent.Seconds()/next.weight) {
			next = &w.candidates[i]
		}
	}
	return next
}

// selectScenarios chooses the candidates of the run, and the order in which they are first played.
func (w *player) selectScenarios(r *rand.Rand, v fault.View) {
	c := w.swarm.Catalogue
	if !w.hasEpisodes() {
		c = c.withExplicit()
	}
	w.candidates = candidates(c, v, w.focus)
	if len(w.candidates) == 0 {
		w.candidates = candidates(w.swarm.Catalogue, v, onDefault)
	}

	for i := range w.candidates {
		w.candidates[i].spent = time.Duration(r.Float64() * patience * float64(electionTimeout(v)))
	}
	if w.focus == onRareScenarios {
		giveHeadStart(v, w.candidates)
	}
}
