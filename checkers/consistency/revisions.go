package consistency

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/checkers/internal/replay"
	"github.com/sunder-dev/sunder/harness/history"
)

// revisions checks that all answers of a store with revisions fit one order of its changes. Each answer must show the
// state at its revision, and must not be older than an answer that was given before the call was made. The order
// includes the changes of all keys, so this is strict serializability, in the order that the store itself claims.
type revisions struct {
	checking.Options
	stores *replayCache
}

func (c revisions) Check(ctx context.Context, h *history.History) checking.Result {
	ctx, cancel := context.WithTimeout(ctx, c.Time)
	defer cancel()
	r, err := c.stores.take(ctx, h, c.Options)
	if err != nil {
		return checking.Result{Verdict: checking.Unknown, Why: err.Error()}
	}
	var found []checking.Violation
	for _, f := range r.Findings {
		about := "which no order of changes explains"
		if f.Mild {
			about = "whose answer is wrong"
		}
		result := contradictionResult(h, anomalyOf(f), f, r.Counts.Calls, about)
		if !f.Mild {
			result = checkutil.WithCaveat(h, result)
		}
		if f.AboutLeases() {
			result.Findings[0].Subject = checking.LeasesAndLocks
		}
		found = append(found, checking.Violation{Result: result, Continued: f.Passed})
	}
	if r.Found == nil && found != nil {
		if c.Live { // a mild bug must not end a run that may find worse
			return checking.Result{Reason: checking.CutShort, Why: "the run has not ended; so far, " + found[0].Why}
		}
		if len(found) == 1 {
			found[0].Why += "; " + cmp.Or(r.Undecided, "the rest of the history was checked and has no other violation")
		}
	}
	rest := replayCoverage(r)
	for _, variant := range r.AnsweredRightly {
		rest.AnsweredRightly = append(rest.AnsweredRightly, "kv/"+prose.Slug(checking.WrongAnswer)+"/"+variant)
	}
	return checking.Combine(rest, found...)
}

func anomalyOf(f *replay.Finding) string {
	if f.Stale {
		return checking.StaleRead
	}
	return checking.WrongAnswer
}

// replayCoverage returns the result of a replay without contradictions.
func replayCoverage(r *replay.Replay) checking.Result {
	switch {
	case r.Undecided != "":
		return undecidedReplay(r)
	case r.Counts.Changes == 0:
		return checking.Result{Reason: checking.TestedTooLittle,
			Why: "nothing was changed, so the answers prove nothing: let clients write, too"}
	case r.Counts.Reads == 0:
		return checking.Result{Reason: checking.TestedTooLittle,
			Why: "no key was ever read, so no change was observed: use a longer run"}
	}
	why := fmt.Sprintf("%s of the store match the changes that clients requested (%d of them indeterminate), and each of "+
		"%s matches the state at its revision",
		prose.Count(r.Counts.Changes, "revision"), r.Indeterminate, prose.Count(r.Counts.Calls, "answer"))
	tally := checking.NewTally(r.Counts.Calls, "call", r.Excused)
	if r.Skipped > 0 {
		return tally.WithUndecided(int(r.Skipped)).Unknownf("%s", skippedClause(r)).Because(checking.TestedTooLittle)
	}
	return tally.Passf("%s", why)
}

func undecidedReplay(r *replay.Replay) checking.Result {
	if r.Ambiguous {
		return checking.Result{Reason: checking.TestedTooLittle, Why: r.Undecided}
	}
	return checking.Result{Reason: checking.Undecided, Why: r.Undecided}
}

func skippedClause(r *replay.Replay) string {
	return fmt.Sprintf("%s could not be replayed, because the order of many indeterminate changes was not observed: "+
		"give calls more time (--op-timeout)", prose.Count(int(r.Skipped), "revision"))
}

// watches checks the events of watches against the changes that the responses to all clients imply.
type watches struct {
	checking.Options
	stores *replayCache
}

