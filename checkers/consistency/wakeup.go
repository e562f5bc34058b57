package consistency

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sort"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// wakeup checks that clients that wait for a key to change are notified. Stores promise no deadline for that, and a
// partitioned node does not know of the change. So a wake-up counts as missed only if all of these hold:
//
//   - The wait reported no change.
//   - Its node had shown the change to other clients well before, under the same leader. If there was no recent
//     fault, any node counts.
//   - No fault explains the delay.
//
// A wait for a change of one member's own state is held to more; see [localAnswers.miss].
type wakeup struct{ checking.Options }

// await is the operation of a client that waits for a change of a key.
const await = "await"

// maxWakeupDelay is the time within which a store must report a change, not counting faults.
const maxWakeupDelay = time.Second

func (c wakeup) Check(ctx context.Context, h *history.History) checking.Result {
	return checkutil.Limited(ctx, c.Options, h, c.check)
}

func (wakeup) check(b *budget.Budget, h *history.History) checking.Result {
	changes, excuses := shownChangesOf(b, h), excuse.For(h)
	values, local := awaitedValuesOf(b, h, changes), localAnswersOf(b, h)
	answers := sync.OnceValue(func() checkutil.AnswerTimes { return checkutil.AnswerTimesOf(h, nil) })
	waits, woken, undecided, doubt := 0, 0, 0, ""
	for op := range checkutil.Budgeted(b, 0, h.Calls()) {
		if op.F() != await || op.Kind() != history.OK {
			continue
		}
		var asked history.Awaited
		var reported history.Woken
		err := errors.Join(json.Unmarshal(op.Asked().Text(), &asked), json.Unmarshal(op.Answer().Text(), &reported))
		if err != nil {
			return checking.Unknownf("event %d is not a valid wait: %s", op.Index(), prose.Printable(err.Error())).
				Because(checking.MalformedHistory)
		}
		waits++
		if r, wrong := values.check(op, reported); wrong {
			return r
		}
		shown := changes[op.Key()].after(asked.Version, op.End())
		if reported.Woken && (len(shown) == 0 || shown[0].End() > op.Begin()) {
			woken++
		}
		var miss miss
		var missed bool
		if reported.Local {
			miss, missed = local.miss(excuses, op, asked)
		} else if !reported.Woken && len(shown) > 0 {
			b.Step(len(shown))
			miss, missed = unexcusedMiss(excuses, op, asked, reported, shown)
		}
		if !missed {
			continue
		}
		doubt = excuses.CauseDuring(excuse.NoCPU, miss.period.from, miss.period.to)
		if doubt == "" || answers().KeptAnswering(op.Node(), miss.period.from, miss.period.to) {
			doubt = excuses.CauseDuring(excuse.StalledMachine, miss.period.from, miss.period.to)
		}
		if doubt == "" {
			return missedWakeup(h, h.Op(op.Index()), h.Op(miss.change.Index()), miss.late)
		}
		undecided++
	}
	tally := checking.NewTally(waits, "wait", excuses.Take()).WithUndecided(undecided)
	switch {
	case undecided > 0:
		return tally.Unknownf("a client was not notified of a change, but %s", doubt).Because(checking.TestedTooLittle)
	case woken == 0:
		return tally.Unknownf("no waiting client was notified of a change: use a longer run").
			Because(checking.TestedTooLittle)
	}
	return tally.Passf("waiting clients were notified of %s", prose.Count(woken, "change"))
}

// miss is a change of which a waiting client was not notified for a period. late is the part of it without an excuse.
type miss struct {
	change shownChange
	period period
	late   time.Duration
}

// unexcusedMiss reports whether a wait that was not woken should have been. shown are the answers that show a change.
func unexcusedMiss(
	excuses *excuse.Ledger, wait history.Call, asked history.Awaited, reported history.Woken, shown shownChanges,
) (m miss, missed bool) {
	node, gaveUp := wait.Node(), min(wait.Begin()+time.Duration(asked.Patience)*time.Millisecond, wait.End())
	from := func(c shownChange) time.Duration { return max(c.End(), wait.Begin()) }
	if gaveUp-from(shown[0]) < maxWakeupDelay {
		return m, false
	}

	// A store that returns a version has ended the wait itself, at the called member or at the leader. Otherwise the
	// notification may come through any member.
	rule, leader := excuse.AnyFault, excuses.LeaderAt(wait.Begin())
	mayLag := excuses.AnyFaultRecent(wait.Begin(), gaveUp)
	if reported.Version > 0 && leader != "" {
		rule = excuse.NodeFault
		mayLag = excuses.Covers(excuse.RecentFault, node, wait.Begin(), gaveUp)
	}
	if mayLag { // only the node's own answers count
		shown = slices.DeleteFunc(slices.Clone(shown), func(c shownChange) bool {
			return c.Stamp().Version <= asked.Version || c.Node() != node ||
				excuses.Excuses(wait.Index(), node, c.Begin(), wait.End(), excuse.Restart, excuse.Rejoin)
		})
		if len(shown) == 0 || gaveUp-from(shown[0]) < maxWakeupDelay {
			excuses.Count(excuse.RecentFault, wait.Index())
			return m, false
		}
	}

	m = miss{shown[0], period{from(shown[0]), gaveUp}, excuses.Uncovered(rule, from(shown[0]), gaveUp, node, leader)}
	if m.late < maxWakeupDelay {
		excuses.Count(rule, wait.Index())
		return m, false
	}
	return m, !excuses.Excuses(wait.Index(), node, wait.Begin(), gaveUp, excuse.Election)
}

// shownChange is an answer that shows a version of a key, and the highest version that any answer had shown by then.
type shownChange struct {
	history.Call
	highest uint64
}

// shownChanges are the shownChange values of one key, sorted by completion.
type shownChanges []shownChange

func shownChangesOf(b *budget.Budget, h *history.History) map[string]shownChanges {
	byKey := make(map[string]shownChanges)
	for c := range checkutil.Budgeted(b, checkutil.CallBytes, h.Calls()) {
		if c.Kind() == history.OK && c.Stamp().Version > 0 {
			byKey[c.Key()] = append(byKey[c.Key()], shownChange{c, c.Stamp().Version})
		}
	}
	for _, all := range byKey {
		slices.SortFunc(all, func(a, b shownChange) int { return cmp.Compare(a.End(), b.End()) })
		for i := 1; i < len(all); i++ {
			all[i].highest = max(all[i].highest, all[i-1].highest)
		}
	}
	return byKey
}

// after returns the responses that completed before the given time, starting at the first that exceeds version.
func (all shownChanges) after(version uint64, before time.Duration) shownChanges {
	all = all[sort.Search(len(all), func(i int) bool { return all[i].highest > version }):]
	return all[:sort.Search(len(all), func(i int) bool { return all[i].End() >= before })]
}

// missedWakeup returns the result for a missed wake-up. change is the response that shows the change.
func missedWakeup(h *history.History, waited, change history.Op, late time.Duration) checking.Result {
	t := checking.Timeline{Of: "key " + prose.Quote(waited.Call.Key), About: "of a missed wake-up", Whole: h.Len()}
	t.Add(change, change.Call.F)
	t.Add(waited, waited.Call.F)
	r := t.Result(checking.MissedWakeup, "", fmt.Sprintf(
		"%s did not wake process %d: the change of key %s was visible at %s, and the wait lasted another %s",
		prose.Quote(waited.Call.Node), waited.Call.Process, prose.Quote(waited.Call.Key), prose.Seconds(change.Return.At),
		prose.Seconds(late)))
	slices.Sort(r.Ops)
	return r
}

type period struct{ from, to time.Duration }
