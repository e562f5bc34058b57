package reproducer

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports"
)

// A Runner makes runs. Its errors end all further tries; the failure of one run is in its [child.Ended].
type Runner interface {
	// Begin returns a new directory for the run with these arguments.
	Begin(args []string) (dir string, err error)
	Run(ctx context.Context, dir string, args []string) (child.Ended, error)
	// Discard removes a run that the tester has no use for.
	Discard(dir string) error
}

// A Tester makes and judges tries.
type Tester struct {
	Runner
	// Pin are further arguments, which select the snapshot of a working tree.
	Pin []string
	// Check, if set, validates the arguments of a run, and returns [Reproducer].Needs.
	Check func(args []string) (needs []string, err error)
	// Identify, if set, returns a fingerprint of a run's server, or "". Unless whole is set, that server may start code
	// which the fingerprint does not cover, as a script can.
	Identify func(ctx context.Context, args []string) (sum string, whole bool)
	// Exact counts only the very signature of a finding, and not all that are [history.RelatedSignatures].
	Exact bool
	// KeepInconclusive keeps the tries that could have missed the bug, so that a person can see why.
	KeepInconclusive bool
	// Persistent makes all tries that it may, unless one is a hit or they cannot be judged.
	Persistent bool
	// Say, if set, receives the progress, with a line for each try.
	Say func(format string, args ...any)
	// Others has the first run of each other finding, by its signature. Those runs are not discarded.
	Others map[string]string
}

// A Try is the result of one run of a reproducer.
type Try struct {
	Dir string
	// Hit is the signature with which it has shown the bug, if it has. Otherwise MissingEvidence says why it could have
	// missed the bug, unless it is evidence that the server does not have it.
	Hit, MissingEvidence string
	// Judged says that the run has reached a verdict, and Refused that none with these arguments can.
	Judged, Refused bool

	// load and took are the durations of the load and of the whole run. cut says that a violation ended the load.
	load, elapsed time.Duration
	cut           bool
	avoided       []string
	narrowed      []string // the avoided bugs for which random faults spared some nodes
	needs         []string
	fleet         string
	// found has the signatures of all its violations.
	found []string
}

func (t Try) String() string {
	switch {
	case t.Hit != "":
		return "showed " + t.Hit
	case t.MissingEvidence != "":
		return "inconclusive: " + t.MissingEvidence
	case len(t.found) > 0:
		return "did not show it, but found " + prose.List(t.found)
	}
	return "clean"
}

// WholeLoad is the argument of [Tester].Pin with which a hit does not end the load, so that all findings can show.
const WholeLoad = "--fail-fast-on="

// Args returns the arguments of a try of the reproducer in this file.
func (r Reproducer) Args(path string) []string {
	checker, _, _ := strings.Cut(r.Finding, "/")
	return r.RunFlags(path).with("fail-fast-on", checker).Args()
}

// Try makes one try. Unless that is a hit or has another finding, its run is discarded. A try that ctx has cut short is
// returned with the context's error.
func (t *Tester) Try(ctx context.Context, r Reproducer) (try Try, err error) {
	if err := ctx.Err(); err != nil {
		return try, err
	}
	var dir string
	var needs []string
	var refusal error
	err = r.WithDraft(func(args []string) (err error) {
		if t.Check != nil {
			needs, refusal = t.Check(slices.Concat(args, t.Pin))
		}
		if refusal == nil {
			dir, err = t.Begin(slices.Concat(args, t.Pin))
		}
		return err
	})
	if refusal != nil {
		return Try{MissingEvidence: refusal.Error(), Refused: true}, err
	}
	if err != nil {
		return try, err
	}

	try, err = t.run(ctx, r, dir)
	try.needs = needs
	if ctx.Err() != nil && try.Hit == "" {
		try.MissingEvidence = "it was cut short"
	}
	return try, cmp.Or(err, ctx.Err())
}

// run makes a try in a directory. That gets the reproducer, so that the run's own command and a memory can repeat it.
func (t *Tester) run(ctx context.Context, r Reproducer, dir string) (Try, error) {
	path := filepath.Join(dir, File)
	unmeasured := r
	unmeasured.Rate = Rate{}
	if err := unmeasured.Write(path); err != nil {
		return Try{}, err
	}
	began := time.Now()
	end, err := t.Run(ctx, dir, slices.Concat(r.Args(path), t.Pin))
	if err != nil {
		return Try{}, err
	}

	try := t.judge(r, end)
	try.Dir = filepath.Join(filepath.Dir(dir), cmp.Or(end.Dir, filepath.Base(dir)))
	try.elapsed = time.Since(began)
	switch other := t.noteOthers(r, try.Dir, end.Summary); {
	case try.Hit != "", other == "" && try.MissingEvidence != "" && t.KeepInconclusive:
		return try, nil
	case other == "" && end.Summary != nil && len(end.Summary.Exits) > 0 && t.Others[unexpectedExit] == "":
		t.Others[unexpectedExit] = try.Dir
		return try, nil
	case other == "":
		return try, t.Discard(dir)
	default:
		return try, Reproducer{Finding: other, Schedule: r.Schedule}.With(r.Settings()).Write(path)
	}
}

