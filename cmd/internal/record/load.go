package record

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/sunder-dev/sunder/cmd/internal/dirlock"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

// Exists reports whether a directory is that of a job.
func Exists(dir string) bool {
	return exists(filepath.Join(dir, reports.RecordFile)) || exists(filepath.Join(dir, reports.SuiteFile))
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// Load reads the record in a directory, and completes it from the runs there. The record has at least one job, and all
// its attempts have ended. Damage is not an error, but one of the record's problems. Load writes nothing.
func Load(ctx context.Context, sys System, dir string) (Record, error) {
	r, whole, err := read(dir)
	if err != nil {
		return r, err
	}
	for i := range r.Jobs {
		j := &r.Jobs[i]
		for k, a := range j.Attempts {
			if a.End != nil {
				j.Attempts[k] = r.review(ctx, sys, dir, j.Plan, a)
				continue
			}
			// The run may have outlived its job, and still be writing its results.
			run := filepath.Join(dir, a.Dir)
			if err := dirlock.Wait(ctx, run); errors.Is(err, dirlock.ErrHeld) {
				return r, fmt.Errorf("wait for the run in %s: %w", run, err)
			}
			j.Attempts[k] = j.conclude(ctx, sys, dir, a, r.examine(ctx, sys, run), nil)
		}
	}
	if !whole {
		r.adoptRuns(ctx, sys, dir)
	}
	r.warnOfForeignRuns(dir)
	return r, nil
}

// read reads the files that describe a job. whole reports that they list all its runs.
func read(dir string) (r Record, whole bool, err error) {
	path := filepath.Join(dir, reports.RecordFile)
	text, err := os.ReadFile(path)
	if err == nil {
		r, err = decode(text)
	}
	if errors.Is(err, history.ErrNewer) {
		return r, false, fmt.Errorf("%s: %w", path, err)
	}
	damaged := err != nil && !errors.Is(err, fs.ErrNotExist)
	if damaged {
		r.Reported = false
		r.Problems = append(r.Problems, Damage(path, fmt.Errorf("results may be missing from the record: %w", err)))
	}

	shown, err := reports.ReadSuite(dir)
	switch {
	case errors.Is(err, history.ErrNewer):
		return Record{}, false, err
	case err == nil && r.lacksJobOf(shown):
		err = r.importSuite(dir, shown, damaged)
		return r, r.Reported, err
	case len(r.Jobs) == 0:
		r.Jobs = []Job{{Imported: true, State: Running}}
		r.Problems = append(r.Problems, Damage(dir, fmt.Errorf("the suite left nothing: %w", err)))
	case err == nil:
		r.restore(shown)
	case !errors.Is(err, fs.ErrNotExist):
		r.warn("a file was damaged, but the record has its results: %v", err)
	}
	// Even a record that looks finished may have lost the lines of a resumed job, unless suite.json agrees with it.
	return r, !damaged && err == nil && shown.Done && r.Reported, nil
}

// examine is the function of that name. It also names a damaged file, which a violation would otherwise hide.
func (r *Record) examine(ctx context.Context, sys System, run string) evidence {
	e := examine(ctx, sys, run)
	if !exists(run) {
		e.damage = fmt.Errorf("the run in %s did not end, and its directory is missing", run)
	}
	if e.damage != nil {
		r.warn("%v", e.damage)
	}
	return e
}

// review returns an attempt that has ended, with any violation that a later check of its run has found.
func (r *Record) review(ctx context.Context, sys System, dir string, p Plan, a Attempt) Attempt {
	if a.Dir == "" || !filepath.IsLocal(a.Dir) {
		return a
	}
	results, err := readResults(filepath.Join(dir, a.Dir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		r.warn("%v; 'sunder report' on its directory writes it again", err)
	}
	if err != nil || a.Role == Unplanned || a.End.Status == reports.Failed {
		return a
	}
	if end := results.judge(p.expectation(a)); end.Status == reports.Failed && len(end.Violations) > 0 {
		return p.conclude(ctx, sys, dir, a, evidence{results: &results}, nil)
	}
	return a
}

// Subdirs returns the names of the subdirectories of dir that may be runs.
func Subdirs(dir string) (names []string, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		// The link to the newest run becomes a second copy of that run if an archiver follows links.
		if e.IsDir() && e.Name() != "latest" {
			names = append(names, e.Name())
		}
	}
	return names, err
}

// unplannedClass is the class of the outcome of a run whose test case is not known.
const unplannedClass = "unrecorded runs"

// adoptRuns adds attempts for the runs that the record does not know.
func (r *Record) adoptRuns(ctx context.Context, sys System, dir string) {
	names, err := Subdirs(dir)
	if err != nil {
		r.Problems = append(r.Problems, Damage(dir, err))
	}
	known := dirsOf(r.Jobs)
	j := &r.Jobs[len(r.Jobs)-1]
	for _, name := range names {
		if known[name] || slices.ContainsFunc(r.Jobs, func(j Job) bool { return slices.Contains(j.Foreign, name) }) {
			continue
		}
		e := r.examine(ctx, sys, filepath.Join(dir, name))
		if e.results == nil && e.damage == nil {
			continue
		}
		a := Attempt{Role: OfSearch, Dir: name, Started: j.Started}
		if e.results != nil {
			a.Started = e.results.Summary.Started
			a.Command = e.results.Summary.Command
		}

		switch {
		case j.Kind != Search:
			a.Role = Unplanned
			a.End = j.judgeUnplanned(name, e)
			j.add(a)
		case j.Imported && a.Started.Before(j.Started):
			j.Earlier = append(j.Earlier, name)
		default:
			j.add(j.conclude(ctx, sys, dir, a, e, nil))
		}
	}
}

// warnOfForeignRuns names the invalid runs that other commands have made in the directory. Its index lists them too.
func (r *Record) warnOfForeignRuns(dir string) {
	if r.Jobs[0].Imported { // suite.json does not list all attempts
		return
	}
	known := dirsOf(r.Jobs)
	names, _ := Subdirs(dir) // only a warning depends on them
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return known[name] }) {
		if results, err := readResults(filepath.Join(dir, name)); err == nil && len(results.violations()) > 0 {
			r.warn("the run in %s is invalid, but does not count, because another command made it", name)
		}
	}
}

// judgeUnplanned returns the end of a run that may belong to any unfinished test case. A violation is a failure if none
// of these expects it, and an error if only some do. The run never counts as a pass.
func (j Job) judgeUnplanned(name string, e evidence) *End {
	var possible []reports.Expectation
	for i, settled := range j.settled() {
		if expect := reports.Expectation(j.Cases[i].Expect); !settled && !slices.Contains(possible, expect) {
			possible = append(possible, expect)
		}
	}
	if possible == nil {
		possible = []reports.Expectation{""}
	}

	end := End{Status: reports.NotRun}
	harmless := false
	for _, expect := range possible {
		one := classify(expect, e, nil)
		violated := one.Status == reports.Failed && len(one.Violations) > 0
		if violated || one.Exits != "" || one.Reason == Damaged {
			end = one
		} else {
			harmless = true
		}
	}
	if harmless && end.Status == reports.Failed {
		end.Status = reports.Broken
	}
	end.Name = name
	end.Class = unplannedClass
	end.Why = "the suite did not record this run: " + end.Why
	end.Recovered = true
	return &end
}
