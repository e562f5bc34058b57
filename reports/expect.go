package reports

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
)

// Expectation is the expected result of a run: "valid", "invalid", or "invalid:mutex", which names exactly the checkers
// that must find a violation, apart from ignored ones ([Expectation.IgnoresAmong]). A run fails if an expected
// violation is not found.
//
// "finds:" and "lacks:" take a comma-separated list of signatures. The run must have a finding with one of them, or
// with none of them, whatever else it finds. This suits old releases, which have several bugs at once. After
// "lacks:", a signature without a variant stands for all its variants, and the run must have been able to show it;
// see [Summary.CouldMiss].
type Expectation string

// The expectations without arguments. The empty expectation means valid, or invalid if a bug was planted.
const (
	ExpectValid   Expectation = "valid"
	ExpectInvalid Expectation = "invalid"
)

// The expectations that name signatures.
const (
	finds = "finds"
	lacks = "lacks"
)

// Check validates an expectation against the known checkers.
func (e Expectation) Check(all checkers.Registry) error {
	verdict, names, named := strings.Cut(string(e), ":")
	if named && verdict == string(ExpectInvalid) {
		for name := range strings.SplitSeq(names, ",") {
			if err := all.CheckName(name); err != nil {
				return err
			}
		}
		return nil
	}
	if named && (verdict == finds || verdict == lacks) {
		for signature := range strings.SplitSeq(names, ",") {
			if _, err := all.CheckSignature(signature); err != nil {
				return err
			}
		}
		return nil
	}
	if e == ExpectValid || e == ExpectInvalid {
		return nil
	}
	return fmt.Errorf("an expectation must be %s, %s, %s:CHECKER, %s:SIGNATURE or %s:SIGNATURE, got %q",
		ExpectValid, ExpectInvalid, ExpectInvalid, finds, lacks, string(e))
}

// Doubts returns a warning for each signature after "lacks:" whose spelling cannot be verified. Every run lacks a
// misspelt one.
func (e Expectation) Doubts(all checkers.Registry) (warnings []string) {
	signatures, ok := strings.CutPrefix(string(e), lacks+":")
	if !ok {
		return nil
	}
	for signature := range strings.SplitSeq(signatures, ",") {
		if verified, err := all.CheckSignature(signature); err == nil && !verified {
			warnings = append(warnings, fmt.Sprintf("the last part of %q cannot be verified; if it is misspelt, every run "+
				"lacks it", signature))
		}
	}
	return warnings
}

// Violation reports whether a violation is expected.
func (e Expectation) Violation() bool {
	return strings.HasPrefix(string(e), string(ExpectInvalid)) || strings.HasPrefix(string(e), finds+":")
}

// AllowsViolation reports whether a run with a violation can meet the expectation.
func (e Expectation) AllowsViolation() bool {
	return e.Violation() || strings.HasPrefix(string(e), lacks+":")
}

// IgnoresAmong returns the checkers of Raft's rules that have no say in an expectation, because it asks for a violation
// of other checkers. A broken rule comes before the harm that it does, and must neither fail nor end a run that is
// about that harm.
func (e Expectation) IgnoresAmong(all checkers.Registry) []string {
	return e.unnamed(withSubject(subjectsOf(all), checking.RaftRules))
}

func (e Expectation) ignoresIn(s Summary) []string {
	return e.unnamed(withSubject(s.Subjects, checking.RaftRules))
}

// unnamed returns those of some checkers that an expectation leaves out, if it names any.
func (e Expectation) unnamed(candidates []string) []string {
	_, names, named := strings.Cut(string(e), ":")
	return slices.DeleteFunc(candidates, func(candidate string) bool {
		return !named || slices.ContainsFunc(strings.Split(names, ","), func(name string) bool {
			checker, _, _ := strings.Cut(name, "/")
			return checker == candidate
		})
	})
}

// Judge compares a run with the expectation. trouble is the error that ended the run early, if any. The reason is set
// if the status is Unknown or NotRun, and for a planted bug that was missed.
//
// Known and accepted bugs have no say, except after "lacks:".
// A violation that the expectation forbids fails the run, however it ended. A run in which a server exited does not
// pass, unless it found the bug that was planted in that server. Nor does a run that an error ended, unless it
// found its planted bug during the launch. A run that was cut short counts as not run.
func (e Expectation) Judge(s Summary, trouble string) (status Status, reason checking.Reason, why string) {
	whole := s.Why
	s = s.Counted()
	mustFind := e.Violation() // without an expectation, a miss is only unknown
	if e == "" && s.Bug != "" {
		e = ExpectInvalid
	}
	mismatch := e.mismatch(s)
	invalid := s.Verdict == checking.Invalid
	foundPlanted := s.Bug != "" && e.Violation() && mismatch == "" && !s.CutShort

	switch {
	case e.forbids(s):
		return Failed, "", strings.TrimSpace(mismatch + " " + s.Story.Chain())
	case trouble != "":
		return Broken, "", "the run ended early: " + trouble
	case invalid && mismatch != "" && !s.CutShort && s.Shortened == "":
		return Failed, "", strings.TrimSpace(mismatch + " " + s.Story.Chain())
	case s.Reason == checking.NodeExited:
		return Unknown, s.Reason, s.Why
	case len(s.Exits) > 0 && !foundPlanted:
		return Unknown, checking.NodeExited, fmt.Sprintf("%s exited unexpectedly. %s", s.Exits[0].Node, s.Why)
	case s.CutShort && s.Reason == checking.CutShort:
		return NotRun, checking.CutShort, s.Why
	case s.CutShort:
		return NotRun, checking.CutShort, "the run was cut short. " + s.Why
	case s.Missed && mustFind:
		return Failed, checking.BugMissed, s.Why
	case s.Missed:
		return Unknown, checking.BugMissed, s.Why
	case s.Verdict == checking.Unknown:
		return Unknown, cmp.Or(s.Reason, checking.Undecided), s.Why
	case mismatch != "" && s.Shortened != "":
		return Unknown, checking.TestedTooLittle, "the expected violation was not found, but " + s.Shortened
	case mismatch != "":
		return Failed, "", "a violation was expected, and none was found"
	}
	if signatures, ok := strings.CutPrefix(string(e), lacks+":"); ok {
		for signature := range strings.SplitSeq(signatures, ",") {
			if gap := s.CouldMiss(signature, nil); gap != nil {
				return Unknown, gap.Reason, fmt.Sprintf("%s cannot be confirmed, because %s: %s", e, gap.Why, s.Why)
			}
		}
	}
	return Passed, "", whole
}

