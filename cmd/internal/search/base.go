package search

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/checking"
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
	// Prepare builds its server. It is called only after a finding.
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
// the signatures. It returns the number of tries that tested it.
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
	shrinker.Ended = func(end child.Ended) {
		verdict, _ := end.Says()
		hadFaults := end.Summary != nil && end.Summary.Faults > 0
		if hadFaults || verdict != checking.Unknown {
			tested++ // a replay is unknown as soon as one of its faults has no effect
		} else {
			trouble = end.Stderr
		}
	}

	flags := s.flagsOf(a.Dir, test)
	delete(flags, "fail-fast")
	summary, _ := reports.ReadSummary(dir)                               // without it, the replays are not shortened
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
