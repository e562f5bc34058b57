package scheduler

import (
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
)

// provocation returns the scenario that is likeliest to provoke a bug with some trigger, or nil if the cluster allows
// none. Random choice would rarely reach the trigger in the few seconds that a run has for it.
func (c Catalogue) provocation(v fault.View, trigger string) scenario {
	losesNames := slices.Contains(v.Can, capability.NodeFileNames) && c.supports(v, "power")
	switch {
	case strings.HasPrefix(trigger, target.LostName) && losesNames && trimsLog(v) && c.supports(v, "partition"):
		return powerAfterSnapshot
	case trigger == target.StalledGoroutines && c.supports(v, "freeze"):
		return frozenLeader
	case trigger == target.LateAnswers && hasKnownQuorum(v) && c.supports(withClocks(v), "clock"):
		return slowMinority
	case trigger == target.LateAnswers && hasKnownQuorum(v):
		return pausedMinority
	case trigger == target.RepeatedTransfers && c.supports(v, "move-leader"):
		return func(r *rand.Rand) []step { return handOversToImpaired(r, random.OneOf(r, hang, cutAway), 3) }
	case trigger == history.FollowerDiskErrors && c.supports(v, "disk-error"):
		return func(r *rand.Rand) []step {
			return []step{beginVariant(oneError, follower, "disk-error", string(node.OneWriteFails)), wait(r, 0.5, 2)}
		}
	}
	return nil
}

// planProvocations queues one scenario for each trigger that the run has begun to aim at. A run seldom has time for
// all of them, so their order is random. The runs of a search that have a narrower focus keep to it.
func (w *player) planProvocations(r *rand.Rand, v fault.View) {
	if !w.hasEpisodes() || w.leaderless(v) || len(v.Nodes) < minNodes {
		return
	}
	var added []scenario
	for _, trigger := range v.Provoke {
		if slices.Contains(w.provoked, trigger) {
			continue
		}
		w.provoked = append(w.provoked, trigger)
		if s := w.swarm.provocation(v, trigger); s != nil {
			added = append(added, s)
		}
	}
	if len(added) == 0 {
		return
	}

	w.provocations = append(w.provocations, random.Shuffled(r, added)...)
	if w.playing != nil && w.candidate != nil {
		w.endPlay(v) // it could take all the time that is left
	}
}
