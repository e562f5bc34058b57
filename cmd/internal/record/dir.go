package record

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/coverage"
	"github.com/sunder-dev/sunder/cmd/internal/dirlock"
	"github.com/sunder-dev/sunder/cmd/internal/outdir"
	"github.com/sunder-dev/sunder/cmd/internal/tracking"
	"github.com/sunder-dev/sunder/reports"
)

// A Memory keeps findings from night to night.
type Memory interface {
	// Recall returns what was known before the night in dir; see [Result].Night. classes has tonight's classes of
	// test cases, by job.
	Recall(dir, night string, classes map[string][]string) Background
	// Keep adds a night, or replaces an earlier state of it. complete says that it has ended.
	Keep(dir string, r Result, complete bool) error
}

// Nights connects a job to those of other nights. All fields may be zero.
type Nights struct {
	Memory  Memory
	Tickets []tracking.Ticket
	// OfSuite and BuiltIn are those of [Background].
	OfSuite bool
	BuiltIn []string
}

// A Dir is the locked directory of a job. Once the job has started, its methods may be called concurrently.
type Dir struct {
	Path   string
	System System
	Nights Nights
	// SearchPage, if set, renders the page of a search. It must not call methods of the Dir.
	SearchPage func(io.Writer, Result) error

	unlock func() error

	mu     sync.Mutex
	record Record
	// saved says that the file has exactly the record, so that an entry can be appended.
	saved bool
	// rewritten says that the file has what [Load] found in other places.
	rewritten bool
	// began is when the job would have begun, had it never been stopped. It is zero unless the job runs.
	began time.Time
	// failures are the problems that end with this process, such as a full disk.
	failures []reports.Outcome
	// shownAbove is the status that the index of the parent directory has.
	shownAbove reports.Status
}

// Open locks a directory, which it creates if necessary, and loads its record if it has one. It changes no file.
func Open(ctx context.Context, sys System, path string) (*Dir, error) {
	if err := os.MkdirAll(path, 0o755); err != nil {
		return nil, err
	}
	unlock, err := dirlock.Try(path)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	d := &Dir{Path: path, System: sys, unlock: unlock}
	if Exists(path) {
		d.record, err = Load(ctx, sys, path)
	} else {
		err = checkFree(path)
	}
	if err != nil {
		return nil, errors.Join(err, unlock())
	}
	return d, nil
}

// IfIdle opens the directory of a job for use. It does nothing if the directory has no job, or if that still runs.
func IfIdle(ctx context.Context, sys System, path string, use func(*Dir) error) error {
	if !Exists(path) {
		return nil
	}
	d, err := Open(ctx, sys, path)
	if errors.Is(err, dirlock.ErrHeld) {
		return nil
	}
	if err != nil {
		return err
	}
	defer d.Close()
	return use(d)
}

// Close unlocks the directory.
func (d *Dir) Close() error { return d.unlock() }

// Record returns the record, which the caller must neither change nor read during other calls.
func (d *Dir) Record() Record { return d.record }

// Job returns the latest job, under the same conditions.
func (d *Dir) Job() Job { return *d.job() }

func (d *Dir) job() *Job { return &d.record.Jobs[len(d.record.Jobs)-1] }

// Start begins a job, in place of any earlier one in the directory. It takes over what that one has not reported.
func (d *Dir) Start(ctx context.Context, p Plan) error {
	warnings := d.tidy(ctx)
	var err error
	if len(d.record.Jobs) > 0 {
		err = d.save() // the outputs, which go next, may have had the only copy of a finding
	}
	err = errors.Join(err, d.withdraw())

	next := d.record.successor(p)
	next.Warnings = append(next.Warnings, warnings...)
	job := &next.Jobs[0]
	fromEarlier := dirsOf(next.Jobs)
	earlier := dirsOf(d.record.Jobs)
	names, listErr := Subdirs(d.Path)
	for _, name := range names {
		switch {
		case fromEarlier[name]:
		case earlier[name]:
			job.Earlier = append(job.Earlier, name)
		default:
			job.Foreign = append(job.Foreign, name)
		}
	}

	d.record = next
	d.record.Background = d.recall(next)
	d.began = time.Now()
	return errors.Join(err, listErr, d.save())
}

