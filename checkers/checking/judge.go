package checking

import (
	"cmp"
	"context"
	"runtime/debug"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/excuse"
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
	r.AnsweredRightly = rest.AnsweredRightly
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
	known, excuses := o.knownBugs(h), excuse.For(h)
	rest := *r.rest
	var counted []Violation
	var tolerated []Finding
	for _, v := range r.parts {
		counts := false
		for i := range v.Findings {
			f := &v.Findings[i]
			known.identify(name, f)
			counts = counts || !known.tolerates(f.Known)
		}
		if doubt := doubtAbout(v, excuses); counts && doubt != "" {
			rest = Unknownf("%s, but %s", v.Why, doubt).Because(Undecided)
			continue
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
	if why := excess(h, tolerated, rest.Tally); why != "" {
		rest.Verdict = Unknown
		rest.Reason = TooFrequent
		rest.Why = why
	}
	out := Combine(rest, counted...)
	out.Checker, out.Elapsed, out.Tolerated, out.parts, out.rest = r.Checker, r.Elapsed, tolerated, nil, nil
	switch stopped := slices.ContainsFunc(r.parts, func(v Violation) bool { return !v.Continued }); {
	case out.Verdict != Invalid:
	case stopped:
		out.Partial = StoppedAtFinding
	default:
		out.Partial = cmp.Or(rest.withReason().Reason, rest.Partial)
	}
	return out.withReason()
}

// doubtAbout says why sunder itself may have caused all findings of a violation, or returns "".
func doubtAbout(v Violation, excuses *excuse.Ledger) (doubt string) {
	for _, f := range v.Findings {
		if doubt = excuses.CauseDuring(excuse.UnseenRemoval, f.At, f.At); doubt == "" {
			break
		}
	}
	return doubt
}

// checkSafely runs one checker, and turns a panic into Unknown.
func checkSafely(ctx context.Context, name string, c Checker, h *history.History) (r Result) {
	start := time.Now()
	defer func() {
		if p := recover(); p != nil {
			r = Unknownf("the checker crashed: %v", p).Because(InternalError)
			r.Attach = Attach(KindText, string(debug.Stack()))
		}
		r.Checker, r.Elapsed = name, time.Since(start)
	}()
	if err := ctx.Err(); err != nil {
		return Unknownf("not checked: %v", err)
	}
	return applyTally(c.Check(ctx, h))
}
