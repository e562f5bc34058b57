package checkers

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/consistency"
	"github.com/sunder-dev/sunder/checkers/coordination"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/checkers/liveness"
	"github.com/sunder-dev/sunder/checkers/raftrules"
	"github.com/sunder-dev/sunder/checkers/serial"
	"github.com/sunder-dev/sunder/harness/history"
)

// Registry maps names to checkers.
type Registry map[string]checking.Entry

// Default returns the built-in checkers.
func Default() Registry {
	all := Registry{}
	maps.Copy(all, consistency.Checkers())
	maps.Copy(all, coordination.Checkers())
	maps.Copy(all, raftrules.Checkers())
	maps.Copy(all, liveness.Checkers())
	return all
}

// Names returns the names of all checkers, sorted.
func (all Registry) Names() []string { return slices.Sorted(maps.Keys(all)) }

// Find looks up a name of the form "checker" or "checker:model".
func (all Registry) Find(name string) (e checking.Entry, model string, err error) {
	name, model, chosen := strings.Cut(name, ":")
	e, ok := all[name]
	switch {
	case !ok:
		return e, "", fmt.Errorf("unknown checker %q; choose from %s", name, strings.Join(all.Names(), ", "))
	case chosen && !slices.Contains(e.Models, model):
		return e, "", fmt.Errorf("checker %s has no model %q; choose from %s", name, model, strings.Join(e.Models, ", "))
	}
	return e, model, nil
}

// Always returns the names of the checkers that apply to every run.
func Always() []string { return []string{"log", "recovery", "progress", "stats"} }

// Names of the results that Run adds to those of the requested checkers.
const (
	// historyResult reports a malformed history.
	historyResult = "history"
	// plantedResult reports whether a planted bug was found.
	plantedResult = "planted"
	// liveResult reports a violation that was found during the run, but not in the finished history.
	liveResult = "live"
	// thresholdResult reports whether the thresholds hold.
	thresholdResult = "threshold"
)

// Run checks a history with the named checkers, in order. Unset options are taken from [checking.DefaultOptions]. Run
// adds a result of its own in four cases: a part of the history cannot be read, the whole history does not confirm a
// violation that was found during the run, there are thresholds, or the run has a planted bug.
func (all Registry) Run(
	ctx context.Context, h *history.History, names []string, o checking.Options,
) ([]checking.Result, error) {
	o = o.WithDefaults()
	var results []checking.Result
	if err := h.Notes().Err(); err != nil {
		results = []checking.Result{{Checker: historyResult, Verdict: checking.Unknown, Reason: checking.MalformedHistory,
			Subject: checking.Thoroughness, Why: fmt.Sprintf("the history is malformed: %v", err)}}
	}

	checks, err := all.checksOf(ctx, h, names)
	if err != nil {
		return nil, err
	}
	var own []checking.Result
	for _, check := range checks {
		own = append(own, check(o))
	}
	if err := all.attribute(ctx, h, names, o, own); err != nil {
		return nil, err
	}
	results = append(results, own...)

	// These come last, because two of them depend on the results above.
	if r, ok := unconfirmed(h.Notes().Findings, results); ok && !h.IsView() {
		results = append(results, r)
	}
	if c := liveness.Thresholds(h, o.Thresholds); c != nil {
		results = append(results, o.Judge(ctx, thresholdResult, c, h))
	}
	if t, ok := h.Test(); ok && t.Bug != "" {
		results = append(results, judgePlantedBug(t, results))
	}
	return results, nil
}

// checksOf returns a function for each of the named checkers and each workload that has it.
func (all Registry) checksOf(
	ctx context.Context, h *history.History, names []string,
) (checks []func(checking.Options) checking.Result, _ error) {
	views := h.ByWorkload()
	for _, name := range names {
		entry, model, err := all.Find(name)
		if err != nil {
			return nil, err
		}
		for _, part := range partsFor(name, h, views) {
			checks = append(checks, func(o checking.Options) checking.Result {
				r := withFacts(o.Judge(ctx, name, entry.New(o, model), part), entry, model, part, o)
				if part != h {
					r.Workload = part.Notes().Test.Workload
				}
				return r
			})
		}
	}
	return checks, nil
}

// withFacts adds to a result what its checker declares, so that a report needs no registry.
func withFacts(
	r checking.Result, entry checking.Entry, model string, h *history.History, o checking.Options,
) checking.Result {
	test, _ := h.Test()
	facts := entry.FactsFor(model, cmp.Or(o.ConsistencyModel, serial.Model(test.ConsistencyModel)))
	r.Subject = facts.Subject
	r.FindsLostWrites = facts.FindsLostWrites
	r.Internal = facts.Internal
	r.Needs = facts.Needs
	return r
}

// partsFor returns the histories that a checker gets: the view of each workload that lists it, or else the whole.
func partsFor(checker string, h *history.History, views []*history.History) (parts []*history.History) {
	if t, _ := h.Test(); len(views) > 1 {
		for i, w := range t.Workloads {
			if slices.Contains(w.Checkers, checker) {
				parts = append(parts, views[i])
			}
		}
	}
	if parts == nil {
		return []*history.History{h}
	}
	return parts
}

// unconfirmed returns a result if a checker found a violation during the run, but finds none in the whole history. That
// indicates a bug in sunder.
func unconfirmed(findings []history.Finding, results []checking.Result) (checking.Result, bool) {
	for _, f := range findings {
		own := slices.DeleteFunc(slices.Clone(results), func(r checking.Result) bool { return r.Checker != f.Checker })
		if checking.Worst(own) == checking.Valid {
			return checking.Result{Checker: liveResult, Verdict: checking.Unknown, Reason: checking.InternalError,
				Subject: checking.Thoroughness,
				Why: fmt.Sprintf("during the run, %s found a violation (%s), but "+
					"it finds none in the whole history: this is a bug in sunder; please report it "+
					"with this history", f.Checker, prose.Quote(f.Why))}, true
		}
	}
	return checking.Result{}, false
}
