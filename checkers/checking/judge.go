package checking

import (
	"cmp"
	"context"
	"maps"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// Violation is the result for one kind of violation that a checker has found.
type Violation struct {
	Result
	// Continued reports that the checker went on to check everything else, so this violation hides no other.
	Continued bool
}

// Combine merges distinct violations, the most important first, into one result. rest is the result if all of them are
// tolerated.
func Combine(rest Result, found ...Violation) Result {
	if len(found) == 0 {
		return rest
	}
	r := found[0].Result
	r.Findings, r.Tally, r.parts, r.rest = nil, rest.Tally, found, &rest
	for _, v := range found {
		r.Findings = append(r.Findings, v.Findings...)
	}
	return r
}

// Judge runs one checker, sets the signatures of its findings, and excludes tolerated bugs from the verdict.
func (o Options) Judge(ctx context.Context, name string, c Checker, h *history.History) Result {
	r := checkSafely(ctx, name, c, h)
	if r.Verdict != Invalid {
		return r.withReason()
	}
	if r.rest == nil {
		r.Findings = r.Violations(h)
		r = Combine(Result{}, Violation{Result: r})
	}
	known := o.knownBugs(h)
	rest := *r.rest
	var counted []Violation
	var tolerated []Finding
	for _, v := range r.parts {
		counts := false
		for i := range v.Findings {
			f := &v.Findings[i]
			f.identify(name, known)
			counts = counts || !excuse.Tolerates(f.Known, o.FailOnKnownBugs)
		}
		if counts {
			counted = append(counted, v)
			continue
		}
		tolerated = append(tolerated, v.Findings...)
		if !v.Continued {
			rest = Unknownf("checking stopped at a tolerated finding, which may hide others: %s", v.Why).
				Because(StoppedAtFinding)
		}
	}
	if rest.Tally != nil {
		rest.Tally = new(rest.Tally.tolerating(tolerated))
	}
	out := Combine(rest, counted...)
	out.Checker, out.Took, out.Tolerated, out.parts, out.rest = r.Checker, r.Took, tolerated, nil, nil
	switch stopped := slices.ContainsFunc(r.parts, func(v Violation) bool { return !v.Continued }); {
	case out.Verdict != Invalid:
	case stopped:
		out.Partial = StoppedAtFinding
	default:
		out.Partial = cmp.Or(rest.withReason().Reason, rest.Partial)
	}
	return out.withReason()
}

// Tolerates reports whether a finding of the named checker matches a known bug that does not affect the verdict.
func (o Options) Tolerates(h *history.History, checker string, f Finding) bool {
	f.identify(checker, o.knownBugs(h))
	return excuse.Tolerates(f.Known, o.FailOnKnownBugs)
}

// knownBugs returns the findings that the user accepts now, and the bugs that the run recorded.
func (o Options) knownBugs(h *history.History) []history.KnownBug {
	t, _ := h.Test()
	return slices.Concat(o.Accepted, t.KnownBugs)
}

// tolerating moves an item from the checked ones to the excused ones for each tolerated violation.
func (t Tally) tolerating(tolerated []Finding) Tally {
	if len(tolerated) == 0 {
		return t
	}
	excused := map[string]int{}
	maps.Copy(excused, t.Excused)
	for _, f := range tolerated {
		excused[excuse.KnownBug.Name] += 1 + f.Repeats
		t.Checked = max(0, t.Checked-1-f.Repeats)
	}
	t.Excused = excused
	return t
}

// identify sets the signature of a finding, and the known bug that has it.
func (f *Finding) identify(checker string, known []history.KnownBug) {
	f.Signature = strings.TrimSuffix(checker+"/"+prose.Slug(f.Anomaly.Name)+"/"+f.Variant, "/")
	if i := slices.IndexFunc(known, func(b history.KnownBug) bool {
		return b.Avoided == "" && b.Causes(f.Signature)
	}); i >= 0 {
		f.Known = &known[i]
	}
}

// checkSafely runs one checker, and turns a panic into Unknown.
func checkSafely(ctx context.Context, name string, c Checker, h *history.History) (r Result) {
	start := time.Now()
	defer func() {
		if p := recover(); p != nil {
			r = Unknownf("the checker crashed: %v", p).Because(InternalError)
			r.Attach = Attach(KindText, string(debug.Stack()))
		}
		r.Checker, r.Took = name, time.Since(start)
	}()
	if err := ctx.Err(); err != nil {
		return Unknownf("not checked: %v", err)
	}
	return applyTally(c.Check(ctx, h))
}