func (c watches) Check(ctx context.Context, h *history.History) checking.Result {
	ctx, cancel := context.WithTimeout(ctx, c.Time)
	defer cancel()
	r, err := c.stores.take(ctx, h, c.Options)
	if err != nil {
		return checking.Result{Verdict: checking.Unknown, Why: err.Error()}
	}
	_, _, events := r.Watches()
	rest := watchCoverage(r, events)
	var found []checking.Violation
	add := func(f *replay.Finding, g replay.Guarantee, variant string, passed bool) {
		result := contradictionResult(h, checking.BrokenWatch, f, r.Counts.Calls, "of a watch that received the wrong events")
		result.Why += fmt.Sprintf(" (%s)", g)
		result.Findings[0].Variant = variant
		if variant == "event-after-progress" {
			result.Findings[0].Formerly = []string{"watch/broken-watch/events-go-back"}
		}
		found = append(found, checking.Violation{Result: result, Continued: passed})
	}
	for _, f := range r.Breaks {
		add(f, f.Guarantee, f.Variant, false)
	}
	if len(r.Broken) > 1 {
		var more []string
		for _, g := range r.Broken[1:] {
			more = append(more, string(g))
		}
		found[0].Why += "; other watches broke " + strings.Join(more, ", ")
	}
	stopped := slices.ContainsFunc(r.Findings, func(f *replay.Finding) bool { return !f.Passed })
	if stopped { // the events of later revisions were not compared
		rest.Partial = checking.StoppedAtFinding
	}
	if stopped || c.Live { // the remaining ones are the mildest, and must not end a run that may find worse
		return checking.Combine(rest, found...)
	}
	addSilence := func(f *replay.Finding, g replay.Guarantee, variant string) {
		if f == nil || !finished(h) { // a killed run may not have recorded that the machine was starved
			return
		}
		node := f.Calls[len(f.Calls)-1].Node
		excuses := excuse.For(h)
		starved := excuses.CauseDuring(excuse.NoCPU, f.Since, f.Until)
		if starved == "" { // a client that does not run receives its events late
			starved = excuses.CauseDuring(excuse.StalledMachine, f.Since, f.Until)
		}
		if starved != "" && !checkutil.AnswerTimesOf(h, nil).KeptAnswering(node, f.Since, f.Until) {
			rest = checking.Unknownf("%s; but %s", f.Why, starved).Because(checking.TestedTooLittle)
			return
		}
		add(f, g, variant, true)
	}
	addSilence(r.Silent, replay.Reliable, "silent")
	if r.Silent == nil { // a watch that gets nothing at all has one cause
		addSilence(r.Unanswered, replay.Bookmarkable, "progress-not-answered")
	}
	if r.Early != nil {
		add(r.Early, replay.Bookmarkable, "progress-before-start", true)
	}
	return checking.Combine(rest, found...)
}

// watchCoverage returns the result if no watch broke a guarantee. events is the number of events compared.
func watchCoverage(r *replay.Replay, events int) checking.Result {
	switch {
	case r.Undecided != "":
		return undecidedReplay(r)
	case r.Skipped > 0:
		return checking.Unknownf("%s", skippedClause(r)).Because(checking.TestedTooLittle)
	case events == 0:
		return checking.Result{Reason: checking.TestedTooLittle,
			Why: "no watch received an event that could be checked: use a longer run"}
	}
	return checking.NewTally(r.Counts.Watches, "stream", r.ExcusedWatches).Passf(
		"%d watches received every change, once and in order: %s were compared",
		r.Counts.Watches, prose.Count(events, "event"))
}

// finished reports whether a history is complete, as opposed to that of a run that was cut short.
func finished(h *history.History) bool {
	_, loading := h.Notes().Phase(history.PhaseLoad)
	_, over := h.Notes().Phase(history.PhaseEnd)
	return over || !loading
}

// replayCache lets the checkers kv and watch share the replay of a history, which is most of their work.
type replayCache struct {
	mu     sync.Mutex
	of     *history.History
	events int // the history's length at the time
	replay *replay.Replay
	// unproved are the findings that the replay did not prove because they were tolerated.
	unproved []*replay.Finding
}

// take returns the replay of a history. It caches the replay for one more call.
func (s *replayCache) take(ctx context.Context, h *history.History, o checking.Options) (*replay.Replay, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	counts := func(f *replay.Finding) bool {
		return !o.Tolerates(h, "kv", checking.Finding{
			Anomaly: checking.Anomaly{Name: anomalyOf(f)}, Variant: f.Variant, Precondition: f.Precondition,
		})
	}
	left := s.replay
	same := s.of == h && s.events == h.Len() && !slices.ContainsFunc(s.unproved, counts)
	s.replay = nil
	s.of = nil
	s.unproved = nil
	if left != nil && same {
		return left, nil
	}
	// A replay holds each call and each change, decoded. Its searches have fixed bounds.
	b := budget.New(ctx, o.Memory)
	for c := range checkutil.Budgeted(b, 2*checkutil.CallBytes, h.Calls()) {
		b.Reserve(3 * (len(c.Asked().Text()) + len(c.Answer().Text())))
	}
	if err := b.Err(); err != nil {
		return nil, err
	}
	made, err := replay.Check(ctx, h, func(f *replay.Finding) bool {
		if counts(f) {
			return false
		}
		s.unproved = append(s.unproved, f)
		return true
	})
	if err == nil && ctx.Err() == nil {
		s.replay, s.of, s.events = made, h, h.Len()
	}
	return made, err
}

func contradictionResult(
	h *history.History, anomaly string, f *replay.Finding, calls int, about string,
) checking.Result {
	t := checking.Timeline{Of: "the store", About: about, Whole: calls}
	for _, c := range f.Calls {
		t.Add(h.Op(c.Index), prose.Printable(c.Op.String()))
	}
	if len(f.Calls) > 0 && f.At > 0 {
		t.Ops[len(t.Ops)-1].Return = f.At
	}
	r := t.Result(anomaly, f.Variant, prose.Printable(f.Why))
	r.Findings[0].Unproved = f.Unproved
	r.Findings[0].Precondition = f.Precondition
	r.Findings[0].Repeats = f.Repeats
	if len(f.Calls) == 0 {
		r.Findings[0].From, r.Findings[0].At = h.End(), h.End()
	}
	slices.Sort(r.Ops)
	return r
}