func (d *Dir) recall(r Record) (b Background) {
	if d.Nights.Memory != nil {
		classes := map[string][]string{}
		for _, j := range r.Jobs {
			name := j.SeriesName()
			classes[name] = slices.AppendSeq(classes[name], maps.Keys(j.Builds)) // of all shards
			for _, c := range j.Cases {
				classes[name] = append(classes[name], c.Class)
			}
		}
		b = d.Nights.Memory.Recall(d.Path, r.night(), classes)
	}
	b.Tickets = d.Nights.Tickets
	b.BuiltIn = d.Nights.BuiltIn
	b.OfSuite = d.Nights.OfSuite
	return b
}

// CheckResume returns an error if the directory has a job with another plan.
func (d *Dir) CheckResume(p Plan) error {
	if len(d.record.Jobs) == 0 {
		return nil
	}
	switch j := d.job(); {
	case d.record.Merged:
		return errors.New("it is the result of a merge; resume the shards, and merge them again")
	case j.Tested == nil:
		return errors.New("it does not say what was tested, because its record is missing or damaged")
	case j.Kind != p.Kind || j.Name != p.Name:
		return fmt.Errorf("it has the results of %q", j.Name)
	case j.Shard != p.Shard || j.Shards != p.Shards:
		return fmt.Errorf("it has shard %d/%d", max(j.Shard, 1), max(j.Shards, 1))
	case j.FormerDefaults && (!j.sameShard(p) || j.Tested.conflict(p.Tested) != nil):
		return errors.New("an older sunder began it, with other test cases or servers; resume it with that sunder")
	case !j.sameShard(p):
		return errors.New("it has other test cases; give the same file, --seed and --only")
	}
	if err := d.job().Tested.conflict(p.Tested); err != nil {
		return fmt.Errorf("it and this command test different things: %w", err)
	}
	return nil
}

// resume continues the directory's job.
func (d *Dir) resume(ctx context.Context) error {
	d.record.Warnings = append(d.record.Warnings, d.tidy(ctx)...)
	d.record.Reported = false
	d.record.Background = d.recall(d.record)
	d.job().State = Running
	d.began = time.Now().Add(-d.job().Elapsed)
	return d.save()
}

// tidy finishes the work of the runs that were killed, and returns warnings.
func (d *Dir) tidy(ctx context.Context) (warnings []string) {
	d.writeReports(ctx)
	for _, j := range d.record.Jobs {
		for _, a := range j.Attempts {
			if a.End.Recovered && a.Dir != "" && !d.record.Merged {
				if err := d.sweep(ctx, a); err != nil {
					warnings = append(warnings, err.Error())
				}
			}
		}
	}
	return warnings
}

func (d *Dir) sweep(ctx context.Context, a Attempt) error {
	if err := d.System.Sweep(context.WithoutCancel(ctx), filepath.Join(d.Path, a.Dir)); err != nil {
		return fmt.Errorf("clean up after %s: %w; run 'sunder clean'", a.Dir, err)
	}
	return nil
}

func (d *Dir) writeReports(ctx context.Context) {
	for _, j := range d.record.Jobs {
		for _, a := range j.Attempts {
			d.writeReport(ctx, a)
		}
	}
}

// writeReport writes the report of a run that counts, but did not get to write one.
func (d *Dir) writeReport(ctx context.Context, a Attempt) {
	dir := filepath.Join(d.Path, a.Dir)
	if a.Dir != "" && a.final() && a.End.Reason != Damaged && !exists(filepath.Join(dir, reports.ResultsFile)) {
		// The record has the result. Without a report, the pages link to the directory.
		_ = d.System.Report(context.WithoutCancel(ctx), dir)
	}
}

// save writes the whole record.
func (d *Dir) save() error {
	err := d.System.Replace(filepath.Join(d.Path, reports.RecordFile), d.record.encode)
	d.saved = err == nil
	d.rewritten = d.rewritten || d.saved
	return err
}

// append adds an entry about the latest job. The record has it even if the file cannot be written. The caller holds mu.
func (d *Dir) append(e entry) error {
	e.Job = len(d.record.Jobs)
	if !d.began.IsZero() {
		e.Elapsed = time.Since(d.began)
	}
	if err := d.record.apply(e); err != nil {
		return err
	}
	if !d.saved {
		return d.save()
	}
	line, err := json.Marshal(e)
	if err == nil {
		err = d.System.Append(filepath.Join(d.Path, reports.RecordFile), append(line, '\n'))
	}
	d.saved = err == nil
	return err
}

func (d *Dir) add(e entry) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.append(e)
}

