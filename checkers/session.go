package checkers

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// session checks what a target still promises if it documents that reads may be stale: the answers of one node to one
// client never go back in time. It also says how stale reads were. The age of an answer is known from the revision of
// the store that it carries or, if it carries none, from the version of the key that was read.
type session struct{}

// dated is what an answer tells of its time: a revision of the store, or a version of a key.
type dated struct {
	key string // empty for the whole store
	at  uint64
}

func datedBy(op history.Op) (d dated, ok bool) {
	if s := op.Return.Stamp; s.Revision > 0 {
		d.at = s.Revision
	} else if op.Call.Key != "" {
		d = dated{op.Call.Key, s.Version}
	}
	return d, d.at > 0
}

// Check implements [Checker].
func (session) Check(_ context.Context, h *history.History) Result {
	notes := h.Notes()
	type client struct {
		process   int
		node, key string
	}
	last := map[client]history.Op{}
	compared := 0
	type sight struct {
		revision uint64
		at       time.Duration
	}
	seen := map[string][]sight{} // by key
	var reads []history.Op
	for op := range h.Ops() {
		now, told := datedBy(op)
		if op.Return.Kind != history.OK || !told || notes.Lasts(op.Call.F) {
			continue
		}
		seen[now.key] = append(seen[now.key], sight{now.at, op.Return.At})
		if notes.ReadOnly(op.Call.F) {
			reads = append(reads, op)
		}
		who := client{op.Call.Process, op.Call.Node, now.key}
		before, known := last[who]
		last[who] = op
		if !known || begun(notes, who.node, before.Call.At, op.Return.At) {
			continue
		}
		compared++
		if was, _ := datedBy(before); now.at < was.at {
			of := "revision"
			if now.key != "" {
				of = "version of key " + quoted(now.key)
			}
			why := fmt.Sprintf("%s answered process %d from %s %d at %s, and from %d at %s: that client went back in time",
				quoted(who.node), who.process, of, was.at, seconds(before.Return.At), now.at, seconds(op.Return.At))
			answer := func(o history.Op, from dated) Evidence {
				return observation(o.Call.Index, who.node, o.Return.At, fmt.Sprintf("answered from %s %d", of, from.at))
			}
			f := newFinding(Anomaly{Name: NonMonotonicRead, Why: why}, now.key, answer(before, was), answer(op, now).blamed())
			return Result{Verdict: Invalid, Why: why, Ops: f.events(), Findings: []Finding{f}}
		}
	}
	if compared == 0 {
		return Result{Verdict: Unknown, Why: "no answers tell of their revisions, so that nobody knows how old they are"}
	}
	// When each revision was known to be there, by the first answer from it or a later one.
	for _, seen := range seen {
		slices.SortFunc(seen, func(a, b sight) int { return cmp.Compare(a.revision, b.revision) })
		for i := len(seen) - 2; i >= 0; i-- {
			seen[i].at = min(seen[i].at, seen[i+1].at)
		}
	}
	stale, most := 0, time.Duration(0)
	for _, op := range reads {
		now, _ := datedBy(op)
		seen := seen[now.key]
		i, _ := slices.BinarySearchFunc(seen, now.at+1, func(s sight, r uint64) int { return cmp.Compare(s.revision, r) })
		if i < len(seen) && seen[i].at < op.Call.At {
			stale++
			most = max(most, op.Call.At-seen[i].at)
		}
	}
	why := fmt.Sprintf("no client went back in time at a node; none of %s was stale", count(len(reads), "read"))
	if stale > 0 {
		why = fmt.Sprintf("no client went back in time at a node; %d of %s were stale, by %s at the most", stale,
			count(len(reads), "read"), seconds(most))
	}
	return Result{Verdict: Valid, Why: why}
}

// begun reports whether a node was started again in a part of the run, or shortly before: it may know less then than it
// had answered, or than others had answered for it.
func begun(notes *history.Notes, node string, from, to time.Duration) bool {
	return slices.ContainsFunc(notes.Faults, func(f history.Fault) bool {
		return f.Began <= to && f.Healed >= from-recovered &&
			slices.Contains(slices.Concat(f.Took.Down, f.Took.Version), node)
	}) || slices.ContainsFunc(notes.Exits, func(e history.Said[history.Exit]) bool { return e.Node == node && e.At <= to })
}
