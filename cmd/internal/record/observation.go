package record

import (
	"context"
	"time"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/reports"
)

// An Observation is what is known about a run that belongs to no record, such as one of a score.
type Observation struct {
	// End is the one that the run would have as an attempt that is expected to be valid.
	End End
	// Process is zero if the caller did not see the run end.
	Process child.Ended
	// Results is nil if the run recorded nothing that can be read.
	Results *Results
	// Rechecked says that the run's own results are missing, so it may not have cleaned up either.
	Rechecked bool
	// Damage says why a file that is there could not be used.
	Damage error
}

// Observe makes a run in dir, for at most limit.
func Observe(ctx context.Context, sys System, dir string, args []string, limit time.Duration) Observation {
	seen := observe(ctx, sys, dir, args, limit)
	return newObservation(examine(ctx, sys, dir), &seen)
}

// Examine reads the results of the run in dir, or else checks its history. ended is nil if the caller did not see the
// run end.
func Examine(ctx context.Context, sys System, dir string, ended *child.Ended) Observation {
	var seen *process
	if ended != nil {
		seen = &process{Ended: *ended}
	}
	return newObservation(examine(ctx, sys, dir), seen)
}

func newObservation(e evidence, seen *process) Observation {
	o := Observation{
		End: classify(reports.ExpectValid, e, seen), Results: e.results, Rechecked: e.rechecked, Damage: e.damage,
	}
	if seen != nil {
		o.Process = seen.Ended
	}
	return o
}
