package search

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/cmd/child"
	"github.com/sunder-dev/sunder/cmd/internal/ledger"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/shrink"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

const (
	// Replays get at most one part in replayShare of the budget, and those of one finding the time of replayRuns runs.
	replayShare = 3
	replayRuns  = 20
	// finalTries measure the smallest command. They are fresh ones: the tries that chose it were selected for success.
	finalTries = 5
	// longestReplay is the time limit of a command that ends at its violation, in time limits of the search's runs.
	longestReplay = 4
)

// A pendingReplay is a finding, and the run that first showed it.
type pendingReplay struct {
	signature string
	run       Run
}

// serverOf names the server that a replay is valid for.
func serverOf(test history.Test) string { return strings.TrimSpace(test.Target + " " + test.Bug) }

// queueReplay plans the replay of a run's first new finding, unless an earlier search has a command for it, or a later
// release has a fix, so that there is nothing to report.
func (s *state) queueReplay(run Run, h *history.History) {
	all := run.End.Signatures()
	i := slices.IndexFunc(all, func(signature string) bool { return !s.seen[signature] })
	test, ok := h.Test()
	if i < 0 || !ok || s.FailFast {
		return
	}
	if !hasFix(all[i], run.End.Violations, test.KnownBugs) && !works(s.earlier[all[i]].Replay, serverOf(test)) {
		s.pending = append(s.pending, pendingReplay{all[i], run})
	}
}

// replayPending replays the findings that are due. Until the last runs, replays keep to their share of the time so far.
// Otherwise one early finding would delay the first runs, which find the most.
func (s *state) replayPending(ctx context.Context, last bool) error {
	for len(s.pending) > 0 && ctx.Err() == nil {
		left := s.Budget - s.elapsed()
		allowed := min(replayRuns*s.usualRun(), s.Budget/replayShare-s.replaying, left)
		early := s.running < (replayShare-1)*(s.replaying+allowed) && allowed+s.usualRun() <= left
		if allowed < finalTries*s.usualRun() || early && !last {
			return nil
		}
		next := s.pending[0]
		s.pending = s.pending[1:]
		if s.dir.Job().InBase()[next.signature] {
			continue
		}
		if err := errors.Join(s.replay(ctx, next.signature, next.run, allowed), s.compare(ctx), s.save()); err != nil {
			return err
		}
	}
	return nil
}

// replay looks for a small command that reproduces a finding, and measures it.
func (s *state) replay(ctx context.Context, signature string, run Run, allowed time.Duration) error {
	began := time.Now()
	h, _, err := history.ReadDir(filepath.Join(s.Out, run.Dir))
	if err != nil {
		s.say("%s is not replayed: %v", signature, err) // the user may have moved the run
		return nil
	}
	test, _ := h.Test()
	defer func() { s.replaying += time.Since(began) }()
	s.say("replaying and shrinking %s for up to %s", signature, allowed.Round(time.Second))
	below := filepath.Join(run.Dir, "replays")
	shrinker := shrink.Shrinker{Tries: 3, Args: s.Pin, Out: filepath.Join(s.Out, below), Say: func(string, ...any) {}}
	shrinker.Run = func(ctx context.Context, args []string) (child.Ended, error) {
		return s.try(ctx, record.Attempt{Role: record.Replay, Ignored: avoided(test)}, below, args, s.showsMore)
	}
	if slices.Contains(run.Summary.Signatures, signature) {
		shrinker.Signature = signature
	}
	if err := os.Mkdir(shrinker.Out, 0o755); err != nil {
		return err
	}
	flags, within := s.flagsOf(run.Dir, test), timeTo(signature, *run.Summary)
	if within > 0 && len(h.Notes().Findings) > 0 && len(s.dir.Job().InBase()) == 0 {
		flags["fail-fast"] = "true" // the live check sees it, so a try that succeeds is short
	}
	shrinking, cancel := context.WithTimeout(ctx, min(allowed/2, allowed-finalTries*s.usualRun()))
	flags = smallest(shrinking, shrinker, flags, h, within)
	cancel()
	if limit, err := time.ParseDuration(flags["time-limit"]); err == nil && flags["fail-fast"] == "true" {
		// A longer limit then costs only the tries that would have missed.
		affordable := (allowed-time.Since(began))/finalTries - (s.usualRun() - s.TimeLimit)
		flags["time-limit"] = max(limit, min(affordable, longestReplay*s.TimeLimit).Round(time.Second)).String()
	}
	measuring, cancel := context.WithTimeout(ctx, allowed-time.Since(began)+s.usualRun())
	defer cancel()
	shrinker.Tries, shrinker.Need = finalTries, 0
	tried, _ := shrinker.Try(measuring, flags) // the error says only that it was cut short
	if tried.Made == 0 || s.failure != nil {
		return nil // compare returns the failure
	}
	s.say("%s showed again in %s", signature, tried)
	return s.addReplay(signature, ledger.Replay{
		At: time.Now(), Command: shrink.Command(flags), Tries: tried.Made, Reproduced: tried.Invalid(),
		Server: serverOf(test),
		Files:  slices.DeleteFunc([]string{flags["schedule"], flags["ledger"]}, func(s string) bool { return s == "" }),
	})
}