// Control judges a run that had to find a violation, because of its expectation or a planted bug. For any other run,
// the status is empty. why is set unless the control passed.
func (s Summary) Control(trouble string) (status Status, why string) {
	planted := s.Expect == "" && s.Bug != ""
	if !planted && !s.Expect.Violation() {
		return "", ""
	}
	if status, _, why = s.Expect.Judge(s, trouble); status == Passed {
		return status, ""
	}
	return status, cmp.Or(cmp.Or(s.Expect, ExpectInvalid).mismatch(s.Counted()), why)
}

// Look returns the verdict in whose colour a run is shown, given the status from [Summary.Control]. Of the controls,
// only one that passed looks valid.
func (s Status) Look(v checking.Verdict) checking.Verdict {
	switch {
	case s == Passed:
		return checking.Valid
	case s == Failed:
		return checking.Invalid
	case s != "" && v == checking.Valid:
		return checking.Unknown
	}
	return v
}

// match returns the first signature of a run that the expectation names, or "". For "lacks:", tolerated ones count if
// they are proved.
func (e Expectation) match(s Summary) string {
	if !strings.HasPrefix(string(e), lacks+":") {
		return e.firstNamed(s, s.Signatures)
	}
	return e.firstNamed(s, slices.Concat(s.Signatures, s.Proved()))
}

// firstNamed returns the first of some signatures of a run that the expectation names, or "".
func (e Expectation) firstNamed(s Summary, signatures []string) string {
	kind, names, _ := strings.Cut(string(e), ":")
	wanted := strings.Split(names, ",")
	named := func(found string) bool { return history.SignatureListed(wanted, found) }
	for _, found := range signatures {
		isVariant := slices.ContainsFunc(wanted, func(w string) bool {
			return strings.Contains(w, "/") && history.IsVariant(found, w) || w == path.Dir(found)
		})
		if named(found) || slices.ContainsFunc(s.Formerly[found], named) || (kind == lacks && isVariant) {
			return found
		}
	}
	return ""
}

// forbids reports whether a run has a violation with which it could not pass, however it had gone on.
func (e Expectation) forbids(s Summary) bool {
	switch kind, names, named := strings.Cut(string(e), ":"); {
	case kind == lacks:
		return e.match(s) != ""
	case kind == finds, s.Verdict != checking.Invalid:
		return false
	case kind == string(ExpectInvalid) && named:
		allowed := slices.Concat(strings.Split(names, ","), e.ignoresIn(s))
		return slices.ContainsFunc(s.Violated, func(name string) bool { return !slices.Contains(allowed, name) })
	}
	return e.mismatch(s) != "" || !e.AllowsViolation()
}

// Unmet returns why a run does not meet the expectation, or "" if [Expectation.Judge] passes it.
func (e Expectation) Unmet(s Summary) string {
	status, _, why := e.Judge(s, "")
	if status == Passed {
		return ""
	}
	return cmp.Or(e.mismatch(s.Counted()), why, string(status))
}

// mismatch returns how the verdict and the findings of a run differ from the expectation, or "".
func (e Expectation) mismatch(s Summary) string {
	kind, names, named := strings.Cut(string(e), ":")
	wanted := strings.Split(names, ",")
	found := e.match(s)
	switch {
	case kind == finds && found == "":
		return fmt.Sprintf("no finding has the signature %s: %s", strings.Join(wanted, " or "), s.Why)
	case kind == lacks && found != "":
		return fmt.Sprintf("a finding has the signature %s, which was not expected; the run's summary: %s", found, s.Why)
	case kind == finds, kind == lacks && s.Verdict != checking.Unknown:
		return ""
	case !e.Violation() && s.Verdict == checking.Valid:
		return ""
	case !e.Violation():
		return s.Why
	case s.Verdict != checking.Invalid:
		return "a violation was expected, and none was found: " + s.Why
	case !named && s.Unrelated:
		return "the planted bug cannot cause the violation that was found: " + s.Why
	case !named:
		return ""
	}
	for _, name := range wanted {
		if !slices.Contains(s.Violated, name) {
			return fmt.Sprintf("%s was expected to find a violation, but did not: %s", name, s.Why)
		}
	}
	for _, name := range s.Violated {
		if !slices.Contains(wanted, name) && !slices.Contains(e.ignoresIn(s), name) {
			return fmt.Sprintf("%s found a violation, which was not expected; the run's summary: %s", name, s.Why)
		}
	}
	return ""
}