// judge decides what a run says about the finding of a reproducer.
func (t Tester) judge(r Reproducer, end child.Ended) (try Try) {
	s := end.Summary
	verdict, agrees := end.Says()
	if s != nil {
		try.fleet = s.Fleet
	}
	if s != nil && s.Conditions != nil {
		try.load = s.Conditions.Load
		try.cut = s.Conditions.FailedFast
		try.avoided = slices.Sorted(maps.Keys(s.Conditions.Avoided))
		try.narrowed = slices.Sorted(maps.Keys(s.Conditions.Narrowed))
	}
	if verdict == checking.Invalid { // a violation counts however the run ended
		try.Hit = t.hitIn(*s, r.Finding)
		try.found = s.Signatures
		if len(try.found) == 0 {
			try.found = s.Violated
		}
	}
	// It has shown even if it is a known or accepted bug, and so fails no job.
	if s != nil && !t.Exact && slices.Contains(s.Proved(), r.Finding) {
		try.Hit = r.Finding
	}
	try.Judged = try.Hit != "" || agrees && end.Trouble == ""
	try.Refused = end.Code == child.Usage

	switch {
	case try.Hit != "":
	case end.Trouble != "":
		try.MissingEvidence = "the run ended early: " + end.Trouble
	case !agrees:
		_, message, _ := strings.Cut("\n"+end.Stderr, "\nsunder: ")
		try.MissingEvidence = fmt.Sprintf("exit code %d: %s", end.Code, strings.TrimSpace(cmp.Or(message, end.Stderr)))
	default:
		try.MissingEvidence = r.couldMiss(*s)
	}
	return try
}

// hitIn returns the signature with which an invalid run shows a finding, or "".
func (t Tester) hitIn(s reports.Summary, finding string) (hit string) {
	signatures := s.Signatures
	if len(signatures) == 0 { // a checker without signatures stands for its own
		signatures = s.Violated
	}
	for _, found := range signatures {
		if (history.Signatures{Current: found, Former: s.Formerly[found]}).Has(finding) {
			return found
		}
		if hit == "" && (finding == "" || !t.Exact && history.RelatedSignatures(finding, found)) {
			hit = found
		}
	}
	return hit
}

// couldMiss returns why a run without the finding is no evidence of a fix, or "".
func (r Reproducer) couldMiss(s reports.Summary) string {
	if s.Shows(r.Finding) {
		return fmt.Sprintf("the run showed %s, but tolerated it as a known or accepted bug", r.Finding)
	}
	gap := s.CouldMiss(r.Finding, r.Conditions())
	if gap == nil && r.Schedule == nil {
		gap = s.CouldMiss("", nil) // any random fault may matter
	}
	switch s = s.Counted(); {
	case gap == nil:
		return ""
	case s.Verdict == checking.Unknown && !s.Missed:
		return s.Why // it says more, such as which step did not act
	case s.Verdict == checking.Invalid:
		return fmt.Sprintf("the run found %s, and %s", prose.List(s.Signatures), gap.Why)
	}
	return gap.Why
}

// Conditions returns what a try must have, besides that its steps act, to be as likely a hit as the measured ones.
func (r Reproducer) Conditions() *reports.Conditions {
	c := &reports.Conditions{Avoided: map[string][]string{}}
	for _, bug := range r.Rate.Avoided {
		c.Avoided[bug] = []string{}
	}
	if slices.Contains(r.Needs, string(checking.RaceDetector)) {
		c.Instruments = []checking.Instrument{checking.RaceDetector}
	}
	return c
}

// unexpectedExit stands in [Tester].Others for a node that has exited without a violation.
const unexpectedExit = "an unexpected exit"

// noteOthers returns another finding that a run is the first to have, or "".
func (t *Tester) noteOthers(r Reproducer, dir string, s *reports.Summary) (first string) {
	if t.Others == nil {
		t.Others = map[string]string{}
	}
	for _, found := range cmp.Or(s, &reports.Summary{}).Signatures {
		names := history.Signatures{Current: found, Former: s.Formerly[found]}
		isOwn := r.Finding == "" || history.RelatedSignatures(r.Finding, found) || names.Has(r.Finding)
		if isOwn || t.Others[found] != "" {
			continue
		}
		t.Others[found] = dir
		first = cmp.Or(first, found)
	}
	return first
}

// release discards a hit, unless it also has another finding.
func (t *Tester) release(hit Try) error {
	if hit.Dir == "" || slices.Contains(slices.Collect(maps.Values(t.Others)), hit.Dir) {
		return nil
	}
	return t.Discard(hit.Dir)
}

func (t *Tester) say(format string, args ...any) {
	if t.Say != nil {
		t.Say(format, args...)
	}
}
