package replay

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/harness/history"
)

// The compaction mark is the oldest revision that the store still serves. It never decreases.

// markLimit says that from some time on, the compaction mark may be as high as a revision.
type markLimit struct {
	since time.Duration
	upto  int64
}

// markLimits are sorted by time, and each includes those before it.
type markLimits []markLimit

// by returns the highest possible mark at a time, or 0 if nothing can have been compacted.
func (all markLimits) by(at time.Duration) int64 {
	i := sort.Search(len(all), func(i int) bool { return all[i].since > at })
	if i == 0 {
		return 0
	}
	return all[i-1].upto
}

func (all markLimits) accumulated() markLimits {
	slices.SortFunc(all, func(a, b markLimit) int { return cmp.Compare(a.since, b.since) })
	for i := 1; i < len(all); i++ {
		all[i].upto = max(all[i].upto, all[i-1].upto)
	}
	return all
}

// markLimitsOf returns two upper bounds on the mark. The first covers all compactions. The second covers only those by
// faults and by the store itself, whose revisions are not recorded. If it is unknown whether the store compacts itself,
// it is assumed to do so once an answer has no other explanation.
func markLimitsOf(calls []call, run conditions) (all, unrecorded markLimits) {
	for _, f := range run.faults {
		if !f.Impact.Past {
			continue
		}
		// A fault compacts up to the newest revision of a member. All later answers are at least as new.
		newest := int64(math.MaxInt64)
		for _, c := range calls {
			if c.ordered() && !c.serializable() && c.Begin >= min(f.InForce, f.Healing) {
				newest = min(newest, c.Revision)
			}
		}
		unrecorded = append(unrecorded, markLimit{f.Began, newest})
	}
	all = slices.Clone(unrecorded.accumulated())
	for _, c := range calls {
		if c.Op.Compact > 0 && c.Kind != history.Fail {
			all = append(all, markLimit{c.Begin, c.Op.Compact})
		}
	}
	all = all.accumulated()
	for _, c := range calls {
		if run.autoCompaction != autoCompactionOff && c.reportedMark() > all.by(c.End) {
			run.excuses.Count(excuse.AutoCompaction, c.Index)
		}
	}
	if run.autoCompaction == autoCompactionOn {
		all = markLimits{{0, math.MaxInt64}}
		return all, all
	}
	if run.autoCompaction == autoCompactionUnknown {
		unrecorded = markLimits{{0, math.MaxInt64}}
		if slices.ContainsFunc(calls, func(c call) bool { return c.reportedMark() > all.by(c.End) }) {
			all = unrecorded
		}
	}
	return all, unrecorded
}

// reportedMark returns the lower bound on the mark that a call's "compacted" error implies, or 0 for other calls.
func (c call) reportedMark() int64 {
	if c.Result.Watched != nil {
		return c.Result.Watched.Compacted
	}
	if !c.refused(history.Compacted) {
		return 0
	}
	if c.Op.Compact > 0 { // a compaction to the mark itself is refused too
		return c.Op.Compact
	}
	if revisions := revisionsNeeded(c.attempted()); len(revisions) > 0 && !readsNegativeRevision(c.attempted()) {
		return min(slices.Min(revisions), math.MaxInt64-1) + 1
	}
	return 0
}

// markBound is a call that bounds the mark by a revision at some point of its window.
type markBound struct {
	window
	call     *call
	revision int64
}

