package search

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/cmd/internal/coverage"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/repeats"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports"
)

// A Base is the revision before a change. A search leaves out a finding only if a run of the base has shown its
// signature. A rare bug of the base may thus be reported, but no failure to test the base hides anything.
type Base struct {
	// Name is how the user named it.
	Name string
	// Pin replaces [Search].Pin in its runs.
	Pin []string
	// Prepare builds its server. It is called only after a finding, or after many tolerated ones.
	Prepare func(context.Context) error
	// Changed names the failpoints in the files that the change touches, and Change has its lines.
	Changed []string
	Change  coverage.Change
}

const (
	// baseTries is how many runs the base gets to show a finding that has no reproducer yet.
	baseTries = 4
	// baseDir keeps the base's first run with each signature.
	baseDir = "base"
)

// A baseTrial asks whether the base has some findings of the run in dir. Without a reproducer, it repeats that run.
type baseTrial struct {
	dir        string
	sought     []string
	reproducer *reproducer.Reproducer
}

// awaitsBase reports whether the base has yet to answer for a finding.
func (s *state) awaitsBase() bool {
	_, signatures := s.untried()
	return s.baseIsBusy || signatures != nil
}

// baseTask returns a task that tries the base, or nil. The base gets each finding once, and then each new reproducer.
func (s *state) baseTask(ctx context.Context) (task, error) {
	a, signatures := s.untried()
	switch {
	case s.baseIsBusy, signatures == nil && len(s.forBase) == 0:
		return nil, nil
	case signatures == nil:
		next := s.forBase[0]
		s.forBase = s.forBase[1:]
		return s.tryBase(ctx, next), nil
	}

	if err := s.dir.Publish(); err != nil { // the build may take minutes
		return nil, err
	}
	s.say("building and trying the base %s for %s", s.Base.Name, strings.Join(signatures, ", "))
	return s.tryBase(ctx, baseTrial{dir: a.Dir, sought: signatures}), nil
}

// untried returns the first attempt with findings for which the base has not been tried, and their signatures.
func (s *state) untried() (_ record.Attempt, signatures []string) {
	if s.Base == nil {
		return record.Attempt{}, nil
	}
	recorded := s.dir.Job()
	answered := recorded.InBase() // the base has shown these signatures, and a remark explains the others
	for _, r := range recorded.Remarks {
		answered[r.Signature] = answered[r.Signature] || r.Role == record.OfBase
	}
	for _, a := range recorded.Attempts {
		if a.End == nil {
			continue
		}
		signatures = slices.DeleteFunc(a.End.Signatures(), func(signature string) bool { return answered[signature] })
		if len(signatures) > 0 {
			return a, signatures
		}
	}
	return record.Attempt{}, nil
}

// tryBase returns the task that makes a trial, and records the answer.
func (s *state) tryBase(ctx context.Context, trial baseTrial) task {
	s.baseIsBusy = true
	return func() func() error {
		answer, err := s.askBase(ctx, trial)
		return func() error {
			s.baseIsBusy = false
			if err != nil {
				return err
			}
			return errors.Join(s.remarkOnBase(trial.sought, answer), s.save())
		}
	}
}

// prepareBase builds the base. A finding at the end of the budget needs the base too, so its time counts from now.
func (s *state) prepareBase(ctx context.Context) error {
	return record.PrepareBy(ctx, time.Now().Add(s.BuildTime()), s.Base.Prepare)
}

