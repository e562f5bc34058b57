package search

import (
	"cmp"
	"context"
	"errors"

	"github.com/sunder-dev/sunder/reports"
)

// The goroutine that calls [Search.Run] owns the search's state, its ledger and its directory. Whatever takes long is a
// job in a goroutine of its own: a run, the shrinking of a finding, or the tries of the base for a finding. A job has
// one cluster at a time, and sends the owner each result as a function that enters it.

// A job returns the function that enters its last result.
type job func() (enter func() error)

// maxErrorsInARow ends a search whose runs cannot be set up. A single error may be an accident.
const maxErrorsInARow = 3

// jobs is the owner's account of the jobs.
type jobs struct {
	results chan func()
	active  int
	// errorsInARow counts in the order in which runs end.
	errorsInARow int
	// stopped is set once no further run may begin. Runs that have begun still end, because they may have a violation.
	stopped bool
	// failure is the first error. No job begins after it.
	failure error
}

func (s *state) maxJobs() int { return max(1, s.Jobs) }

// runJobs starts jobs and enters their results, until the search is over and no process is left.
func (s *state) runJobs(ctx context.Context) error {
	s.results = make(chan func())
	for {
		next, err := s.nextJob(ctx)
		s.failure = cmp.Or(s.failure, err)
		switch {
		case next != nil:
			s.start(next)
		case s.active > 0:
			enter := <-s.results
			enter()
		default:
			return s.failure
		}
	}
}

// nextJob returns the job to begin now, or nil. It first learns from the runs that no longer wait for the base.
func (s *state) nextJob(ctx context.Context) (job, error) {
	if err := s.learnFromRuns(); err != nil || s.failure != nil || s.active >= s.maxJobs() {
		return nil, err
	}
	if next, err := s.baseJob(ctx); next != nil || err != nil || ctx.Err() != nil {
		return next, err
	}

	if s.active+len(s.unconcluded) > s.maxJobs() { // a waiting run keeps its place, and one of them lends it to the base
		return nil, nil
	}
	mayRun := !s.stopped && s.hasTimeToRun()
	if next := s.shrinkJob(ctx, !mayRun); next != nil || !mayRun {
		return next, nil
	}
	return s.runJob(ctx)
}

func (s *state) start(j job) {
	s.active++
	go func() {
		enter := j()
		s.results <- func() {
			s.active--
			s.failure = cmp.Or(s.failure, enter())
		}
	}()
}

// inOwner lets a job enter a result before its last one. It returns once the owner has called enter.
func (s *state) inOwner(enter func()) {
	done := make(chan struct{})
	s.results <- func() {
		defer close(done)
		enter()
	}
	<-done
}

// learnFromRuns concludes the runs that have ended. One with a violation waits until the base has been tried for all
// findings, because an answer may excuse it.
func (s *state) learnFromRuns() (err error) {
	var waiting []endedRun
	for _, run := range s.unconcluded {
		if len(run.attempt.End.Violations) > 0 && s.awaitsBase() && s.failure == nil {
			waiting = append(waiting, run)
			continue
		}
		err = errors.Join(err, s.conclude(&run.Run, run.attempt))
		s.stopped = s.isLast(run.Run) || s.stopped
	}
	s.unconcluded = waiting
	return err
}

// isLast counts a run's error, and reports whether the run ends the search.
func (s *state) isLast(run Run) bool {
	if run.End.Status == reports.Broken {
		s.errorsInARow++
	} else {
		s.errorsInARow = 0
	}
	failedFast := s.FailFast && run.End.Status == reports.Failed && s.dir.Result().Worst() == reports.Failed
	return s.errorsInARow >= maxErrorsInARow || failedFast || s.Enough != nil && s.Enough(run)
}
