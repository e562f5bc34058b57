// Package sunder runs a test of a cluster, checks the recorded history, and writes a report. It is the entry point for
// users who write tests in Go.
//
//	outcome, err := sunder.Run(ctx, harness.Test{Target: mine, TimeLimit: 20 * time.Second, Dir: dir})
//
// Only the target, the system under test, is required. The defaults are five nodes on the local fleet, the workload
// register, and the nemesis random-faults, which uses the faults that the fleet and the target support. Under "go
// test", call [Require].
package sunder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/page"
)

// Outcome is the result of a test.
type Outcome struct {
	Verdict checking.Verdict
	Results []checking.Result
	Summary reports.Summary
	History *history.History
	// Dir is the run directory. Report is the path of the HTML report, or empty if it could not be written.
	Dir, Report string
	// Trouble is the error that ended the run early, if any.
	Trouble error
}

// Runner runs tests and checks their histories. The zero value uses the built-in checkers.
type Runner struct {
	// Checkers are the available checkers. Nil means [checkers.Default].
	Checkers checkers.Registry
	// Options configure the checkers.
	Options checking.Options
	// NotLive names checkers that judge only the finished history, so that their findings do not end a run early.
	NotLive []string
	// Renderers draw the checkers' attachments in the report, by kind. Nil means [page.Default].
	Renderers map[string]page.Renderer
	// Judged, if not nil, is called as soon as the verdict is known, before the report is written.
	Judged func(Outcome)
	// Warn, if not nil, receives errors that do not affect the outcome.
	Warn func(what string, err error)
}

// Run calls [Runner.Run] on a zero Runner.
func Run(ctx context.Context, t harness.Test) (Outcome, error) { return Runner{}.Run(ctx, t) }

// Run runs a test, checks its history, and writes its report. Unset fields get the values of [WithDefaults].
// The default MemoryLimit is the Memory of the options, or two thirds of GOMEMLIMIT if that is less.
//
// The error says why the run ended early, or why its results could not be written. The outcome is meaningful even then:
// a partial history is checked too, and a violation in it is real. If ctx is canceled, the faults are healed and the
// history is still checked.
func (r Runner) Run(ctx context.Context, t harness.Test) (Outcome, error) {
	t, err := r.prepare(ctx, t)
	if err != nil {
		return Outcome{}, err
	}

	runErr := r.execute(ctx, t)
	if errors.Is(runErr, harness.ErrNotBegun) {
		return Outcome{}, runErr
	}

	o, err := r.Judge(context.WithoutCancel(ctx), t.Dir, runErr)
	return o, errors.Join(o.Trouble, err)
}

// prepare returns the test with its defaults. It also copies the options that decide a verdict into the test's
// description, so that a later check of the history uses them too.
func (r Runner) prepare(ctx context.Context, t harness.Test) (harness.Test, error) {
	model := string(r.Options.ConsistencyModel)
	if model != "" {
		t.About.ConsistencyModel = model // first, because the default workloads adapt to it
	}
	t, err := r.withDefaults(ctx, t)
	if err != nil {
		return t, err
	}
	if model != "" && t.About.Promise != "" {
		t.About.Promise = model
	}

	t.FailOnKnownBugs = t.FailOnKnownBugs || r.Options.FailOnKnownBugs
	t.FailOnBugs = slices.Concat(t.FailOnBugs, r.Options.FailOnBugs)
	t.About.KnownBugs = slices.Concat(t.About.KnownBugs, r.Options.Accepted)
	for i, b := range t.About.KnownBugs {
		t.About.KnownBugs[i].Tolerated = b.Tolerated && !slices.Contains(t.FailOnBugs, b.Name())
	}

	t.About.Thresholds = slices.Concat(t.About.Thresholds, r.Options.Thresholds)
	t.MemoryLimit = cmp.Or(t.MemoryLimit, r.memoryLimit())
	return t, nil
}

