package record

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/runflag"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/story"
)

// maxWhy limits the description of a violation.
const maxWhy = 2000

// evidence is what a run has left in its directory.
type evidence struct {
	// results is nil if the run recorded nothing that can be read.
	results *Results
	// rechecked says that the results come from a check of the history, because the run's own are missing.
	rechecked bool
	// damage says why a file that is there could not be used.
	damage error
}

// examine reads the results of a run, or else checks its history.
func examine(ctx context.Context, sys System, dir string) evidence {
	results, err := readResults(dir)
	if err == nil {
		return evidence{results: &results}
	}
	e := evidence{rechecked: true}
	if !errors.Is(err, fs.ErrNotExist) {
		e.damage = err
	}
	// An interrupt must not turn a violation into an unfinished check. The checkers have time limits of their own.
	switch results, err := sys.Check(context.WithoutCancel(ctx), dir, nil); {
	case err == nil:
		e.results = &results
	case !errors.Is(err, fs.ErrNotExist):
		e.damage = errors.Join(e.damage, fmt.Errorf("check the history in %s: %w", dir, err))
	}
	return e
}

// A process is what a job saw of the end of a run.
type process struct {
	child.Ended
	// err is set if it could not be started, or was killed.
	err error
	// interrupted says that the job was told to stop. exceeded is the run's time limit, if that has passed.
	interrupted bool
	exceeded    time.Duration
}

// classify decides how an attempt ended. p is nil if the job did not see it end. The results decide, provided that the
// exit code agrees with them. A violation counts however the run ended.
func classify(expect reports.Expectation, e evidence, p *process) End {
	end := End{Outcome: reports.Outcome{Status: reports.NotRun}}
	if e.results != nil {
		end = e.results.judge(expect)
	}
	end.Recovered = p == nil
	neverServed := end.Status == reports.Broken && end.Exits == "" && e.results.Summary.OK == 0
	end.Unfinished = neverServed && e.damage == nil

	var why string
	switch violated := end.Status == reports.Failed && len(end.Violations) > 0; {
	case violated:
		return end
	case e.damage != nil:
		end.Status = reports.Broken
		end.Reason = Damaged
		end.Why = e.damage.Error()
		return end
	case p == nil || p.stopped():
		return end
	case p.exceeded > 0 && p.Code != child.Error: // the error of a failed clean-up says what is left to do
		why = fmt.Sprintf("it did not finish in %s, and was stopped", p.exceeded)
	case p.err != nil:
		why = p.err.Error()
	case e.rechecked:
		why = fmt.Sprintf("exit code %d and no verdict: %s", p.Code, p.cause())
	case !p.agrees() || end.Status == reports.NotRun:
		why = fmt.Sprintf("%s (exit code %d, and its results say %s: %s)",
			e.results.Summary.Why, p.Code, e.results.Summary.Verdict, p.cause())
	default:
		return end
	}

	// A repetition may replace an error only if that hides nothing that the run has shown.
	showedNothing := neverServed || end.Status == reports.NotRun || end.Status == reports.Passed
	end.Unfinished = showedNothing && p.exceeded == 0
	end.Status = reports.Broken
	end.Reason = ""
	end.Why = why
	return end
}

// stopped reports whether the process ended because the job was told to stop.
func (p process) stopped() bool {
	return p.interrupted && (p.Code == child.Interrupted || p.err != nil)
}

// cause returns the error that the process printed, without the progress of builds before it.
func (p process) cause() string {
	if _, message, ok := strings.Cut("\n"+p.Stderr, "\nsunder: "); ok {
		return message
	}
	return p.Stderr
}

func (p process) agrees() bool {
	_, same := p.Says()
	return same
}

// judge compares results with an expectation.
func (r Results) judge(expect reports.Expectation) End {
	s := r.Summary
	end := End{Violations: r.violations(), Caveats: slices.Clone(s.KnownBugs)}
	proved := s.Proved()
	end.Outcome = reports.Outcome{Server: s.Target, Elapsed: s.Duration, Tolerated: strings.Join(proved, " ")}
	if !expect.AllowsViolation() {
		end.KnownBugs = r.describe(proved, true)
	}
	end.Status, end.Reason, end.Why = expect.Judge(s, r.Trouble)
	if end.Status == reports.Unknown {
		end.Reason = cmp.Or(end.Reason, checking.Undecided)
		end.Why = strings.TrimSuffix(end.Why, ".") + ". Remedy: " + end.Reason.Remedy()
	} else {
		end.Reason = ""
	}
	if headline, ok := strings.CutSuffix(end.Why, " "+s.Story.Chain()); ok && s.Story != nil {
		end.Why = withStory(headline, *s.Story)
	}
	for i, v := range end.Violations {
		end.Violations[i].Expected = end.Status != reports.Failed || allows(expect, s, v.Signature)
	}
	for _, what := range s.Unchecked {
		end.Caveats = append(end.Caveats, "not checked: "+what)
	}
	if s.Shortened != "" {
		end.Caveats = append(end.Caveats, "the load ended early, at the memory limit (--check-memory) or a failed probe")
	}

	var lines []string
	for _, exit := range s.Exits {
		lines = append(lines, fmt.Sprintf("%s exited by itself at %s. Its last lines:", exit.Node, prose.Seconds(exit.At)))
		lines = append(lines, exit.Log...)
	}
	end.Exits = strings.Join(lines, "\n")
	return end
}

