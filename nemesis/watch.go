package nemesis

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness"
)

// watch is a director that plays scenarios between the episodes of a swarm. Scenarios reach the situations that are
// known to be hard; the swarm reaches those that nobody has thought of.
type watch struct {
	swarm   *swarm
	parts   []part
	part    *part // that was dealt last
	playing *play // nil during an episode
	since   time.Duration
	played  time.Duration // how long all finished scenarios took
}

// scenarioShare is the share of a run that scenarios take.
const scenarioShare = 0.6

// leastNodes is the size of the smallest cluster in which a majority can do without a node.
const leastNodes = 3

// Next implements [harness.Director].
func (w *watch) Next(r *rand.Rand, v harness.View) harness.Move {
	for w.playing != nil || w.scenarioIsDue(v) {
		if w.playing == nil {
			w.part, w.since = w.deal(r, v), v.Elapsed
			w.playing = newPlay(w.swarm.families, r, w.part.scenario)
		}
		if m, over := w.playing.next(r, v); !over {
			return m
		}
		took := v.Elapsed - w.since
		w.playing, w.played, w.part.had = nil, w.played+took, w.part.had+took
	}
	return w.swarm.Next(r, v)
}

// scenarioIsDue reports whether an episode is over, and scenarios have had less than their share.
func (w *watch) scenarioIsDue(v harness.View) bool {
	return slices.Contains(v.Can, harness.Leader) && len(v.Nodes) >= leastNodes &&
		w.swarm.betweenEpisodes(v) && w.played.Seconds() < scenarioShare*v.Elapsed.Seconds()
}

// deal returns the scenario that has had the least time for its weight. Short scenarios are thus played more often
// than long ones.
func (w *watch) deal(r *rand.Rand, v harness.View) *part {
	if w.parts == nil {
		w.parts = repertoire(v, w.swarm.families.able(v, "failpoint"))
		for i := range w.parts {
			w.parts[i].had = time.Duration(r.Float64() * patience * float64(electionOf(v)))
		}
	}
	next := &w.parts[0]
	for i, p := range w.parts {
		if p.had.Seconds()/p.weight < next.had.Seconds()/next.weight {
			next = &w.parts[i]
		}
	}
	return next
}
