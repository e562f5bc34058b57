package record

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/reports"
)

// A Runner runs the test cases of a suite. Its functions take the index of a test case in the plan.
type Runner struct {
	// Jobs is the number of concurrent runs. No run starts that would end after Deadline, unless that is zero.
	Jobs     int
	Deadline time.Time
	// Args returns the arguments of 'sunder run'.
	Args func(i int) []string
	// Seeks, if set, returns the signatures that a valid run must rule out, and what it needs for that.
	Seeks func(i int) ([]string, *reports.Conditions)
	// AtLeast and AtMost return the expected and the worst-case duration of a run.
	AtLeast, AtMost func(i int) time.Duration
	// Ready returns an error if no run could be made. It may be nil.
	Ready func(context.Context) error
	// Prepare builds what a run needs, before its time limit begins. It may be nil.
	Prepare func(ctx context.Context, i int) error

	// These are never called concurrently, and may be nil. Warn receives errors in writing intermediate outputs.
	Began func(i int, o reports.Outcome)
	Ended func(done int, o reports.Outcome)
	Warn  func(error)
}

// progress is the state of [Runner.Run].
type progress struct {
	Runner
	dir *Dir

	mu      sync.Mutex
	done    int
	failure error
}

// Run starts a suite, or resumes it if the directory has one with this plan. It runs the test cases that have no result
// yet, and publishes the result after each. It stops with an error if the record cannot be written.
func (r Runner) Run(ctx context.Context, d *Dir, plan Plan) error {
	if err := d.startOrResume(ctx, plan); err != nil {
		return err
	}

	cases, missing := d.job().cases(), d.unsettled()
	p := &progress{Runner: r, dir: d, done: len(cases) - len(missing)}
	p.publish() // a kill from here on leaves a result that is not green

	if r.Ready != nil && slices.ContainsFunc(missing, r.hasTime) {
		if err := PrepareBy(ctx, r.Deadline, r.Ready); err != nil {
			return err
		}
	}
	return p.runAll(ctx, cases, missing)
}

// hasTime reports whether a test case would end by the deadline.
func (r Runner) hasTime(i int) bool {
	return r.Deadline.IsZero() || r.AtLeast(i) <= time.Until(r.Deadline)
}

func (d *Dir) startOrResume(ctx context.Context, plan Plan) error {
	if len(d.record.Jobs) > 0 && d.CheckResume(plan) == nil {
		return d.resume(ctx)
	}
	return d.Start(ctx, plan)
}

// unsettled returns the indices of the test cases that have no result yet.
func (d *Dir) unsettled() (missing []int) {
	for i, settled := range d.record.Background.applyTo(d.Job()).settled() {
		if !settled {
			missing = append(missing, i)
		}
	}
	return missing
}

// runAll runs some of the test cases in order, with up to Jobs at a time.
func (p *progress) runAll(ctx context.Context, cases []reports.Outcome, missing []int) error {
	slots := make(chan struct{}, p.Jobs)
	var running sync.WaitGroup
	for _, i := range missing {
		slots <- struct{}{}
		o := cases[i]
		if state := p.begin(ctx, i, o); state != Running {
			o.Why = whyNotRun[state]
			p.end(o, nil)
			<-slots
			continue
		}

		running.Go(func() {
			defer func() { <-slots }()
			p.runOne(ctx, i, o)
		})
	}
	running.Wait()
	return p.failure
}

// runOne makes an attempt at a test case, and publishes the result before it announces it.
func (p *progress) runOne(ctx context.Context, i int, o reports.Outcome) {
	a, err := p.attempt(ctx, i)
	if a.End != nil {
		a.End = new(p.dir.record.Background.apply(a, *a.End))
		o = a.outcome(o)
	}
	p.publish()
	p.end(o, err)
}

// begin returns [Running] if a test case may start, and otherwise the reason why not.
func (p *progress) begin(ctx context.Context, i int, o reports.Outcome) State {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.Began != nil {
		p.Began(i, o)
	}
	switch {
	case ctx.Err() != nil:
		return Interrupted
	case p.failure != nil:
		return Aborted
	case !p.hasTime(i):
		return Finished
	}
	return Running
}

func (p *progress) attempt(ctx context.Context, i int) (Attempt, error) {
	a := Attempt{Role: OfCase, Case: i}
	if p.Seeks != nil {
		a.Sought, a.ExampleHad = p.Seeks(i)
	}
	if p.Prepare != nil {
		prepare := func(ctx context.Context) error { return p.Prepare(ctx, i) }
		switch err := PrepareBy(ctx, p.Deadline, prepare); {
		case ctx.Err() != nil:
			return a, nil //nolint:nilerr // the test case stays not run
		case err != nil:
			a.End = &End{Status: reports.Broken, Why: err.Error(), Unfinished: true}
			return p.dir.addAttempt(a)
		}
	}
	a, err := p.dir.Begin(a, "", p.Args(i))
	if err != nil {
		return a, err
	}
	a, _, err = p.dir.Run(ctx, a, p.Args(i), p.AtMost(i))
	return a, err
}

// PrepareBy calls a function that prepares runs, such as a build, and cancels it at the end of a job's time budget. A
// zero deadline means no limit.
func PrepareBy(ctx context.Context, deadline time.Time, prepare func(context.Context) error) error {
	if deadline.IsZero() {
		return prepare(ctx)
	}
	limited, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	err := prepare(limited)
	if err != nil && limited.Err() != nil && ctx.Err() == nil {
		return fmt.Errorf("the time budget ended before the server was ready: %w", err)
	}
	return err
}

func (p *progress) publish() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := p.dir.Publish(); err != nil && p.Warn != nil {
		p.Warn(err)
	}
}

func (p *progress) end(o reports.Outcome, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.failure = errors.Join(p.failure, err)
	p.done++
	if p.Ended != nil {
		p.Ended(p.done, o)
	}
}
