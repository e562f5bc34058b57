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

// Combine merges distinct violations, the most important first, into one result. rest is the result without
// them.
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

// Judge runs one checker, sets the signatures of its findings, and names the known bugs among them.
func (o Options) Judge(ctx context.Context, name string, c Checker, h *history.History) Result {
	r := checkSafely(ctx, name, c, h)
	if r.Verdict != Invalid {
		return r.withReason()
	}
	if r.rest == nil {
		r.Findings = r.Violations(h)
		r = Combine(Result{}, Violation{Result: r})
	}
	var findings []*Finding
	for i := range r.parts {
		v := &r.parts[i]
		if len(v.Findings) == 0 {
			v.Findings = []Finding{v.untyped(h)}
		}
		for j := range v.Findings {
			findings = append(findings, &v.Findings[j])
		}
	}
	known := o.knownBugs(h)
	known.identify(name, r.rest.Tally, findings...)

	out := r.withoutDoubts(known.excuses)
	out.Checker = r.Checker
	out.Elapsed = r.Elapsed
	out.parts = nil
	out.rest = nil
	return out.withReason()
}

// withoutDoubts combines those parts of a result that are certainly violations, beginning with the ones that count.
func (r Result) withoutDoubts(excuses *excuse.Ledger) Result {
	rest := *r.rest
	stopped := slices.ContainsFunc(r.parts, func(v Violation) bool { return !v.Continued })
	if stopped {
		rest = Result{Verdict: Valid, Partial: StoppedAtFinding, Tally: rest.Tally, AnsweredRightly: rest.AnsweredRightly,
			Why: "checking stopped at a known or accepted violation"}
	}

	var counted, proved []Violation
	var tolerated []Finding
	for _, v := range r.parts {
		known := slices.DeleteFunc(slices.Clone(v.Findings), func(f Finding) bool { return !f.Tolerated })
		tolerated = append(tolerated, known...)
		counts := len(known) < len(v.Findings)
		switch doubt := doubtAbout(v, excuses); {
		case counts && doubt != "":
			rest = Unknownf("%s, but %s", v.Why, doubt).Because(Undecided)
		case counts:
			counted = append(counted, v)
		case !v.Findings[0].Unproved:
			proved = append(proved, v)
		}
	}
	if rest.Tally != nil {
		rest.Tally = new(rest.Tally.tolerating(tolerated))
	}
	rest = rest.withReason()

	out := Combine(rest, slices.Concat(counted, proved)...)
	out.Tolerated = tolerated
	if out.Verdict == Invalid {
		out.Partial = cmp.Or(rest.Reason, rest.Partial)
	}
	if counted == nil && tolerated != nil {
		out.Rest = &Rest{Verdict: rest.Verdict, Why: rest.Why, Reason: rest.Reason}
		if out.Verdict == Valid { // no finding is proved, but one is likely
			out.Verdict = Unknown
			out.Why = tolerated[0].Anomaly.Why
		}
	}
	return out
}

// Counted returns the result without its tolerated findings. It decides whether a job passes.
func (r Result) Counted() Result {
	r.Findings = slices.DeleteFunc(slices.Clone(r.Findings), func(f Finding) bool { return f.Tolerated })
	if r.Rest != nil {
		r.Verdict = r.Rest.Verdict
		r.Why = r.Rest.Why
		r.Reason = r.Rest.Reason
		r.Ops = nil
		r.Rest = nil
	}
	return r
}

// Counted returns [Result.Counted] for each result.
func Counted(results []Result) (counted []Result) {
	for _, r := range results {
		counted = append(counted, r.Counted())
	}
	return counted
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
