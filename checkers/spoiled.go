package checkers

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/harness/history"
)

// This file decides what follows from a bug of the target that evidence has identified, and that spoils a run.

// attribute replaces the results of [Registry.checksOf] that such a bug explains.
func (all Registry) attribute(
	ctx context.Context, h *history.History, names []string, o checking.Options, results []checking.Result,
) error {
	entries := spoilers(h, results)
	from := spoiledFrom(entries, results)
	if from == history.Never || checking.Worst(checking.Counted(results)) == checking.Valid {
		return nil
	}
	prefix, err := before(h, from)
	if err != nil {
		return err
	}
	whole, wholeErr := all.checksOf(ctx, h, names)
	earlier, earlierErr := all.checksOf(ctx, prefix, names)
	if err := errors.Join(wholeErr, earlierErr); err != nil {
		return err
	}

	spoiled := o
	spoiled.Accepted = slices.Concat(o.Accepted, entries)
	for i, r := range results {
		if r.Counted().Verdict != checking.Valid {
			results[i] = afterSpoiling(r, earlier[i](o), func() checking.Result { return whole[i](spoiled) })
		}
	}
	return nil
}

// identified returns the findings that are certainly bugs of the target, and fail no job.
func identified(results []checking.Result) (all []checking.Finding) {
	for _, r := range results {
		for _, f := range r.Findings {
			if f.Tolerated && f.Known.Ref != "" {
				all = append(all, f)
			}
		}
	}
	return all
}

// spoilers returns an entry for each identified bug that the run provoked at its end. The entry claims all violations
// from the moment of its cause, as far as the run shows that, and never from before the trigger was allowed.
func spoilers(h *history.History, results []checking.Result) (entries []history.KnownBug) {
	for _, f := range identified(results) {
		b := f.Known
		if at, provoked := h.Notes().Provoked(b.Deferred); provoked && f.At >= at {
			at = max(at, excuse.For(h).MetSince(b.When, f.Nodes, f.At))
			entries = append(entries, history.KnownBug{ID: b.ID, Ref: b.Ref, About: b.About, Tolerated: true, SpoiledFrom: at})
		}
	}
	return entries
}

// spoiledFrom returns when one of some entries, or an identified outage, began to spoil the run. It returns
// [history.Never] if none did.
func spoiledFrom(entries []history.KnownBug, results []checking.Result) time.Duration {
	from := history.Never
	for _, b := range entries {
		from = min(from, b.SpoiledFrom)
	}
	for _, f := range identified(results) {
		if f.Anomaly.Name == checking.NoRecovery || f.Anomaly.Name == checking.NoRestart {
			from = min(from, f.From)
		}
	}
	return from
}

// before returns the part of a history before some time.
func before(h *history.History, at time.Duration) (*history.History, error) {
	prefix := &history.History{}
	for i := 0; i < h.Len() && (i == 0 || h.Event(i).At < at); i++ {
		if err := prefix.Append(h.Event(i)); err != nil {
			return nil, fmt.Errorf("cut the history before a known bug: %w", err)
		}
	}
	return prefix, nil
}

// afterSpoiling returns the result of a checker in a run that an identified bug has spoiled. earlier is its result for
// the part before that, and check repeats the whole check with the later violations attributed to the bug.
//
// A checker may report only one of several violations, and gives no time for an unknown verdict. So the bug explains
// neither unless the earlier part is free of it.
func afterSpoiling(r, earlier checking.Result, check func() checking.Result) checking.Result {
	if earlier.Counted().Verdict == checking.Invalid {
		return r
	}
	r = check()

	// These checks need the end of a run, so they say nothing about a part of it.
	needsEnd := []checking.Subject{checking.Thoroughness, checking.Recovery, checking.EqualReplicas}
	heldEarlier := earlier.Counted().Verdict == checking.Valid || slices.Contains(needsEnd, r.Subject)
	rest := r.Counted()
	if heldEarlier && (rest.Reason.TooFewCalls() || rest.Reason == checking.NotServing) {
		r.Rest = &checking.Rest{Verdict: checking.Valid, Why: "a known bug has cut this check short: " + rest.Why}
		r.Partial = checking.StoppedAtFinding
	}
	return r
}