// withStory returns a headline and each fact of a story on a line of its own. A single fact would only repeat it.
func withStory(headline string, s story.Story) string {
	lines := []string{headline}
	for _, f := range s.Facts {
		if len(s.Facts) > 1 {
			lines = append(lines, f.Text)
		}
	}
	return strings.Join(lines, "\n")
}

// allows reports whether a run could still meet an expectation after a violation with this signature alone.
func allows(expect reports.Expectation, s reports.Summary, signature string) bool {
	checker, _, _ := strings.Cut(signature, "/")
	s.Signatures = []string{signature}
	s.Violated = []string{checker}
	s.Tolerated = nil
	s.CutShort = true
	status, _, _ := expect.Judge(s, "")
	return status != reports.Failed
}

// seek notes which of the signatures that an attempt looks for it has ruled out.
func (e *End) seek(a Attempt, s reports.Summary) {
	example := a.ExampleHad
	if a.PairedWith != 0 { // it has the flags and the machine of the other run, and their faults differ only by chance
		example = &reports.Conditions{}
	}
	for _, signature := range a.Sought {
		switch gap := s.CouldMiss(signature, example); {
		case s.Shows(signature):
		case a.countsAsHit(signature, s.Signatures):
			e.MissingEvidence = "the same checker found another violation"
		case gap != nil:
			e.MissingEvidence = gap.Why
		default:
			e.Lacks = append(e.Lacks, signature)
		}
	}

	if a.Role == OfCase && e.Status == reports.Passed && len(e.Lacks) < len(a.Sought) {
		e.Status = reports.Unknown
		e.Reason = checking.TestedTooLittle
		e.Why = fmt.Sprintf("It does not rule out %s: %s.",
			prose.List(a.Sought), cmp.Or(e.MissingEvidence, "the run tolerated that"))
	}
}

// countsAsHit reports whether the attempt runs a finding's reproducer, whose rate counts one of some signatures.
func (a Attempt) countsAsHit(finding string, signatures []string) bool {
	return a.Measured && slices.ContainsFunc(signatures, func(s string) bool {
		return history.RelatedSignatures(finding, s)
	})
}

// outdated returns the warnings about the former signatures that the run expected or accepted.
func (r Results) outdated(expect reports.Expectation) []string {
	warnings := expect.Outdated(r.Summary)
	for _, result := range r.Results {
		for _, f := range result.Tolerated {
			if f.Known != nil && f.Known.Ref == "" {
				warnings = append(warnings, reports.Outdated(f.Known.Signatures, r.Summary.Formerly)...)
			}
		}
	}
	return warnings
}

// noteOptions notes what later nights need of the options of the run in a directory, as far as they can be read.
func (e *End) noteOptions(dir string, s reports.Summary) {
	test, _ := history.ReadTest(dir)
	options := test.Options

	e.Deployment = strings.TrimSpace(s.Target + " " + s.Variant)
	for _, flag := range runflag.With(runflag.Path) {
		isBuiltIn := flag == "target" && !targetset.IsFile(options[flag])
		isServerFile := runflag.Has(flag, runflag.Server) && options[flag] != "" && !isBuiltIn
		if path, err := filepath.Abs(options[flag]); err == nil && isServerFile {
			e.Deployment += " " + strings.TrimSuffix(path, "+race") // the detector changes no setting
		}
	}
	if e.Status != reports.Failed || len(e.Violations) == 0 {
		return
	}

	e.Profile = options["profile"]
	maps.DeleteFunc(options, func(flag, _ string) bool { return !runflag.Has(flag, runflag.Load) })
	if s.Faults == 0 && options != nil { // a repeat would test too little if its nemesis again did nothing
		options["nemesis"] = "none"
		delete(options, "hold")
		delete(options, "rest")
	}
	e.Settings = options
}

// violations returns those that count, and at least one if any does. A checker without signatures stands for its own.
func (r Results) violations() []Violation {
	s := r.Summary.Counted()
	if s.Verdict != checking.Invalid {
		return nil
	}
	signatures := s.Signatures
	if len(signatures) == 0 {
		signatures = s.Violated
	}
	if len(signatures) == 0 {
		signatures = []string{s.Verdict.String()}
	}

	all := r.describe(signatures, false)
	if s.Found != nil {
		checker, _, _ := strings.Cut(s.Found.Checker, ":")
		if i := slices.IndexFunc(all, func(v Violation) bool { return strings.HasPrefix(v.Signature, checker+"/") }); i > 0 {
			all[0], all[i] = all[i], all[0]
		}
	}
	return all
}

