package checkers

import (
	"slices"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
)

// This file decides what follows from a bug of the target that evidence has identified, and that spoils a run.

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
// from that moment on, and the rest of the run stays checked.
func spoilers(notes *history.Notes, results []checking.Result) (entries []history.KnownBug) {
	for _, f := range identified(results) {
		b := f.Known
		if at, provoked := notes.Provoked(b.Deferred); provoked && f.At >= at {
			entries = append(entries, history.KnownBug{ID: b.ID, Ref: b.Ref, About: b.About, Tolerated: true, SpoiledFrom: at})
		}
	}
	return entries
}

// mayBeSpoiled reports whether some entries may change a result. A checker may report only one of its violations, so
// they must not if it found one earlier in the run.
func mayBeSpoiled(r checking.Result, notes *history.Notes, entries []history.KnownBug) bool {
	foundEarlier := func(f history.Finding) bool {
		return f.Checker == r.Checker && f.At < entries[0].SpoiledFrom
	}
	return entries != nil && r.Counted().Verdict != checking.Valid && !slices.ContainsFunc(notes.Findings, foundEarlier)
}

// passCutShort lets a job pass the checks that an identified outage has left without enough calls or members. Their
// verdict stays unknown, and the summary lists them as not tested.
func passCutShort(results []checking.Result) {
	isOutage := func(f checking.Finding) bool {
		return slices.Contains([]string{checking.NoRecovery, checking.NoRestart}, f.Anomaly.Name) || f.Known.SpoiledFrom > 0
	}
	if !slices.ContainsFunc(identified(results), isOutage) {
		return
	}
	for i, r := range results {
		if rest := r.Counted(); rest.Reason == checking.TestedTooLittle || rest.Reason == checking.NotServing {
			results[i].Rest = &checking.Rest{Verdict: checking.Valid, Why: "a known bug has cut this check short: " + rest.Why}
			results[i].Partial = checking.StoppedAtFinding
		}
	}
}
