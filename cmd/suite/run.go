package suite

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/child"
	"github.com/sunder-dev/sunder/reports"
)

// Runner runs the test cases of a suite, each in its own process.
type Runner struct {
	// Program is the path of the sunder binary, and Out the directory for the runs.
	Program, Out string
	// Jobs is the number of concurrent runs. Budget limits the total time: no run starts that would end later. 0 means
	// no limit.
	Jobs   int
	Budget time.Duration
	// AtLeast and AtMost return the expected and the worst-case duration of a run.
	AtLeast, AtMost func(Cell) time.Duration
	// Prepare builds what a run needs, before its time limit begins. It may be nil.
	Prepare func(context.Context, Cell) error
	// Began and Ended are called for each run, never concurrently. They may be nil.
	Began func(i int, o reports.Outcome)
	Ended func(done int, o reports.Outcome)
	// Warn receives errors from saving intermediate results. It may be nil.
	Warn func(error)
}

// Run runs all test cases, and saves each outcome in the suite's file as soon as it is known.
func (r Runner) Run(ctx context.Context, cells []Cell, result *reports.Suite) {
	slots := make(chan struct{}, r.Jobs)
	var wait sync.WaitGroup
	var mu sync.Mutex // guards result
	done := 0
	end := func(i int, o reports.Outcome) {
		mu.Lock()
		defer mu.Unlock()
		result.Outcomes[i], result.Took = o, time.Since(result.Started)
		if err := result.Save(r.Out); err != nil && r.Warn != nil {
			r.Warn(err) // only the final save must succeed
		}
		done++
		if r.Ended != nil {
			r.Ended(done, o)
		}
	}
	for i, c := range cells {
		slots <- struct{}{}
		mu.Lock()
		o := result.Outcomes[i]
		if r.Began != nil {
			r.Began(i, o)
		}
		mu.Unlock()
		switch {
		case ctx.Err() != nil:
			o.Why = "the suite was interrupted"
		case r.Budget > 0 && time.Since(result.Started)+r.AtLeast(c) > r.Budget:
			o.Why = "the suite's time budget is spent"
		default:
			wait.Go(func() {
				defer func() { <-slots }()
				end(i, r.runCell(ctx, c, o))
			})
			continue
		}
		<-slots
		end(i, o)
	}
	wait.Wait()
}

// runCell runs one test case in a child process, so that a crash does not end the suite. The results decide the
// outcome, provided that the exit code agrees with them.
func (r Runner) runCell(ctx context.Context, c Cell, o reports.Outcome) reports.Outcome {
	if r.Prepare != nil {
		switch err := r.Prepare(ctx, c); {
		case ctx.Err() != nil:
			o.Status, o.Why = reports.NotRun, "the suite was interrupted"
			return o
		case err != nil:
			o.Status, o.Why = reports.Broken, err.Error()
			return o
		}
	}
	limited, stop := context.WithTimeout(ctx, r.AtMost(c))
	defer stop()
	started := time.Now()
	end, err := child.Run(limited, r.Program, r.Out, c.Args())
	o.Took, o.Dir, o.Why = time.Since(started), end.Dir, ""
	if end.Summary != nil {
		o.Why, o.Command = end.Summary.Why, end.Summary.Command
	}
	switch verdict, ok := end.Says(); {
	case verdict == checking.Invalid && c.Expect.Unmet(*end.Summary) != "": // a failure however the run ended
		o.Status, o.Why = reports.Failed, strings.TrimSpace(c.Expect.Unmet(*end.Summary)+" "+end.Summary.Story.Chain())
	case err != nil:
		o.Status, o.Why = reports.Broken, err.Error()
	case ok && verdict == checking.Invalid && end.Trouble != "": // the expected violation, but the run did not finish
		o.Status, o.Why = reports.Broken, "the run ended early: "+end.Trouble
	case ok && end.Summary.Missed && c.Expect.Violation():
		o.Status = reports.Failed
	case ok && verdict == checking.Unknown:
		o.Status = reports.Unknown
	case ok && c.Expect.Unmet(*end.Summary) == "":
		o.Status = reports.Passed
	case ok && verdict == checking.Valid:
		o.Status, o.Why = reports.Failed, "a violation was expected, and none was found"
	case end.Code == child.Interrupted && ctx.Err() != nil:
		o.Status, o.Why = reports.NotRun, "the suite was interrupted"
	case limited.Err() != nil && end.Code != child.Error: // the error of a failed clean-up says what is left to do
		o.Status, o.Why = reports.Broken, fmt.Sprintf("it did not finish in %s, and was stopped", r.AtMost(c))
	case end.Summary == nil:
		o.Status, o.Why = reports.Broken, fmt.Sprintf("exit code %d and no verdict: %s", end.Code, end.Stderr)
	default:
		o.Status, o.Why = reports.Broken, fmt.Sprintf("%s (exit code %d, and its results say %s: %s)",
			o.Why, end.Code, end.Summary.Verdict, end.Stderr)
	}
	return o
}