// askBase tries to show the first finding of a trial with the server of the base.
func (s *state) askBase(ctx context.Context, trial baseTrial) (reproducer.Answer, error) {
	run, seeded, err := s.openRun(trial.dir, trial.sought[0])
	if err == nil {
		err = errors.Join(s.prepareBase(ctx), os.MkdirAll(filepath.Join(s.Out, baseDir), 0o755))
	}
	if err != nil {
		return reproducer.Answer{Why: err.Error()}, nil //nolint:nilerr // the finding then stays, with this reason
	}
	ways := run.Ways(seeded)
	if trial.reproducer != nil {
		ways = []reproducer.Reproducer{*trial.reproducer}
	}

	tester := s.Shrinker.Tester
	tester.Exact = true // the base excuses only the signatures that it shows
	tester.Pin = append(slices.Clip(s.Base.Pin), reproducer.WholeLoad)
	attempt := record.Attempt{Role: record.OfBase, Ignored: run.Avoided()}
	tester.Runner = &repeats.Tries{Dir: s.dir, Attempt: attempt, Below: baseDir, Limit: 2 * s.Longest, Owner: s.inOwner}
	maxTries := baseTries
	if rate := ways[0].Rate; rate.Hits > 0 {
		maxTries = min(rate.Needed(), 2*baseTries)
	}

	answer, err := tester.Repeat(ctx, ways, maxTries, nil)
	if ctx.Err() != nil {
		return reproducer.Answer{Why: "the search was interrupted"}, nil //nolint:nilerr // the finding stays, as above
	}
	return answer, err
}

// remarkOnBase records the base's answer for some findings. A finding that the base has shown is excused by that run,
// and no output shows its remark. So each text explains why a finding is not excused.
func (s *state) remarkOnBase(signatures []string, t reproducer.Answer) error {
	text := fmt.Sprintf("The base %s did not show it in %s.", s.Base.Name, prose.Count(t.Clean, "run"))
	switch {
	case t.Verdict == reproducer.NotReproduced: // Why counts its clean tries
		text = fmt.Sprintf("The base %s had %s.", s.Base.Name, t.Why)
	case t.Verdict == reproducer.Reproduced:
		text = fmt.Sprintf("The base %s showed it only with faults that the search avoids.", s.Base.Name)
		signatures = signatures[:1] // it made too few tries to speak for the others
	case t.Clean == 0:
		text = fmt.Sprintf("The base %s could not be tested: %.2000s.", s.Base.Name, t.Why)
	}
	for _, signature := range signatures {
		if err := s.dir.AddRemark(record.Remark{Signature: signature, Role: record.OfBase, Text: text}); err != nil {
			return err
		}
	}
	return nil
}

// A seededRun is the number of an attempt of the change, and its seed.
type seededRun struct {
	number int
	seed   uint64
}

// compareRates gives the base the seeds of this search, until it is clear whether the change has made a tolerated
// finding more frequent. The seeds keep their order: choosing the runs with a finding would favour any base.
func (s *state) compareRates(ctx context.Context) error {
	if s.FailFast && s.dir.Result().Worst() == reports.Failed {
		return nil
	}
	for i := 0; i < len(s.unpaired) && ctx.Err() == nil; i++ {
		all, undecided := s.dir.Job().Tolerated()
		if len(undecided) == 0 {
			return nil
		}
		s.say("trying the base %s with the seed of run %d, to compare how often it shows %s",
			s.Base.Name, i+1, strings.Join(undecided, ", "))
		if i == 0 {
			if err := errors.Join(s.dir.Publish(), s.prepareBase(ctx)); err != nil {
				return fmt.Errorf("compare tolerated findings with the base %s: %w", s.Base.Name, err)
			}
		}

		if err := s.runBaseWithSeed(ctx, s.unpaired[i], all); err != nil {
			return err
		}
	}
	return nil
}

// runBaseWithSeed runs the base with the seed of a run. Its directory stays only if it has shown a further violation.
func (s *state) runBaseWithSeed(ctx context.Context, run seededRun, sought []string) error {
	if err := os.MkdirAll(filepath.Join(s.Out, baseDir), 0o755); err != nil {
		return err
	}
	args := slices.Concat(s.argsOf(run.seed), s.Base.Pin)
	a, err := s.dir.Begin(record.Attempt{Role: record.OfBase, PairedWith: run.number, Sought: sought}, baseDir, args)
	if err != nil {
		return err
	}
	flag, err := s.copyLedger(a)
	if err != nil {
		return err
	}

	shown := len(s.dir.Job().InBase())
	if a, _, err = s.dir.Run(ctx, a, append(args, flag), s.Longest); err != nil {
		return err
	}
	if len(s.dir.Job().InBase()) == shown {
		err = s.dir.Discard(a)
	}
	return errors.Join(err, s.save())
}
