package search

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/coverage"
	"github.com/sunder-dev/sunder/cmd/internal/dirlock"
	"github.com/sunder-dev/sunder/cmd/internal/ledger"
	"github.com/sunder-dev/sunder/cmd/internal/outdir"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

// damagedSuffix is added to the name of a ledger that cannot be read.
const damagedSuffix = ".damaged"

// open locks the search's directory, and reads the ledger to continue from. damage says why that of the directory
// cannot be read.
func (s Search) open(ctx context.Context) (_ *state, damage, err error) {
	d, err := record.Open(ctx, s.System, s.Out)
	if errors.Is(err, dirlock.ErrHeld) {
		err = fmt.Errorf("another search is using %s; give each one a directory of its own", s.Out)
	}
	if err != nil {
		return nil, nil, err
	}
	l, damage, err := s.readLedger(d.Record())
	if _, missing := os.Stat(filepath.Join(s.Out, failpoint.ProfileFile)); missing != nil && err == nil {
		err = outdir.CheckFree(s.Out, coverage.File) // a search writes it after its own counts
	}
	if err != nil {
		return nil, nil, errors.Join(err, d.Close())
	}

	d.Nights = s.Nights
	st := &state{
		Search: s, dir: d, ledger: l, seen: map[string]bool{}, examples: map[checking.Reason]int{},
		entry: ledger.Search{Started: time.Now(), Seed: s.Seed, Shard: s.Shard, Added: ledger.Counts{}},
		rand:  rand.New(rand.NewPCG(s.Seed, uint64(s.Shard)<<32+uint64(l.Runs()))), // another night has other seeds

		earlierRuns: l.Runs(),
	}
	d.SearchPage = func(w io.Writer, result record.Result) error {
		st.updateLedger(result)
		return writePage(w, s.Out, l, st.coverage, result)
	}
	return st, damage, nil
}

func (s Search) readLedger(last record.Record) (l *ledger.Ledger, damage, err error) {
	const remedy = "choose another directory with --out"
	l = ledger.New(s.Target)
	own, err := ledger.Read(s.Out)
	switch missing := errors.Is(err, fs.ErrNotExist); {
	case last.Has(record.Suite), missing && len(last.Jobs) > 0 && !last.Has(record.Search):
		return nil, nil, fmt.Errorf("%s contains a suite or a score; %s", s.Out, remedy)
	case missing:
	case err == nil:
		if err := l.Merge(own); err != nil {
			return nil, nil, fmt.Errorf("%s: %w; %s", s.Out, err, remedy)
		}
	case errors.Is(err, history.ErrNewer) || len(last.Jobs) == 0: // without a search, the file may not be ours
		return nil, nil, err
	default:
		damage = err
	}

	if s.Earlier != nil {
		if err := l.Merge(s.Earlier); err != nil {
			return nil, nil, fmt.Errorf("--ledger: %w", err)
		}
	}
	return l, damage, nil
}

// recordPlan records the plan, sets a damaged ledger aside, and replaces the outputs of the last search.
func (s *state) recordPlan(ctx context.Context, damage error) error {
	name := record.SearchPrefix + s.Target
	runs := reports.Outcome{
		Name: record.RunsClass, Class: record.RunsClass, Suite: name, Expect: string(reports.ExpectValid),
		Command: s.command(),
	}
	err := s.dir.Start(ctx, record.Plan{
		Kind: record.Search, Name: name, Started: s.entry.Started, Shard: s.Shard, Shards: s.Shards, Tested: s.Tested,
		Cases: []reports.Outcome{runs}, Series: s.Series, Builds: map[string]string{runs.Class: s.Build},
		Inputs: map[string]record.Identity{runs.Class: s.Inputs},
	})
	if err == nil && damage != nil {
		path := filepath.Join(s.Out, ledger.File)
		damage = fmt.Errorf("%w; the search began a new ledger, and kept this one as %s", damage, ledger.File+damagedSuffix)
		err = errors.Join(s.dir.AddProblem(record.Damage(path, damage)), s.System.Copy(path+damagedSuffix, path))
	}
	if err != nil {
		return err
	}
	return s.save()
}

// save writes the outputs, the ledger and the coverage.
func (s *state) save() error {
	return errors.Join(s.dir.Publish(), s.saveLedger(), saveCoverage(s.System, s.Out, s.coverage))
}

func (s *state) saveLedger() error {
	s.updateLedger(s.dir.Result())
	return s.System.Replace(filepath.Join(s.Out, ledger.File), s.ledger.Encode)
}

// Refresh writes the outputs of a directory again, from its record. If it has a search, they include its page.
func Refresh(ctx context.Context, d *record.Dir) error {
	if d.Record().Has(record.Search) {
		l, err := ledger.Read(d.Path)
		if errors.Is(err, history.ErrNewer) {
			return err
		}
		if err != nil {
			l = emptyLedger(d.Record())
		}
		ran, _ := coverage.Read(d.Path) // many servers have no counters
		d.SearchPage = func(w io.Writer, result record.Result) error {
			if err != nil {
				result.Warnings = append(result.Warnings, err.Error())
			}
			return writePage(w, d.Path, l, ran, result)
		}
	}
	return d.Refresh(ctx)
}

// emptyLedger returns a ledger for the target of a record that has a search.
func emptyLedger(r record.Record) *ledger.Ledger {
	i := slices.IndexFunc(r.Jobs, func(j record.Job) bool { return j.Kind == record.Search })
	return ledger.New(strings.TrimPrefix(r.Jobs[i].Name, record.SearchPrefix))
}

// Abandon notes in the directory of an earlier search that another could not begin, so that the old result does not
// pass for a new one. It leaves other directories alone, and those that are in use.
func Abandon(ctx context.Context, sys record.System, out string, cause error) error {
	return record.IfIdle(ctx, sys, out, func(d *record.Dir) error {
		if !d.Record().Has(record.Search) || d.Record().Has(record.Suite) {
			return nil
		}
		if _, err := ledger.Read(out); errors.Is(err, history.ErrNewer) {
			return err
		}

		cause = fmt.Errorf("it could not begin, so all other results here are those of an earlier search: %w", cause)
		name := "search at " + time.Now().UTC().Format(time.DateTime)
		return errors.Join(d.AddProblem(record.Problem(name, cause)), Refresh(ctx, d))
	})
}

// command returns a command that begins the same search.
func (s *state) command() string {
	line := "sunder search"
	for _, arg := range s.Args {
		line += " " + foreign.Quote(arg)
	}
	if s.Base != nil {
		line += " " + foreign.Quote("--base="+s.Base.Name)
	}
	if s.Shards > 0 {
		line += fmt.Sprintf(" --shard=%d/%d", s.Shard, s.Shards)
	}
	return fmt.Sprintf("%s --time-budget=%s --seed=%d", line, s.Budget, s.Seed)
}
