package replay

import (
	"context"
	"fmt"
	"slices"
)

// checkpoint is the state of a beam before a revision.
type checkpoint struct {
	at, mergedAt int64
	worlds       []*world
	reads        []int
}

// A beam keeps a number of checkpoints, some revisions apart.
const (
	checkpointEvery = 8
	keptCheckpoints = 64
)

// copies returns worlds that can advance without changing the given ones.
func copies(worlds []*world) []*world {
	all := make([]*world, len(worlds))
	for i, w := range worlds {
		all[i] = new(*w)
		all[i].store = w.store.Clone()
	}
	return all
}

// follow is [Replay.run] for a beam. A wrong guess usually shows within a few revisions. So at a dead end it repeats
// only the last stretch with the next wider beam, from twice as far back each time, and narrows again once it is past.
func (r *Replay) follow(ctx context.Context, p *plan, worlds []*world) ([]*world, *Finding) {
	ladder := beams[slices.Index(beams, p.strategy):]
	var saved []checkpoint
	var stuck int64 // the latest revision with a dead end
	rung := 0
	for at := int64(firstRevision); at <= p.last; {
		if at%checkpointEvery == firstRevision {
			saved = append(saved[max(0, len(saved)-keptCheckpoints):], checkpoint{at, p.mergedAt, copies(worlds), p.reads})
		}
		if at > stuck+checkpointEvery {
			rung = 0
		}
		p.strategy = ladder[rung]
		next, found := p.advance(ctx, at, worlds)
		switch {
		case ctx.Err() != nil:
			r.Undecided = fmt.Sprintf("there was no time to look beyond revision %d of %d", at-1, p.last)
			return nil, nil
		case found == nil:
			at, worlds, r.Worlds = at+1, next, max(r.Worlds, len(next))
			continue
		case rung == len(ladder)-1:
			found.Passed = false
			return nil, found
		}
		rung, stuck = rung+1, max(stuck, at)
		back := max(0, len(saved)-1<<rung)
		c := saved[back]
		at, worlds, saved = c.at, c.worlds, saved[:back]
		p.mergedAt, p.reads, p.wrongReads = c.mergedAt, c.reads, nil
	}
	return worlds, nil
}

// advance moves a beam to revision at. Any wrong answer is a dead end.
func (p *plan) advance(ctx context.Context, at int64, worlds []*world) (_ []*world, found *Finding) {
	if at > firstRevision {
		worlds, found = p.step(ctx, at, worlds)
		if len(worlds) == 0 {
			return nil, found
		}
		p.noteAmbiguity(at, worlds)
	}
	worlds, found = p.checkReads(at, p.merged(at, worlds))
	if wrong := p.wrongReads.with(found); len(wrong) > 0 {
		return nil, wrong[0]
	}
	worlds = p.narrowed(at, worlds)
	if p.mergedAt < at {
		p.noteAmbiguity(at, worlds)
	}
	return worlds, nil
}
