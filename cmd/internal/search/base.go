package search

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/cmd/child"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/shrink"
	"github.com/sunder-dev/sunder/harness/history"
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
	// Changed names the failpoints in the files that the change touches.
	Changed []string
}

const (
	// baseTries is how many runs the base gets to show a finding.
	baseTries = 4
	// baseDir has those of them that showed a signature first.
	baseDir = "base"
)

// compare tries the base for each finding that it has not been tried for.
func (s *state) compare(ctx context.Context) error {
	for s.Base != nil && s.failure == nil {
		a, signatures := s.untried()
		if signatures == nil {
			break
		}
		if err := s.dir.Publish(); err != nil { // the build may take minutes
			return err
		}

		s.say("building and trying the base %s for %s", s.Base.Name, strings.Join(signatures, ", "))
		tested, err := s.tryBase(ctx, a, signatures)
		how := fmt.Sprintf("The base %s did not show it in %s.", s.Base.Name, prose.Count(tested, "run"))
		if err != nil {
			how = fmt.Sprintf("The base %s could not be tested: %.2000v.", s.Base.Name, err)
		}
		for _, signature := range signatures {
			if err := s.dir.AddRemark(record.Remark{Signature: signature, Role: record.OfBase, Text: how}); err != nil {
				return err
			}
		}
	}
	return s.failure
}

// untried returns the first attempt with findings for which the base has not been tried, and their signatures.
func (s *state) untried() (_ record.Attempt, signatures []string) {
	job := s.dir.Job()
	tried := job.InBase()
	for _, r := range job.Remarks {
		tried[r.Signature] = tried[r.Signature] || r.Role == record.OfBase
	}
	for _, a := range job.Attempts {
		if a.End == nil {
			continue
		}
		signatures = slices.DeleteFunc(a.End.Signatures(), func(signature string) bool { return tried[signature] })
		if len(signatures) > 0 {
			return a, signatures
		}
	}
	return record.Attempt{}, nil
}

// tryBase repeats a run with the server of the base, from its faults and from its seed, until the base has shown all
// the signatures. It returns the number of tries that could have shown them.
func (s *state) tryBase(ctx context.Context, a record.Attempt, wanted []string) (tested int, err error) {
	dir := filepath.Join(s.Out, a.Dir)
	h, _, err := history.ReadDir(dir)
	if err != nil {
		return 0, err
	}
	test, _ := h.Test()
	shrinker := shrink.Shrinker{Tries: 1, Args: s.Base.Pin, Out: filepath.Join(s.Out, baseDir)}
	if err := errors.Join(s.Base.Prepare(ctx), os.MkdirAll(shrinker.Out, 0o755)); err != nil {
		return 0, err
	}

	var trouble string
	shrinker.Run = func(ctx context.Context, args []string) (child.Ended, error) {
		try := record.Attempt{Role: record.OfBase}
		if slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "--schedule=") }) {
			try.Ignored = avoided(test)
		}
		shown := len(s.dir.Job().InBase())
		return s.try(ctx, try, baseDir, args, func(record.End) bool { return len(s.dir.Job().InBase()) > shown })
	}
	summary, _ := reports.ReadSummary(dir) // without it, the replays are not shortened
	shrinker.Ended = func(end child.Ended) {
		if end.Summary == nil {
			trouble = end.Stderr
			return
		}
		for _, signature := range wanted {
			// A replay has only the last faults, on purpose, but it needs the same build and load.
			gap := end.Summary.CouldMiss(signature, summary.Had.Until(0))
			if gap != nil && !s.dir.Job().InBase()[signature] {
				trouble = gap.Why
				return
			}
		}
		tested++
	}

	flags := s.flagsOf(a.Dir, test)
	delete(flags, "fail-fast")
	replays, _ := shrinker.Replays(flags, h, timeTo(wanted[0], summary)) // the seed remains
	candidates := append(replays, flags)
	missing := func(signature string) bool { return !s.dir.Job().InBase()[signature] }
	for i := 0; i < baseTries && slices.ContainsFunc(wanted, missing); i++ {
		if _, err := shrinker.Try(ctx, candidates[i%len(candidates)]); err != nil {
			return tested, err
		}
	}
	if tested == 0 {
		return 0, errors.New(strings.TrimSpace(trouble))
	}
	return tested, nil
}

// seeded is an attempt of the change, and its seed.
type seeded struct {
	number int
	seed   uint64
}

// compareRates gives the base the seeds of this search, until no tolerated finding can be much rarer there. They keep
// their order: choosing the runs that had a finding would make any base look better.
func (s *state) compareRates(ctx context.Context) error {
	if s.FailFast && s.dir.Result().Worst() == reports.Failed {
		return nil
	}
	for i := 0; i < len(s.unpaired) && ctx.Err() == nil; i++ {
		all, open := s.dir.Job().Tolerated()
		if len(open) == 0 {
			return nil
		}
		s.say("trying the base %s with the seed of run %d, to compare how often it shows %s",
			s.Base.Name, i+1, strings.Join(open, ", "))
		if i == 0 {
			if err := errors.Join(s.dir.Publish(), s.Base.Prepare(ctx)); err != nil {
				return fmt.Errorf("compare tolerated findings with the base %s: %w", s.Base.Name, err)
			}
		}

		if err := s.runTwin(ctx, s.unpaired[i], all); err != nil {
			return err
		}
	}
	return nil
}

// runTwin runs the base with the seed of a run. Its directory stays only if it has shown a further violation.
func (s *state) runTwin(ctx context.Context, run seeded, sought []string) error {
	if err := os.MkdirAll(filepath.Join(s.Out, baseDir), 0o755); err != nil {
		return err
	}
	args := slices.Concat(s.argsOf(run.seed), s.Base.Pin)
	a, err := s.dir.Begin(record.Attempt{Role: record.OfBase, Twin: run.number, Sought: sought}, baseDir, args)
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