// execute runs the test while checkers watch its history. They can only end it early: the verdict comes from the whole
// history.
func (r Runner) execute(ctx context.Context, t harness.Test) error {
	if t.Judge == nil {
		notLive := func(name string) bool { return slices.Contains(r.NotLive, name) }
		live := r.registry().Watch(slices.DeleteFunc(slices.Clone(t.About.Checkers), notLive), r.Options)
		defer live.Stop()
		t.Judge = live
	}
	return harness.Run(ctx, &t)
}

// Judge checks the history in a run directory, and writes the report there. trouble is the error that ended the run
// early, if any. It always sets [checking.Options.CrossCheck].
func (r Runner) Judge(ctx context.Context, dir string, trouble error) (Outcome, error) {
	o := Outcome{Dir: dir, Trouble: trouble}
	h, warning, err := history.ReadDir(dir)
	if err != nil {
		return o, err
	}
	if warning != "" {
		r.warn("the history", errors.New(warning))
	}
	o.History = h

	r.Options.CrossCheck = true
	if o.Results, err = r.registry().Run(ctx, h, checkers.ForHistory(h), r.Options); err != nil {
		return o, err
	}
	o.Verdict = checking.Worst(o.Results)
	counted := checking.Worst(checking.Counted(o.Results))
	if t, _ := h.Test(); t.Bug != "" && counted == checking.Invalid && onlyNeverServed(trouble) {
		r.warn("the launch", trouble) // the planted bug can cause that, as with two leaders of the first term
		trouble, o.Trouble = nil, nil
	}

	run := reports.Run{Dir: dir, History: h, Results: o.Results}
	if trouble != nil && !errors.Is(trouble, context.Canceled) {
		run.Trouble = trouble.Error()
	}
	o.Summary = run.Summarize()
	if r.Judged != nil {
		r.Judged(o)
	}

	err = r.write(run)
	if counted == checking.Valid && trouble == nil { // the nodes' data is needed only to investigate a failure
		r.warn("nodes' data stays", os.RemoveAll(filepath.Join(dir, history.DataDir)))
	}
	if file := filepath.Join(dir, reports.HTMLFile); exists(file) {
		o.Report = file
	}
	return o, err
}

// onlyNeverServed reports whether a run's error says that the launched cluster never served, and nothing else.
func onlyNeverServed(err error) bool {
	switch err := err.(type) { //nolint:errorlint // errors.As would ignore the other errors of a join
	case harness.NeverServedError:
		return true
	case interface{ Unwrap() []error }:
		return len(err.Unwrap()) == 1 && onlyNeverServed(err.Unwrap()[0])
	case interface{ Unwrap() error }:
		return onlyNeverServed(err.Unwrap())
	}
	return false
}

// write completes the directory of a judged run. Only a failure to write the results or the report is an error.
func (r Runner) write(run reports.Run) error {
	_, err := history.Compress(filepath.Join(run.Dir, history.File))
	if !errors.Is(err, fs.ErrNotExist) { // a missing file is already compressed
		r.warn("the history stays uncompressed", err)
	}
	if s, err := fault.ScheduleOf(run.History); err == nil {
		r.warn("the schedule", s.Write(filepath.Join(run.Dir, history.ScheduleFile)))
	}

	// The results come first, so that a failure to render the report does not lose the verdict.
	if err := errors.Join(run.WriteResults(), page.Write(run, r.Renderers)); err != nil {
		return fmt.Errorf("the results cannot be written: %w", err)
	}
	return nil
}

// memoryLimit returns the memory that the check of a run may take. A third of the runtime's limit is left for garbage.
func (r Runner) memoryLimit() uint64 {
	ofRuntime := uint64(debug.SetMemoryLimit(-1)) // a negative argument changes nothing
	return min(r.Options.WithDefaults().Memory, ofRuntime/3*2)
}

func (r Runner) registry() checkers.Registry {
	if r.Checkers == nil {
		return checkers.Default()
	}
	return r.Checkers
}

func (r Runner) warn(what string, err error) {
	if err != nil && r.Warn != nil {
		r.Warn(what, err)
	}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
