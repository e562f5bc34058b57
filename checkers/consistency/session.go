package consistency

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// session checks monotonic reads, for targets that document stale reads: one node's responses to one client never go
// back in time. It also measures staleness. A response is dated by its store revision or, if it has none, by the
// version of its key.
type session struct{ checking.Options }

// logicalTime is the logical time of a response: a revision of the store, or a version of a key.
type logicalTime struct {
	key string // empty for the whole store
	at  uint64
}

func logicalTimeOf(op history.Call) (d logicalTime, ok bool) {
	if s := op.Stamp(); s.Revision > 0 {
		d.at = s.Revision
	} else if op.Key() != "" {
		d = logicalTime{op.Key(), s.Version}
	}
	return d, d.at > 0
}

func (c session) Check(ctx context.Context, h *history.History) checking.Result {
	return checkutil.Limited(ctx, c.Options, h, c.check)
}

func (session) check(b *budget.Budget, h *history.History) checking.Result {
	notes := h.Notes()
	type client struct {
		process   int
		node, key string
	}
	last := map[client]history.Call{}
	excuses, compared := excuse.For(h), 0
	type sight struct {
		revision uint64
		at       time.Duration
	}
	seen := map[string][]sight{} // by key
	var reads []history.Call
	for op := range checkutil.Budgeted(b, 2*checkutil.CallBytes, h.Calls()) {
		now, reported := logicalTimeOf(op)
		if op.Kind() != history.OK || !reported || notes.Lasts(op.F()) {
			continue
		}
		seen[now.key] = append(seen[now.key], sight{now.at, op.End()})
		if notes.ReadOnly(op.F()) {
			reads = append(reads, op)
		}
		who := client{op.Process(), op.Node(), now.key}
		before, known := last[who]
		last[who] = op
		if !known {
			continue
		}
		compared++
		excused := func(r *excuse.Rule) bool { return excuses.Excuses(op.Index(), who.node, before.Begin(), op.End(), r) }
		if excused(excuse.Restart) || notes.ReadOnly(op.F()) && excused(excuse.Rejoin) {
			continue
		}
		if was, _ := logicalTimeOf(before); now.at < was.at {
			of := "revision"
			if now.key != "" {
				of = "version of key " + prose.Quote(now.key)
			}
			why := fmt.Sprintf("%s answered process %d from %s %d at %s, and from %d at %s: the later answer is older",
				prose.Quote(who.node), who.process, of, was.at, prose.Seconds(before.End()), now.at, prose.Seconds(op.End()))
			answer := func(o history.Call, from logicalTime) checking.Evidence {
				return checkutil.Observation(o.Index(), who.node, o.End(), fmt.Sprintf("answered from %s %d", of, from.at))
			}
			f := checking.NewFinding(checking.Anomaly{Name: checking.NonMonotonicRead, Why: why}, now.key, answer(before, was),
				answer(op, now).AsCulprit())
			return checking.Result{Verdict: checking.Invalid, Why: why, Ops: f.Events(), Findings: []checking.Finding{f}}
		}
	}
	if compared == 0 {
		return checking.Result{Verdict: checking.Unknown,
			Why: "no answer has a revision, so their age is unknown: use another checker"}
	}
	// For each revision, find the first response that showed it or a later one.
	for _, seen := range seen {
		slices.SortFunc(seen, func(a, b sight) int { return cmp.Compare(a.revision, b.revision) })
		for i := len(seen) - 2; i >= 0; i-- {
			seen[i].at = min(seen[i].at, seen[i+1].at)
		}
	}
	stale, most := 0, time.Duration(0)
	for _, op := range reads {
		now, _ := logicalTimeOf(op)
		seen := seen[now.key]
		i, _ := slices.BinarySearchFunc(seen, now.at+1, func(s sight, r uint64) int { return cmp.Compare(s.revision, r) })
		if i < len(seen) && seen[i].at < op.Begin() {
			stale++
			most = max(most, op.Begin()-seen[i].at)
		}
	}
	why := fmt.Sprintf("no node gave a client an older answer than before; none of %s was stale",
		prose.Count(len(reads), "read"))
	if stale > 0 {
		why = fmt.Sprintf("no node gave a client an older answer than before; %d of %s were stale, by at most %s", stale,
			prose.Count(len(reads), "read"), prose.Seconds(most))
	}
	return checking.NewTally(compared, "answer", excuses.Take()).Passf("%s", why)
}