func (s *state) addReplay(signature string, r ledger.Replay) error {
	s.replays[signature] = &r
	remark := record.Remark{Signature: signature, Role: record.Replay}
	if r.Reproduced == 0 {
		remark.Text = fmt.Sprintf("None of %d replays reproduced it.", r.Tries)
	} else {
		remark.Text = fmt.Sprintf("The command reproduced it in %d of %d tries.", r.Reproduced, r.Tries)
		remark.Command = r.Command
	}
	return s.dir.AddRemark(remark)
}

// try makes a run for a shrinker in the subdirectory below. It then either removes the run, or publishes the result.
func (s *state) try(
	ctx context.Context, a record.Attempt, below string, args []string, keep func(record.End) bool,
) (end child.Ended, _ error) {
	if err := cmp.Or(s.failure, ctx.Err()); err != nil {
		return end, err
	}
	a, err := s.dir.Begin(a, below, args)
	if err == nil {
		a, end, err = s.dir.Run(ctx, a, args, longestReplay*s.Longest)
	}
	switch {
	case err != nil:
		s.failure = err
	case keep(*a.End):
		s.failure = s.dir.Publish()
	default:
		s.failure = s.dir.Discard(a)
	}
	return end, s.failure
}

// showsMore reports whether a replay has shown something besides the findings of this search.
func (s *state) showsMore(end record.End) bool {
	if s.isFirst(end) {
		s.say("a replay found %s", strings.Join(end.Signatures(), ", "))
		return true
	}
	return end.Exits != "" && s.isExample(end)
}

// avoided returns the signatures of the known bugs that a run avoided. A shortened schedule no longer avoids them.
func avoided(test history.Test) (signatures []string) {
	for _, b := range test.KnownBugs {
		if b.Avoided != "" {
			signatures = append(signatures, b.Signatures...)
		}
	}
	return signatures
}

// flagsOf returns the flags that repeat the run in a directory from its seed.
func (s *state) flagsOf(dir string, test history.Test) map[string]string {
	flags := s.Flags(test.Options)
	if flags["ledger"] != "" {
		top, _, _ := strings.Cut(dir, string(filepath.Separator)) // a replay has the ledger of its original
		flags["ledger"] = filepath.Join(s.Out, top, ledger.InputFile)
	}
	return flags
}

// timeTo returns how long the load of a run had lasted at a violation, or 0 if that is unknown.
func timeTo(signature string, s reports.Summary) time.Duration {
	if s.Found == nil {
		return 0
	}
	i := slices.IndexFunc(s.Signatures, func(one string) bool { return strings.HasPrefix(one, s.Found.Checker+"/") })
	if i < 0 || s.Signatures[i] != signature {
		return 0
	}
	return s.Found.After
}

// hasFix reports whether the checker of a signature found, in the same run, a bug that a later release fixes. Such a
// bug has more symptoms than its entry lists.
func hasFix(signature string, ofRun []record.Violation, bugs []history.KnownBug) bool {
	checker, _, _ := strings.Cut(signature, "/")
	return slices.ContainsFunc(ofRun, func(other record.Violation) bool {
		fixed := func(b history.KnownBug) bool { return b.FixedIn != "" && slices.ContainsFunc(other.Names(), b.Causes) }
		return strings.HasPrefix(other.Signature, checker+"/") && slices.ContainsFunc(bugs, fixed)
	})
}

// works reports whether a replay, which may be nil, has reproduced its finding and can still be run for a server.
func works(r *ledger.Replay, server string) bool {
	return r != nil && r.Reproduced > 0 && r.Server == server && !slices.ContainsFunc(r.Files, func(path string) bool {
		_, err := os.Stat(path)
		return err != nil
	})
}

// smallest returns the flags of the run that shows a violation most often, as far as ctx allows to find it: a replay of
// the recorded faults, or the seed. Only a run that never misses is shrunk, and only to another such run. A command
// that is small but seldom works helps less than a large one.
func smallest(
	ctx context.Context, s shrink.Shrinker, flags map[string]string, h *history.History, within time.Duration,
) map[string]string {
	replays, _ := s.Replays(flags, h, within) // the seed remains
	best := shrink.Tried{Flags: flags}
	for _, candidate := range append(replays, flags) {
		s.Need = max(s.Tries-1, best.Invalid()+1)
		if tried, _ := s.Try(ctx, candidate); tried.Invalid() > best.Invalid() {
			best = tried
		}
	}
	if best.Invalid() == s.Tries {
		s.Need = s.Tries
		best, _ = s.Shrink(ctx, best.Flags, 0) // after an error, the flags are still those of the smallest run so far
	}
	return best.Flags
}