// describe returns a violation for each signature, from the findings that are tolerated, or from the others.
func (r Results) describe(signatures []string, tolerated bool) (all []Violation) {
	s, h := r.Summary, cmp.Or(r.history, &history.History{})
	test, _ := h.Test()
	for _, signature := range signatures {
		v := Violation{Signature: signature, Formerly: s.Formerly[signature], Libraries: test.Libraries}
		var shownAt time.Duration
		for _, result := range r.Results {
			for _, f := range result.Findings {
				if f.Signature != signature || f.Tolerated != tolerated {
					continue
				}
				shownAt = cmp.Or(shownAt, f.At)
				v.Why = cmp.Or(v.Why, f.Anomaly.Why)
				v.KnownBug = cmp.Or(v.KnownBug, knownBugsOf(h, f))
				if cause := r.causeOf(f, knownBugsOf(h, f)); !tolerated && cause.Rank() < v.Cause.Rank() {
					v.Cause = cause
				}
				v.Circumstances = append(v.Circumstances, f.Circumstances)
				v.Excess = v.Excess || f.Excess != ""
				if tolerated && f.Known.Ref == "" {
					v.Accepted = f.Known.About
				}
			}
		}
		v.Why = foreign.Clip(cmp.Or(v.Why, s.Why), maxWhy)
		v.Conditions = s.Conditions.Until(cmp.Or(shownAt, s.Duration))
		all = append(all, v)
	}
	return all
}

// knownBugsOf returns the sentences with which a report names the bugs that a finding may be, or "".
func knownBugsOf(h *history.History, f checking.Finding) string {
	sentences := checkers.KnownBugsOf(h, f)
	for i, sentence := range sentences {
		sentences[i] = prose.Capital(foreign.Clip(sentence, maxWhy)) + "."
	}
	return strings.Join(sentences, " ")
}

// conclude returns an attempt in the directory root with its end.
func (p Plan) conclude(ctx context.Context, sys System, root string, a Attempt, e evidence, seen *process) Attempt {
	end := classify(p.expectation(a), e, seen)
	if e.results != nil {
		a.Command = cmp.Or(e.results.Summary.Command, a.Command)
		end.Totals = totalsOf(e.results.Summary, p.expectation(a), end.Status)
		end.Outdated = e.results.outdated(p.expectation(a))
		end.noteOptions(filepath.Join(root, a.Dir), e.results.Summary)
		if a.Role == Replay && end.Status == reports.Broken && e.results.Summary.OK == 0 {
			end.Exits = "" // shrinking has removed a setting without which the server does not start
		}
	}
	if e.results != nil && end.Status != reports.Broken && e.results.Trouble == "" {
		end.seek(a, e.results.Summary)
		end.count(a, e.results.Summary)
	}
	// A ticket for the same signature is about another bug than the one whose regression test has failed.
	isSought := func(v Violation) bool { return slices.ContainsFunc(a.Sought, v.Names().Has) }
	hasRegressed := a.Role == OfCase && slices.ContainsFunc(end.Violations, isSought)
	if end.Status == reports.Failed && len(end.Violations) > 0 && !p.expectation(a).AllowsViolation() && !hasRegressed {
		end.excuse(ctx, sys, filepath.Join(root, a.Dir), e.results.Trouble)
	}

	ignored := history.KnownBug{Signatures: a.Ignored}
	end.Violations = slices.DeleteFunc(end.Violations, func(v Violation) bool {
		// The faults of a reproducer may trigger a bug that the job avoids, or make a known one frequent.
		repeats := a.Role == Repeat || a.Role == Replay
		isIgnored := ignored.Causes(v.Signature) || v.Names().FormerlyListed(ignored.Causes) || repeats && v.Excess
		return isIgnored && !isSought(v) || v.Expected && repeats
	})
	a.End = &end
	return a
}

// excuse sets Excused, by checking the run again with its violations accepted. A checker may then find further ones,
// which count too.
func (e *End) excuse(ctx context.Context, sys System, dir, trouble string) {
	for {
		accepted := e.Signatures()
		results, err := sys.Check(context.WithoutCancel(ctx), dir, accepted)
		if err != nil {
			broken := reports.Outcome{Status: reports.Broken, Why: fmt.Sprintf("check the history again: %v", err)}
			e.Excused = &End{Outcome: broken, Exits: e.Exits}
			return
		}
		results.Trouble = trouble
		rest := results.judge(reports.ExpectValid)
		if rest.Status != reports.Failed {
			rest.noteStops(results)
			rest.KnownBugs = nil // these include the accepted ones
			e.Excused = &rest
			return
		}
		more := slices.DeleteFunc(rest.Violations, func(v Violation) bool { return slices.Contains(accepted, v.Signature) })
		if len(more) == 0 { // they cannot be accepted
			return
		}
		e.Violations = append(e.Violations, more...)
	}
}

// noteStops notes the checkers that stopped at an accepted finding.
func (e *End) noteStops(r Results) {
	e.Calls = r.Summary.OK + r.Summary.Fail + r.Summary.Info
	for _, result := range r.Results {
		if cmp.Or(result.Reason, result.Partial) == checking.StoppedAtFinding {
			e.Stopped = append(e.Stopped, result.Checker)
		}
	}
}

// Signatures returns those of the violations.
func (e End) Signatures() (all []string) {
	for _, v := range e.Violations {
		all = append(all, v.Signature)
	}
	return all
}
