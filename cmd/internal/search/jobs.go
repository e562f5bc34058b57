package search

import (
	"cmp"
	"context"
	"sync"

	"github.com/sunder-dev/sunder/reports"
)

// maxErrorsInARow ends a search whose runs cannot be set up. A single error may be an accident.
const maxErrorsInARow = 3

// workers is the state of the goroutines that make the runs of a search, one for each of its Jobs. Each has at most
// one cluster at a time: a run, a try of the shrinker, or a try of the base.
//
// Only the worker that holds turn may use the search, its ledger or its directory. It gives that up only to wait for a
// process in [record.Dir.Run], or for another worker.
type workers struct {
	turn sync.Mutex
	// comparing says that a worker tries the base, which must happen once for each finding. compared signals its end.
	comparing bool
	compared  sync.Cond

	// errorsInARow counts in the order in which runs end.
	errorsInARow int
	// stopped says that no further run may begin. Those that have begun still end, because they may have a violation.
	stopped bool
	// failure is the first error of a worker.
	failure error
}

func (s *state) jobs() int { return max(1, s.Jobs) }

// runWorkers makes and shrinks runs until the search is over, and no process is left. The caller holds turn.
func (s *state) runWorkers(ctx context.Context) error {
	var all sync.WaitGroup
	for range s.jobs() {
		all.Go(func() {
			s.turn.Lock()
			defer s.turn.Unlock()
			err := s.work(ctx)
			s.failure = cmp.Or(s.failure, err)
		})
	}

	s.turn.Unlock()
	all.Wait()
	s.turn.Lock()
	return s.failure
}

func (s *state) work(ctx context.Context) error {
	for !s.stopped && s.failure == nil && ctx.Err() == nil && s.hasTimeToRun() {
		run, err := s.step(ctx)
		if err != nil {
			return err
		}
		if s.isLast(run) {
			s.stopped = true
		}
		if err := s.shrinkPending(ctx, false); err != nil {
			return err
		}
	}
	return s.shrinkPending(ctx, true)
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
