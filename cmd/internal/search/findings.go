package search

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/child"
	"github.com/sunder-dev/sunder/cmd/internal/ledger"
	"github.com/sunder-dev/sunder/cmd/shrink"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

// maxWhy limits the description of a finding or of an error.
const maxWhy = 2000

// signatures returns those of an invalid run, beginning with one of the checker that first had evidence. A checker
// that gives no signature stands for its violations.
func signatures(s reports.Summary) []string {
	all := slices.Clone(s.Signatures)
	if len(all) == 0 {
		all = slices.Clone(s.Violated)
	}
	if len(all) == 0 { // an invalid run must never go unreported
		all = []string{s.Verdict.String()}
	}
	if s.Found != nil {
		checker, _, _ := strings.Cut(s.Found.Checker, ":")
		if i := slices.IndexFunc(all, func(one string) bool { return strings.HasPrefix(one, checker+"/") }); i > 0 {
			all[0], all[i] = all[i], all[0]
		}
	}
	return all
}

// descriptions returns, by signature, what the checkers say of the findings in a run's directory. The summary describes
// only one of them, and must do if the results cannot be read.
func descriptions(dir string) map[string]string {
	text, _ := os.ReadFile(filepath.Join(dir, reports.ResultsFile))
	stored, _ := checking.Decode[struct{ Results []checking.Result }](text)
	all := map[string]string{}
	for _, r := range stored.Results {
		for _, f := range r.Findings {
			all[f.Signature] = cmp.Or(all[f.Signature], f.Anomaly.Why)
		}
	}
	return all
}

// inputOfRun matches the flag with which the search has given a run its ledger.
var inputOfRun = regexp.MustCompile(`--ledger (?:'.*?|\S*)ledger-\d+-\d+\.json'?`)

// recordFindings enters the violations of a run. It returns the first signature that this search had not seen, and
// whether there is one. Only then do the findings point to this run.
func (s *state) recordFindings(run *Run) (first string, keep bool) {
	if s.this.Found == nil {
		s.this.Found = map[string]int{}
	}
	now, all := time.Now(), signatures(*run.Summary)
	described := descriptions(filepath.Join(s.Out, run.Dir))
	for _, signature := range all {
		f, known := s.ledger.Findings[signature]
		why := foreign.Clip(cmp.Or(described[signature], run.Summary.Why), maxWhy)
		if !known {
			if run.New = append(run.New, signature); len(run.New) == 1 {
				run.Why = why
			}
		}
		if s.this.Found[signature]++; s.this.Found[signature] == 1 || !known {
			f = ledger.Finding{First: now, Why: why, Command: run.Summary.Command, Dir: run.Dir}
			f.Command = inputOfRun.ReplaceAllLiteralString(f.Command,
				"--ledger "+child.Quote(filepath.Join(s.Out, run.Dir, ledger.InputFile)))
			if f.With = first; first == "" {
				first = signature
			}
		}
		f.Last = now
		s.ledger.AddFinding(signature, f)
	}
	return first, first != ""
}

const (
	// Replays get at most replayShare of the budget, and those of one finding the time of replayRuns runs.
	replayShare = 1.0 / 3
	replayRuns  = 20
	// finalTries measure the smallest command. They are fresh ones: the tries that chose it were selected for success.
	finalTries = 5
)

// replay looks for a small command that reproduces a finding, and measures it. It does nothing if an earlier search has
// such a command, if too little time is left, or if a later release has a fix, so that there is nothing to report.
func (s *state) replay(ctx context.Context, signature string, run Run, h *history.History) error {
	began, f := time.Now(), s.ledger.Findings[signature]
	allowed := min(replayRuns*s.usualRun(), time.Duration(replayShare*float64(s.Budget))-s.replaying, s.Budget-s.elapsed())
	test, ok := h.Test()
	server := strings.TrimSpace(test.Target + " " + test.Bug)
	if s.FailFast || !ok || hasFix(signature, run.Summary.Signatures, test.KnownBugs) || works(f.Replay, server) ||
		allowed < finalTries*s.usualRun() {
		return nil
	}
	defer func() { s.replaying += time.Since(began) }()
	s.say("replaying and shrinking %s for up to %s", signature, allowed.Round(time.Second))
	shrinker := shrink.Shrinker{
		Tries: 3, Need: 2, Program: s.Program, Out: filepath.Join(s.Out, run.Dir, "replays"),
		Say: func(string, ...any) {},
	}
	var keep []string
	shrinker.Ended = func(end child.Ended) {
		if s.recordReplay(end, filepath.Join(run.Dir, "replays"), test) {
			keep = append(keep, filepath.Join(shrinker.Out, end.Dir))
		}
	}
	if slices.Contains(run.Summary.Signatures, signature) {
		shrinker.Signature = signature
	}
	if err := os.Mkdir(shrinker.Out, 0o755); err != nil {
		return err
	}
	var within time.Duration
	if run.Summary.Found != nil && signature == signatures(*run.Summary)[0] {
		within = run.Summary.Found.After
	}
	shrinking, cancel := context.WithTimeout(ctx, allowed-finalTries*s.usualRun())
	flags := s.Flags(test.Options)
	if flags["ledger"] != "" {
		flags["ledger"] = filepath.Join(s.Out, run.Dir, ledger.InputFile)
	}
	flags = smallest(shrinking, shrinker, flags, h, within)
	cancel()
	measuring, cancel := context.WithTimeout(ctx, allowed-time.Since(began)+s.usualRun())
	defer cancel()
	shrinker.Tries, shrinker.Need = finalTries, 0
	if tried, _ := shrinker.Try(measuring, flags); tried.Made > 0 { // the error says only that it was cut short
		f = s.ledger.Findings[signature]
		f.Replay = &ledger.Replay{
			At: time.Now(), Command: shrink.Command(flags), Tries: tried.Made, Reproduced: tried.Invalid(), Server: server,
			Files: slices.DeleteFunc([]string{flags["schedule"], flags["ledger"]}, func(s string) bool { return s == "" }),
		}
		s.ledger.AddFinding(signature, f)
		s.say("%s showed again in %s", signature, tried)
	}
	return removeRuns(shrinker.Out, keep)
}

