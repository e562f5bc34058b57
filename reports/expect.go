package reports

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers"
)

// Expectation is how a run should end: "valid"; "invalid"; or "invalid:mutex", which names the checkers that must
// find a violation, and no others may. A run that is expected to find a violation and finds none has failed.
//
// "finds:" and "lacks:" are followed by signatures, joined by commas. The run must have a finding with one of them, or
// none, whatever else it finds. They suit old releases, which have several bugs at once.
type Expectation string

// The expectations that name no checker. An empty one is that of any run: valid, or, if a bug was planted, invalid.
const (
	ExpectValid   Expectation = "valid"
	ExpectInvalid Expectation = "invalid"
)

// The expectations that name signatures.
const (
	finds = "finds"
	lacks = "lacks"
)

// Check says what is wrong with an expectation, where such checkers are known.
func (e Expectation) Check(all checkers.Registry) error {
	verdict, names, named := strings.Cut(string(e), ":")
	if named && verdict == string(ExpectInvalid) {
		for name := range strings.SplitSeq(names, ",") {
			if _, _, err := all.Find(name); err != nil {
				return err
			}
		}
		return nil
	}
	if named && (verdict == finds || verdict == lacks) {
		for signature := range strings.SplitSeq(names, ",") {
			checker, anomaly, _ := strings.Cut(signature, "/")
			if _, _, err := all.Find(checker); err != nil {
				return err
			}
			if anomaly == "" {
				return fmt.Errorf("%q is no signature; a run prints those of its findings, such as linear/stale-read", signature)
			}
		}
		return nil
	}
	if e == ExpectValid || e == ExpectInvalid {
		return nil
	}
	return fmt.Errorf("a run is expected to be %s, %s or %s:CHECKER, or it %s:SIGNATURE or %s:SIGNATURE, not %q",
		ExpectValid, ExpectInvalid, ExpectInvalid, finds, lacks, string(e))
}

// Violation reports whether a violation is expected.
func (e Expectation) Violation() bool {
	return strings.HasPrefix(string(e), string(ExpectInvalid)) || strings.HasPrefix(string(e), finds+":")
}

// AllowsViolation reports whether a run with a violation can meet the expectation.
func (e Expectation) AllowsViolation() bool {
	return e.Violation() || strings.HasPrefix(string(e), lacks+":")
}

// Unmet says why a run that was judged does not end as expected; empty if it does.
func (e Expectation) Unmet(s Summary) string {
	kind, names, named := strings.Cut(string(e), ":")
	wanted := strings.Split(names, ",")
	found := slices.IndexFunc(s.Signatures, func(signature string) bool { return slices.Contains(wanted, signature) })
	switch {
	case kind == finds && found < 0:
		return fmt.Sprintf("no finding has the signature %s: %s", strings.Join(wanted, " or "), s.Why)
	case kind == lacks && found >= 0:
		return fmt.Sprintf("a finding has the signature %s, which was not expected: %s", s.Signatures[found], s.Why)
	case kind == finds, kind == lacks && s.Verdict != checkers.Unknown:
		return ""
	case !e.Violation() && s.Verdict == checkers.Valid:
		return ""
	case !e.Violation():
		return s.Why
	case s.Verdict != checkers.Invalid:
		return "a violation was expected, and none was found: " + s.Why
	case !named && s.Unrelated:
		return "the planted bug cannot cause the violation that was found: " + s.Why
	case !named:
		return ""
	}
	for _, name := range wanted {
		if !slices.Contains(s.Violated, name) {
			return fmt.Sprintf("%s was to find a violation, and did not: %s", name, s.Why)
		}
	}
	for _, name := range s.Violated {
		if !slices.Contains(wanted, name) {
			return fmt.Sprintf("%s found a violation, which was not expected: %s", name, s.Why)
		}
	}
	return ""
}
