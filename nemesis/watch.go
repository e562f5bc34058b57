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
	deck    []scenario // those that are left of a round in which all are played
	playing *play      // nil during an episode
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
			w.playing, w.since = newPlay(w.swarm.families, r, w.deal(r, v)), v.Elapsed
		}
		if m, over := w.playing.next(r, v); !over {
			return m
		}
		w.playing, w.played = nil, w.played+v.Elapsed-w.since
	}
	return w.swarm.Next(r, v)
}

// scenarioIsDue reports whether an episode is over, and scenarios have had less than their share.
func (w *watch) scenarioIsDue(v harness.View) bool {
	return slices.Contains(v.Can, harness.Leader) && len(v.Nodes) >= leastNodes &&
		w.swarm.betweenEpisodes(v) && w.played.Seconds() < scenarioShare*v.Elapsed.Seconds()
}

func (w *watch) deal(r *rand.Rand, v harness.View) (next scenario) {
	if len(w.deck) == 0 {
		all := scenarios()
		if w.swarm.families.able(v, "failpoint") { // each failpoint is a variant of its own
			all = append(all, restarts, blackouts)
		}
		w.deck = shuffled(r, all)
	}
	next, w.deck = w.deck[0], w.deck[1:]
	return next
}
