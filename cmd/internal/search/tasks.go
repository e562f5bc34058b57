package search

import (
	"cmp"
	"context"
	"errors"

	"github.com/sunder-dev/sunder/reports"
)

// The goroutine that calls [Search.Run] owns the search's state, its ledger and its directory. Whatever takes long is a
// task in a goroutine of its own: a run, the shrinking of a finding, or the tries of the base for a finding. A task has
// one cluster at a time. It sends the owner each result as a function, which applies that result to the state.

// A task returns the function that applies its last result.
type task func() (apply func() error)

// maxErrorsInARow ends a search whose runs cannot be set up. A single error may be an accident.
const maxErrorsInARow = 3

// tasks is the owner's account of the tasks.
type tasks struct {
	results chan func()
	active  int
	// errorsInARow counts in the order in which runs end.
	errorsInARow int
	// stopped is set once no further run may begin. Runs that have begun still end, because they may have a violation.
	stopped bool
	// failure is the first error. No task begins after it.
	failure error
}

func (s *state) maxTasks() int { return max(1, s.Jobs) }

// runTasks starts tasks and applies their results, until the search is over and no process is left.
func (s *state) runTasks(ctx context.Context) error {
	s.results = make(chan func())
	for {
		next, err := s.nextTask(ctx)
		s.failure = cmp.Or(s.failure, err)
		switch {
		case next != nil:
			s.start(next)
		case s.active > 0:
			apply := <-s.results
			apply()
		default:
			return errors.Join(s.failure, s.concludeRuns()) // after a failure, no run waits for the base
		}
	}
}

// nextTask returns the task to begin now, or nil. It first concludes the runs that no longer wait for the base.
func (s *state) nextTask(ctx context.Context) (task, error) {
	if err := s.concludeRuns(); err != nil || s.failure != nil || s.active >= s.maxTasks() {
		return nil, err
	}
	if next, err := s.baseTask(ctx); next != nil || err != nil || ctx.Err() != nil {
		return next, err
	}

	// A run that waits for the base still counts as a cluster. The base's task counts as that same cluster, hence ">".
	if s.active+len(s.unconcluded) > s.maxTasks() {
		return nil, nil
	}
	mayRun := !s.stopped && s.hasTimeToRun()
	if next := s.shrinkTask(ctx, !mayRun); next != nil || !mayRun {
		return next, nil
	}
	return s.runTask(ctx)
}

func (s *state) start(t task) {
	s.active++
	go func() {
		apply := t()
		s.results <- func() {
			s.active--
			s.failure = cmp.Or(s.failure, apply())
		}
	}()
}

// inOwner lets a task apply a result before its last one. It returns once the owner has called apply.
func (s *state) inOwner(apply func()) {
	done := make(chan struct{})
	s.results <- func() {
		defer close(done)
		apply()
	}
	<-done
}

// concludeRuns concludes the runs that have ended. One with a violation waits until the base has been tried for all
// findings, because an answer may excuse it.
func (s *state) concludeRuns() (err error) {
	var waiting []endedRun
	for _, run := range s.unconcluded {
		if len(run.attempt.End.Violations) > 0 && s.awaitsBase() && s.failure == nil {
			waiting = append(waiting, run)
			continue
		}
		err = errors.Join(err, s.conclude(&run.Run, run.attempt))
		s.countError(run.Run)
		s.stopped = s.endsSearch(run.Run) || s.stopped
	}
	s.unconcluded = waiting
	return err
}

func (s *state) countError(run Run) {
	if run.End.Status == reports.Broken {
		s.errorsInARow++
	} else {
		s.errorsInARow = 0
	}
}

func (s *state) endsSearch(run Run) bool {
	failedFast := s.FailFast && run.End.Status == reports.Failed && s.dir.Result().Worst() == reports.Failed
	return s.errorsInARow >= maxErrorsInARow || failedFast || s.Enough != nil && s.Enough(run)
}
