package replay

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/harness/prose"
)

// checkRealTime looks for a violation of real-time order: a call whose answer is older than one that was returned
// before the call began.
//
// Revisions fix the order of the calls: the change that made revision r, then the reads at r in any order, then the
// change that made r+1. If call A returned before call B began, B must not precede A in that order. So B's revision
// must be at least A's, and higher if B made it.
//
// Of all calls that returned before B began, the one with the highest revision gives the strongest bound. One sweep
// over the calls, sorted by begin and by end, finds it for every B. Serializable reads may be stale, and take no part.
func checkRealTime(calls []call) (found findings) {
	var byEnd, byBegin []int
	for i, c := range calls {
		switch {
		case c.serializable():
		case c.ordered():
			byEnd, byBegin = append(byEnd, i), append(byBegin, i)
		case c.refusedAsFuture():
			byBegin = append(byBegin, i)
		}
	}
	slices.SortFunc(byEnd, func(a, b int) int { return cmp.Compare(calls[a].End, calls[b].End) })
	slices.SortFunc(byBegin, func(a, b int) int { return cmp.Or(cmp.Compare(calls[a].Begin, calls[b].Begin), a-b) })
	for _, c := range calls {
		if c.ordered() && c.readRevision() > c.Revision {
			found = found.with(&Finding{Variant: futureRead, Calls: proof(c), Why: fmt.Sprintf(
				"%s answered %s although the newest revision was %d", c.Node, c.Op, c.Revision)})
		}
	}
	newest := -1 // the completed call with the highest revision
	next := 0
	own := map[int32]int{} // by process: its newest answer, which precedes its next call even at equal times
	for _, i := range byBegin {
		c := calls[i]
		for ; next < len(byEnd) && calls[byEnd[next]].End < c.Begin; next++ {
			if newest < 0 || calls[byEnd[next]].Revision > calls[newest].Revision {
				newest = byEnd[next]
			}
		}
		before := newest
		if last, ok := own[c.Process]; ok && calls[last].End <= c.Begin && calls[last].Index < c.Index &&
			(before < 0 || calls[last].Revision > calls[before].Revision) {
			before = last
		}
		if last, ok := own[c.Process]; c.ordered() && (!ok || c.Revision > calls[last].Revision) {
			own[c.Process] = i
		}
		if before < 0 {
			continue
		}
		seen := calls[before]
		switch made := c.changes(); {
		case c.refusedAsFuture() && c.Op.Range.Revision > seen.Revision:
		case c.refusedAsFuture():
			found = found.with(&Finding{Variant: refusedAs + hyphenated(c.Err), Why: fmt.Sprintf(
				"%s said at %s that revision %d was in the future (%s), but %s had answered from revision %d by %s",
				c.Node, seconds(c.End), c.Op.Range.Revision, c.Op, seen.Node, seen.Revision, seconds(seen.End)),
				Calls: proof(seen, c)})
		case c.Revision < seen.Revision:
			f := &Finding{Stale: !made, Why: fmt.Sprintf(
				"%s answered from revision %d at %s (%s), but %s had answered from revision %d by %s",
				c.Node, c.Revision, seconds(c.End), c.Op, seen.Node, seen.Revision, seconds(seen.End)), Calls: proof(seen, c)}
			if made {
				f.Variant = revisionWentBack
			}
			found = found.with(f)
		case made && c.Revision == seen.Revision:
			found = found.with(&Finding{Variant: revisionWentBack, Why: fmt.Sprintf(
				"%s created revision %d at %s (%s), but %s had answered from it by %s, before the change was requested",
				c.Node, c.Revision, seconds(c.End), c.Op, seen.Node, seconds(seen.End)), Calls: proof(seen, c)})
		}
	}
	return found
}

var seconds = prose.Seconds
