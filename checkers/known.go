package checkers

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/harness/history"
)

// violation is the result for one kind of violation that a checker has found.
type violation struct {
	Result
	// passed reports that the checker continued and checked everything else, so this violation hides no other.
	passed bool
}

// combined merges distinct violations, the most important first, into one result. rest is the result if all of them are
// tolerated.
func combined(rest Result, found ...violation) Result {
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

// grouped appends a violation, or counts it as a repeat if an earlier one has the same anomaly and variant.
func grouped(found []violation, v violation) []violation {
	f := v.Findings[0]
	for _, earlier := range found {
		if same := &earlier.Findings[0]; same.Anomaly.Name == f.Anomaly.Name && same.Variant == f.Variant {
			same.Repeats++
			return found
		}
	}
	return append(found, v)
}

var notInSlug = regexp.MustCompile(`[^a-z0-9]+`)

// slug returns the words of a text in lower case, joined by hyphens.
func slug(text string) string {
	return strings.Trim(notInSlug.ReplaceAllString(strings.ToLower(text), "-"), "-")
}

// judge runs one checker, sets the signatures of its findings, and excludes tolerated bugs from the verdict.
func (o Options) judge(ctx context.Context, name string, c Checker, h *history.History) Result {
	r := guard(ctx, name, c, h)
	if r.Verdict != Invalid {
		return r
	}
	if r.rest == nil {
		r.Findings = r.Violations(h)
		r = combined(Result{}, violation{Result: r})
	}
	known := o.knownBugs(h)
	rest := *r.rest
	var counted []violation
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
		if tolerated = append(tolerated, v.Findings...); !v.passed {
			rest = Result{Why: "checking stopped at a tolerated finding, which may hide others: " + v.Why}
		}
	}
	if rest.Tally != nil {
		rest.Tally = new(rest.Tally.tolerating(tolerated))
	}
	out := combined(rest, counted...)
	out.Checker, out.Took, out.Tolerated, out.parts, out.rest = r.Checker, r.Took, tolerated, nil, nil
	return out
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
	f.Signature = strings.TrimSuffix(checker+"/"+slug(f.Anomaly.Name)+"/"+f.Variant, "/")
	if i := slices.IndexFunc(known, func(b history.KnownBug) bool {
		return b.Avoided == "" && slices.Contains(b.Signatures, f.Signature)
	}); i >= 0 {
		f.Known = &known[i]
	}
}

// KnownBugs describes the known bugs that a run found, tolerated or avoided, in one sentence each.
func KnownBugs(h *history.History, results []Result) (sentences []string) {
	add := func(format string, bug fmt.Stringer, more string) {
		if s := printable(fmt.Sprintf(format, bug) + more); !slices.Contains(sentences, s) {
			sentences = append(sentences, s)
		}
	}
	t, _ := h.Test()
	for _, r := range results {
		for _, f := range r.Findings {
			if f.Known == nil {
				continue
			}
			for _, b := range append([]history.KnownBug{*f.Known}, t.KnownBugs...) { // several may share a signature
				if b.Avoided == "" && slices.Contains(b.Signatures, f.Signature) {
					add("this matches %s", b, ifSet(": upgrade to %s or later", b.FixedIn))
				}
			}
		}
		for _, f := range r.Tolerated {
			add("tolerated %s", f.Known, "")
		}
	}
	for _, b := range t.KnownBugs {
		if b.Avoided != "" {
			add("avoided %s", b, "")
		}
	}
	return sentences
}
