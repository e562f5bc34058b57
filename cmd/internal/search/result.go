package search

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/sunder-dev/sunder/cmd/child"
	"github.com/sunder-dev/sunder/cmd/internal/ledger"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/index"
)

// open locks the search's directory, and returns the ledger to continue from.
func (s Search) open() (l *ledger.Ledger, unlock func() error, err error) {
	if err := os.MkdirAll(s.Out, 0o755); err != nil {
		return nil, nil, err
	}
	dir, err := os.Open(s.Out)
	if err != nil {
		return nil, nil, err
	}
	if errors.Is(syscall.Flock(int(dir.Fd()), syscall.LOCK_EX|syscall.LOCK_NB), syscall.EWOULDBLOCK) {
		err = fmt.Errorf("another search is using %s; give each one a directory of its own", s.Out)
	} else {
		l, err = s.readLedger()
	}
	if err != nil {
		return nil, nil, errors.Join(err, dir.Close())
	}
	return l, dir.Close, nil
}

func (s Search) readLedger() (*ledger.Ledger, error) {
	l := ledger.New(s.Target)
	switch own, err := ledger.Read(s.Out); {
	case errors.Is(err, fs.ErrNotExist):
		if _, err := os.Stat(filepath.Join(s.Out, reports.SuiteFile)); err == nil {
			return nil, fmt.Errorf("%s contains a suite; choose another directory with --out", s.Out)
		}
	case err != nil:
		return nil, err
	default:
		if err := l.Merge(own); err != nil {
			return nil, fmt.Errorf("%s: %w; choose another directory with --out", s.Out, err)
		}
	}
	if s.Earlier != nil {
		if err := l.Merge(s.Earlier); err != nil {
			return nil, fmt.Errorf("--ledger: %w", err)
		}
	}
	return l, nil
}

// save writes the ledger, the page and the result so far.
func (s *state) save() error {
	s.this.Took = s.elapsed()
	s.ledger.PutSearch(s.this)
	suite := s.suite()
	return cmp.Or(
		s.ledger.Write(filepath.Join(s.Out, ledger.File)), suite.Save(s.Out), WritePage(s.Out, s.ledger, suite),
		reports.ReplaceFile(filepath.Join(s.Out, reports.JUnitFile), func(w io.Writer) error {
			return index.JUnit(w, suite)
		}),
		os.WriteFile(filepath.Join(s.Out, reports.SummaryFile), []byte(index.Markdown(suite)), 0o644))
}

// result is what a search knows besides its ledger.
type result struct {
	// unknown and broken are the first few runs of their kind.
	unknown, broken []reports.Outcome
	// carried are the findings of an unfinished search that this one continues.
	carried  []reports.Outcome
	finished bool
}

// maxTroubles limits the unknown runs that a search keeps, and also those with an error.
const maxTroubles = 10

// addTrouble records a run that is unknown or has no verdict, and reports whether it is one of the first few.
func (r *result) addTrouble(run Run) (kept bool) {
	list := &r.broken
	if run.Status == reports.Unknown {
		list = &r.unknown
	}
	if len(*list) == maxTroubles {
		return false
	}
	o := reports.Outcome{
		Name: fmt.Sprintf("%s run %d", run.Status, len(*list)+1), Class: string(run.Status), Status: run.Status,
		Why: foreign.Clip(run.Why, maxWhy), Command: child.CommandLine(run.Args), Dir: run.Dir,
	}
	*list = append(*list, o)
	return true
}

// TooManyUnknown reports whether more than one run in ten is unknown. Among hundreds of runs, a few always meet a busy
// moment or an unlucky series of faults.
func TooManyUnknown(unknown, runs int) bool { return 10*unknown > runs }

// suite returns the result. Its first test stands for the runs; the others vary from search to search.
func (s *state) suite() reports.Suite {
	t := s.this
	runs := reports.Outcome{
		Name: "runs", Class: "runs", Status: reports.Passed, Took: t.Took, Command: s.command(),
		Why: fmt.Sprintf("%d valid, %d invalid, %d unknown, %d without a verdict", t.Valid, t.Invalid, t.Unknown, t.Errors),
	}
	for _, caveat := range slices.Sorted(maps.Keys(t.Caveats)) {
		runs.Why += fmt.Sprintf("; in %d, %s", t.Caveats[caveat], caveat)
	}
	more := s.result.broken
	switch {
	case !s.result.finished:
		runs.Status = reports.NotRun
		runs.Why = "the search has not finished; " + runs.Why + "; another search with the same --out continues it"
	case t.Valid+t.Invalid == 0 || TooManyUnknown(t.Unknown, t.Runs()):
		runs.Status, more = reports.Unknown, slices.Concat(more, s.result.unknown)
	}
	outcomes := []reports.Outcome{runs}
	for _, signature := range slices.Sorted(maps.Keys(t.Found)) {
		outcomes = append(outcomes, s.outcomeOf(signature))
	}
	for _, o := range s.result.carried {
		if t.Found[o.Name] == 0 {
			outcomes = append(outcomes, o)
		}
	}
	name := "search of " + s.Target
	outcomes = append(outcomes, more...)
	for i := range outcomes {
		outcomes[i].Suite, outcomes[i].Expect = name, string(reports.ExpectValid)
	}
	return reports.Suite{Name: name, Part: s.Shard, Parts: s.Shards, Started: t.Started, Took: t.Took, Outcomes: outcomes}
}

// command returns a command that begins the same search.
func (s *state) command() string {
	line := "sunder search"
	for _, arg := range s.Args {
		line += " " + child.Quote(arg)
	}
	if s.Base != nil {
		line += " " + child.Quote("--base="+s.Base.Name)
	}
	if s.Shards > 0 {
		line += fmt.Sprintf(" --shard=%d/%d", s.Shard, s.Shards)
	}
	return fmt.Sprintf("%s --time-budget=%s --seed=%d", line, s.Budget, s.Seed)
}

// outcomeOf returns the failed test that stands for a finding of this search.
func (s *state) outcomeOf(signature string) reports.Outcome {
	f, runs := s.ledger.Findings[signature], s.this.Found[signature]
	o := reports.Outcome{
		Name: signature, Class: "findings", Status: reports.Failed, Command: f.Command, Dir: f.Dir,
		Why: fmt.Sprintf("In %s: %s", prose.Count(runs, "run"), f.Why),
	}
	if f.With != "" {
		o.Why = fmt.Sprintf("In %s, first together with %s.", prose.Count(runs, "run"), f.With)
	}
	switch r := f.Replay; {
	case r == nil || r.At.Before(s.this.Started): // the page has an earlier one
	case r.Reproduced == 0:
		o.Why += fmt.Sprintf(" None of %d replays reproduced it.", r.Tries)
	default:
		o.Command = r.Command
		o.Why += fmt.Sprintf(" The command reproduced it in %d of %d tries.", r.Reproduced, r.Tries)
	}
	return o
}