// AddProblem records an error that belongs to no run.
func (d *Dir) AddProblem(problem reports.Outcome) error { return d.add(entry{Problem: &problem}) }

// AddRemark records a remark on a finding.
func (d *Dir) AddRemark(r Remark) error { return d.add(entry{Remark: &r}) }

// AddObstacle records why a finding was not repeated.
func (d *Dir) AddObstacle(o tracking.Obstacle) error { return d.add(entry{Obstacle: &o}) }

// AddWarning records something that does not affect the result.
func (d *Dir) AddWarning(text string) error { return d.add(entry{Warning: text}) }

// SetUnexecuted records the changed lines that no run of the job has executed.
func (d *Dir) SetUnexecuted(lines map[string]coverage.FileLines) error {
	return d.add(entry{Unexecuted: lines})
}

// addAttempt numbers and records an attempt.
func (d *Dir) addAttempt(a Attempt) (Attempt, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	a.Number = d.job().nextNumber()
	a.Started = time.Now()
	return a, d.append(entry{Attempt: &a})
}

// Begin creates the directory of an attempt inside the subdirectory below, and records it. If that fails, the attempt
// must not be run.
func (d *Dir) Begin(a Attempt, below string, args []string) (Attempt, error) {
	dir, err := d.System.NewDir(filepath.Join(d.Path, below), args)
	if err != nil {
		return a, err
	}
	a.Dir = filepath.Join(below, filepath.Base(dir))
	return d.addAttempt(a)
}

// Run runs an attempt that has begun, for at most limit, and records its end. It returns the ended attempt and its
// process, even with an error, which says that the record could not be written.
func (d *Dir) Run(ctx context.Context, a Attempt, args []string, limit time.Duration) (Attempt, child.Ended, error) {
	return d.End(ctx, d.Await(ctx, a, args, limit))
}

// An Unrecorded attempt has ended, but the record does not have its end yet.
type Unrecorded struct {
	attempt  Attempt
	evidence evidence
	process  process
}

// Await is the first half of [Dir.Run]: it runs and examines an attempt. It changes nothing in the Dir.
func (d *Dir) Await(ctx context.Context, a Attempt, args []string, limit time.Duration) Unrecorded {
	dir := filepath.Join(d.Path, a.Dir)
	p := observe(ctx, d.System, dir, args, limit)

	e := examine(ctx, d.System, dir)
	a = d.job().Plan.conclude(ctx, d.System, d.Path, a, e, &p)
	a.End.Elapsed = time.Since(a.Started)
	return Unrecorded{a, e, p}
}

// End is the second half of [Dir.Run].
func (d *Dir) End(ctx context.Context, u Unrecorded) (Attempt, child.Ended, error) {
	a, e, p := u.attempt, u.evidence, u.process
	dir := filepath.Join(d.Path, a.Dir)
	if e.results != nil {
		p.Summary = &e.results.Summary
	}

	var err error
	if e.rechecked {
		if sweepErr := d.sweep(ctx, a); sweepErr != nil {
			err = d.add(entry{Warning: sweepErr.Error()})
		}
	}

	// An empty directory goes only once the end is on disk. Until then, a missing one means that evidence was lost.
	if entries, _ := os.ReadDir(dir); len(entries) == 0 {
		a.Dir = ""
	}
	err = errors.Join(err, d.add(entry{Attempt: &a}))
	if err == nil && a.Dir == "" {
		_ = os.Remove(dir) // the run may have removed it
	}
	d.writeReport(ctx, a)
	return a, p.Ended, err
}

// observe runs a process for at most limit.
func observe(ctx context.Context, sys System, dir string, args []string, limit time.Duration) (p process) {
	limited, stop := context.WithTimeout(ctx, limit)
	defer stop()
	p.Ended, p.err = sys.Run(limited, dir, args)
	p.interrupted = ctx.Err() != nil
	if limited.Err() != nil && !p.interrupted {
		p.exceeded = limit
	}
	return p
}

// Discard removes the directory of an attempt whose end has been recorded without an error, and not yet published.
func (d *Dir) Discard(a Attempt) error {
	if a.Dir == "" {
		return nil
	}
	dir := filepath.Join(d.Path, a.Dir)
	if err := d.System.Remove(dir); err != nil {
		return err
	}
	outdir.Unlink(dir)
	a.Dir = ""
	return d.add(entry{Attempt: &a})
}
