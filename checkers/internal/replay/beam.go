package replay

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// A violation must hold in every world, but one world is enough to show that a history is legal. If there are too many
// to keep, a beam search follows only those that best fit the later answers. It checks them like any others, so its
// ranking can cost a decision but cannot falsify one. A contradiction that only a beam finds is discarded, because a
// dropped world might have avoided it.

// strategy says which worlds a replay keeps. The zero strategy keeps all, and skips ahead if there are too many.
type strategy struct {
	quick   bool // stop undecided once the worlds become costly
	width   int  // if positive, keep only this many
	sparing bool // with width: prefer the worlds with the fewest hidden changes to those nearest to the next answers
	guesses int  // with width: the number of indeterminate calls to try for a revision that nothing shows
}

// A quick replay may keep a few worlds for ever, and visit a fixed number of others in any stretch.
const (
	quickWorlds            = 1 << 14
	quickWorldsPerRevision = 2
)

// beams lists the beams, the cheapest first.
var beams = []strategy{
	{width: 1, guesses: 16}, {width: 1, guesses: 1024},
	{width: 16, guesses: 512}, {width: 64, guesses: 512, sparing: true},
	{width: 256, guesses: 2048}, {width: maxWorlds, guesses: 2048, sparing: true},
}

// decide tries the strategies until one decides.
func decide(ctx context.Context, in *index, run conditions) *Replay {
	r := attempt(ctx, in, run, strategy{quick: true})
	if !r.crowded || findings(r.Findings).stopped() {
		return r
	}
	half, cancel := halfOf(ctx) // a beam cannot prove a violation, so it must leave time for that
	defer cancel()
	beam := attempt(half, in, run, beams[0])
	if beam.completes(r) || beam.provedLocally(half, in, r) {
		return beam
	}
	if ctx.Err() != nil {
		return r
	}
	r = attempt(ctx, in, run, strategy{})
	if !r.crowded || findings(r.Findings).stopped() || findings(r.Findings).of(wrongRead) != nil {
		return r
	}
	// r may now prove the findings of the first beam. Wider ones help where a wrong guess shows late, or only in leases.
	for wider := beams[1:]; !beam.completes(r); wider = wider[1:] {
		if len(wider) == 0 || ctx.Err() != nil {
			return r
		}
		beam = attempt(ctx, in, run, wider[0])
	}
	return beam
}

// halfOf returns a context with half of the remaining time.
func halfOf(ctx context.Context) (context.Context, context.CancelFunc) {
	if end, ok := ctx.Deadline(); ok {
		return context.WithTimeout(ctx, time.Until(end)/2)
	}
	return context.WithCancel(ctx)
}

// completes reports whether a beam explains the whole history, including the watches, except for the kinds of
// findings that a replay of all worlds has proved.
func (r *Replay) completes(proved *Replay) bool {
	if !r.finished() || len(findings(r.Findings).without(proved.Findings)) > 0 {
		return false
	}
	beam := *r // Watches changes its receiver
	beam.Watches()
	if len(beam.Breaks) == 0 && beam.Silent == nil {
		return true
	}
	all := *proved
	all.Watches()
	return len(findings(beam.Breaks).without(all.Breaks)) == 0 && (beam.Silent == nil || all.Silent != nil)
}

// finished reports whether a replay has checked the whole history.
func (r *Replay) finished() bool { return r.Undecided == "" && !findings(r.Findings).stopped() }

// reservations returns the indeterminate writes that are the only explanation of some revision.
func (p *plan) reservations() map[int]bool {
	reserved := map[int]bool{}
	for at := range p.last + 1 {
		if kv, ok := p.shownAt(at, true); ok {
			if writers := p.writersOf(kv); len(writers) == 1 {
				reserved[writers[0]] = true
			}
		}
	}
	return reserved
}

// narrowed returns the most promising worlds that fit into the beam.
func (p *plan) narrowed(at int64, worlds []*world) []*world {
	if len(worlds) <= p.width {
		return worlds
	}
	if p.sparing { // the first of several alike worlds ranks best
		slices.SortStableFunc(worlds, func(a, b *world) int { return cmp.Compare(a.used.count(), b.used.count()) })
	}
	// Only the differences between worlds affect their rank, so the cost is relative to that of the first.
	base, cost, alike := worlds[0].store, map[*world]float64{}, map[string]int{}
	for _, w := range worlds {
		var outline mvcc.KVs
		if p.sparing {
			cost[w] = float64(w.used.count())
		}
		for _, key := range w.store.DifferentKeys(base) {
			further := p.distance(at, w.store, key) - p.distance(at, base, key)
			if !p.sparing || math.Abs(further) > unreachable/2 {
				cost[w] += further
			}
			kv, _ := w.store.Get(key)
			if other, _ := base.Get(key); kv.Version != other.Version || kv.Value != other.Value {
				outline = append(outline, mvcc.KV{Key: key, Value: kv.Value, Version: kv.Version})
			}
		}
		if p.width > 1 { // permutations of the same writes must not fill the beam
			text, _ := outline.MarshalJSON() // cannot fail
			cost[w] += float64(alike[string(text)])
			alike[string(text)]++
		}
	}
	slices.SortStableFunc(worlds, func(a, b *world) int { return cmp.Compare(cost[a], cost[b]) })
	return worlds[:p.width]
}

// unreachable is the distance to an observation that a key can no longer match.
const unreachable = 1 << 20

// distance estimates how hard it is for a key to match its next observation: it is the share of the unobserved
// revisions until then that must change the key.
func (p *plan) distance(at int64, store *mvcc.Store, key string) float64 {
	e := p.evidence()
	now, exists := store.Get(key)
	share := func(needed, until int64) float64 {
		until = min(max(until, at), p.last)
		if needed < 0 || needed > e.gapsIn(at, until) {
			return unreachable
		}
		return float64(needed) / (float64(e.blind[until]-e.blind[at]) + 0.5)
	}
	var puts int64
	for f := range e.factsFrom(key, stateSlot(at)) {
		switch kv := f.kv; {
		case f.written() && f.exists:
			puts++
			continue
		case f.written():
			if !exists && puts == 0 { // the delete found a key, perhaps this one
				return min(1, share(1, f.slot.revision())) / 2
			}
		case !f.exists:
			if exists && puts == 0 {
				return share(1, f.slot.revision())
			}
		case kv.Mod <= at:
			if !exists || !compatible(now, kv) {
				return unreachable
			}
		case kv.Create == mvcc.Unrecorded:
		case kv.Create > at:
			if exists {
				return share(1, kv.Create-1)
			}
		case now.Create != kv.Create:
			return unreachable
		case !p.acknowledged(kv.Mod): // the observed put is not among the acknowledged ones
			return share(kv.Version-now.Version-puts-1, kv.Mod-1)
		default:
			return share(kv.Version-now.Version-puts, kv.Mod)
		}
		break
	}
	return 0
}
