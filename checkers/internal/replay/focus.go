package replay

import (
	"cmp"
	"context"
	"slices"
	"sort"
)

// A beam often explains a whole history except for a few known bugs, but its findings are no proof. Replaying all
// worlds to prove them takes far longer than the beam did, and the cost grows with the square of the history. So a
// focused replay keeps all worlds only around those findings, and skips the rest (skip.go). What it finds is wrong
// whatever happened at the skipped revisions.

// stretch is a range of revisions, both ends included.
type stretch struct{ from, to int64 }

// provedLocally reports whether a focused replay proves those findings of a beam that the quick replay has not, so that
// the beam completes them. A tolerated finding needs no proof, because a job passes whether or not another
// world avoids it. If the beam decides with such a finding, the finding says that it is not proved.
func (r *Replay) provedLocally(ctx context.Context, in *index, quick *Replay) bool {
	focus := in.stretchesOf(findings(r.Findings).without(quick.Findings))
	if !r.finished() || len(focus) == 0 {
		return false
	}
	focused := attempt(ctx, in, r.conditions, strategy{}, focus...)
	proved := *quick
	proved.Findings = findings(quick.Findings).with(focused.Findings...)
	tolerated := slices.DeleteFunc(findings(r.Findings).without(proved.Findings), func(f *Finding) bool {
		return r.conditions.tolerated == nil || !r.conditions.tolerated(f)
	})
	proved.Findings = findings(proved.Findings).with(tolerated...)
	if findings(focused.Findings).stopped() || !r.completes(&proved) {
		return false
	}
	for _, f := range tolerated {
		f.Unproved = true
		f.Why += "; this is not proved, because other indeterminate changes may explain it"
	}
	return true
}

// stretchesOf returns the revisions that the calls of some findings can have read or made, sorted by their beginning.
func (p *index) stretchesOf(all findings) (focus []stretch) {
	for _, f := range all {
		if len(f.Calls) == 0 {
			continue
		}
		culprit := f.Calls[len(f.Calls)-1]
		began := slices.MinFunc(f.Calls, func(a, b Call) int { return cmp.Compare(a.Begin, b.Begin) }).Begin
		from := sort.Search(len(p.firstShown), func(at int) bool { return p.firstShown[at] >= began }) - 1
		to := sort.Search(len(p.firstShown), func(at int) bool { return p.firstShown[at] > culprit.End })
		focus = append(focus, stretch{int64(from), int64(to)})

		// A read of the past, or a stale one, is checked at an earlier revision.
		for _, at := range append(revisionsNeeded(culprit.Op), culprit.Revision) {
			if at > 0 && at < int64(from) {
				focus = append(focus, stretch{at, at})
			}
		}
	}
	slices.SortFunc(focus, func(a, b stretch) int { return cmp.Compare(a.from, b.from) })
	return focus
}

// focusing is the state of a focused replay.
type focusing struct {
	ahead []stretch // those that are not yet replayed
	until int64     // nothing can be skipped before this revision
}

// resumesAt returns the revision to which a focused replay can skip from revision at. That is the one of the last read
// of all keys before the next stretch, or else at.
func (p *plan) resumesAt(at int64) int64 {
	f := p.focus
	for len(f.ahead) > 0 && f.ahead[0].to < at {
		f.ahead = f.ahead[1:]
	}
	if at < f.until {
		return at
	}
	f.until = p.last + 1
	if len(f.ahead) > 0 {
		f.until = f.ahead[0].from
	}
	end := sort.Search(len(p.reads), func(i int) bool { return p.calls[p.reads[i]].readRevision() >= f.until })
	for _, i := range slices.Backward(p.reads[:end]) {
		if p.hasAll(p.calls[i]) {
			return max(at, p.calls[i].readRevision())
		}
	}
	return at
}