// hasFix reports whether the checker of a signature found, in the same run, a bug that a later release fixes. Such a bug
// has more symptoms than its entry lists.
func hasFix(signature string, ofRun []string, bugs []history.KnownBug) bool {
	checker, _, _ := strings.Cut(signature, "/")
	return slices.ContainsFunc(ofRun, func(other string) bool {
		return strings.HasPrefix(other, checker+"/") &&
			slices.ContainsFunc(bugs, func(b history.KnownBug) bool { return b.FixedIn != "" && b.Causes(other) })
	})
}

// works reports whether a replay, which may be nil, has reproduced its finding and can still be run for a server.
func works(r *ledger.Replay, server string) bool {
	return r != nil && r.Reproduced > 0 && r.Server == server && !slices.ContainsFunc(r.Files, func(path string) bool {
		_, err := os.Stat(path)
		return err != nil
	})
}

// recordReplay enters the violations of a replay, in a directory below Out, if this search has not seen them all. It
// leaves out the known bugs that the original run avoided, because a shortened schedule no longer avoids them.
func (s *state) recordReplay(end child.Ended, dir string, original history.Test) (recorded bool) {
	if verdict, _ := end.Says(); verdict != checking.Invalid {
		return false
	}
	summary := *end.Summary
	summary.Signatures = slices.DeleteFunc(signatures(summary), func(signature string) bool {
		return s.this.Found[signature] > 0 || slices.ContainsFunc(original.KnownBugs, func(b history.KnownBug) bool {
			return b.Avoided != "" && b.Causes(signature)
		})
	})
	if len(summary.Signatures) == 0 {
		return false
	}
	end.Summary, end.Dir = &summary, filepath.Join(dir, end.Dir)
	s.recordFindings(&Run{Ended: end})
	s.say("a replay also found %s", strings.Join(summary.Signatures, ", "))
	return true
}

// smallest returns the flags of the smallest run that shows the violation in most tries, as far as ctx allows to find
// it. It prefers a replay of the recorded faults, which holds goroutines at the same failpoints, to the seed.
func smallest(
	ctx context.Context, s shrink.Shrinker, flags map[string]string, h *history.History, within time.Duration,
) map[string]string {
	if schedule, err := fault.ScheduleOf(h); err == nil {
		if replay, err := s.Replay(flags, *schedule, within); err == nil && replay != nil {
			// One success is evidence for the replay: the seed has had only one, too, and was chosen for it.
			if tried, _ := s.Try(ctx, replay); tried.Invalid() > 0 {
				flags, within = replay, 0
			}
		}
	}
	tried, _ := s.Shrink(ctx, flags, within) // after an error, the flags are still those of the smallest run so far
	return tried.Flags
}

// removeRuns removes all that is in the directory of replays, except their schedules and some runs.
func removeRuns(dir string, keep []string) error {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if path := filepath.Join(dir, e.Name()); filepath.Ext(path) != ".json" && !slices.Contains(keep, path) {
			err = errors.Join(err, os.RemoveAll(path))
		}
	}
	return err
}

// carryOver takes over the findings of the directory's last search, if that did not finish: it may have been killed
// before anything reported them. They include that of a run which had ended, but was not yet recorded.
func (s *state) carryOver() {
	last, err := reports.ReadSuite(s.Out)
	if err != nil || len(last.Outcomes) == 0 || last.Done && last.Outcomes[0].Status != reports.NotRun {
		return
	}
	for _, o := range last.Outcomes {
		if o.Status == reports.Failed {
			s.result.carried = append(s.result.carried, o)
		}
	}
	entries, _ := os.ReadDir(s.Out) // open has read it
	for _, e := range entries {
		summary, err := reports.ReadSummary(filepath.Join(s.Out, e.Name()))
		listed := slices.ContainsFunc(last.Outcomes, func(o reports.Outcome) bool { return o.Dir == e.Name() })
		if err == nil && e.IsDir() && !listed && summary.Verdict == checking.Invalid && summary.Started.After(last.Started) {
			s.recordFindings(&Run{Ended: child.Ended{Dir: e.Name(), Summary: &summary}})
		}
	}
}