// markBounds returns three lists: the calls that bound the mark from below, the calls that bound it from above, and the
// compactions that may have raised it. The last two are sorted by revision.
func (s *past) markBounds() (atLeast, atMost, compactions []markBound) {
	for i := range s.calls {
		switch c := &s.calls[i]; {
		case c.Op.Compact > 0 && c.Kind != history.Fail:
			w := s.during(*c)
			w.first, _ = s.place(point{slot: stateSlot(min(c.Op.Compact, s.unseen()))}, w)
			compactions = append(compactions, markBound{w, c, c.Op.Compact})
			if c.Kind == history.OK {
				if c.Revision > 0 { // etcd reads the revision of its answer after it has compacted
					w.last.slot = min(w.last.slot, stateSlot(c.Revision))
					w.last.at = min(w.last.at, s.ends(w.last.slot))
				}
				atLeast = append(atLeast, markBound{w, c, c.Op.Compact})
				atMost = append(atMost, markBound{w, c, c.Op.Compact - 1})
			}
		case c.refused(history.Compacted) && c.reportedMark() > 0:
			atLeast = append(atLeast, markBound{s.during(*c), c, c.reportedMark()})
		case c.ordered() && !c.serializable() && c.Op.Range != nil && c.Op.Range.Revision > 0:
			atMost = append(atMost, markBound{s.in(*c, stateSlot(c.Revision)), c, c.Op.Range.Revision})
		}
	}
	byRevision := func(a, b markBound) int { return cmp.Compare(a.revision, b.revision) }
	slices.SortStableFunc(atMost, byRevision)
	slices.SortStableFunc(compactions, byRevision)
	return atLeast, atMost, compactions
}

// checkCompactions looks for two violations: a call reports a mark that no compaction explains, or a call succeeds
// below a mark that an earlier call has established. As the mark never decreases, it is enough to compare pairs of
// calls.
func (s *past) checkCompactions() (first *Finding) {
	atLeast, atMost, compactions := s.markBounds()
	// latest[i] are the calls of atMost[:i+1] that take effect last, by time and by slot.
	latest := make([][2]*markBound, len(atMost))
	for i := range atMost {
		b := &atMost[i]
		latest[i] = [2]*markBound{b, b}
		if i > 0 && latest[i-1][0].first.at > b.first.at {
			latest[i][0] = latest[i-1][0]
		}
		if i > 0 && latest[i-1][1].first.slot > b.first.slot {
			latest[i][1] = latest[i-1][1]
		}
	}
	for _, a := range atLeast {
		mark, why := s.markAt(a, compactions)
		if why != "" {
			f := &Finding{Variant: futureCompaction, Why: answered(*a.call) + ", but " + why, Calls: proof(*a.call)}
			if a.call.Kind == history.Fail {
				f.Variant = refusedAs + history.Compacted
			}
			return firstOf(first, f)
		}
		below := sort.Search(len(atMost), func(i int) bool { return atMost[i].revision >= mark })
		if below == 0 {
			continue
		}
		for _, b := range latest[below-1] {
			if !b.first.within(a.last) {
				first = firstOf(first, &Finding{Variant: compactionIgnored, Calls: proof(*a.call, *b.call), Why: fmt.Sprintf(
					"%s, but the store was already compacted to revision %d: %s", answered(*b.call), mark, answered(*a.call))})
			}
		}
	}
	for i, a := range atMost {
		if i > 0 && a.call.Op.Compact > 0 {
			first = firstOf(first, repeated(a, atMost[:i]))
		}
	}
	return first
}

// markAt returns the lowest mark that explains a call, or why none does.
func (s *past) markAt(a markBound, compactions []markBound) (mark int64, why string) {
	reached := a.last.slot.revision()
	switch {
	case a.revision > reached && reached < s.unseen():
		return 0, fmt.Sprintf("the store cannot have been compacted to revision %d: it was at revision %d at most",
			a.revision, reached)
	case a.call.Kind == history.OK || a.revision <= s.unrecorded.by(a.last.at):
		return a.revision, ""
	}
	from := sort.Search(len(compactions), func(i int) bool { return compactions[i].revision >= a.revision })
	for _, c := range compactions[from:] {
		if c.first.within(a.last) {
			return c.revision, ""
		}
	}
	return 0, fmt.Sprintf("no client or fault can have compacted the store to revision %d by then, %s", a.revision,
		noAutoCompaction)
}

const noAutoCompaction = "and the run's --target-flag does not turn on automatic compaction"

// repeated looks for an earlier acknowledged compaction to the same revision as a. It can only be at the end of before.
func repeated(a markBound, before []markBound) *Finding {
	for _, b := range slices.Backward(before) {
		if b.revision != a.revision {
			break
		}
		if b.call.Op.Compact > 0 {
			return &Finding{Variant: compactionIgnored, Calls: proof(*b.call, *a.call), Why: fmt.Sprintf(
				"%s, but a store compacts to a revision only once: %s", answered(*a.call), answered(*b.call))}
		}
	}
	return nil
}
