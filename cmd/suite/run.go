package suite

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/reports"
)

// Runner runs the test cases of a suite, each in its own process. It is for Go programs: sunder suite itself uses
// [record.Runner].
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
	plan := record.Plan{
		Kind: record.Suite, Name: result.Name, Started: result.Started, Shard: result.Part, Shards: result.Parts,
		Cases: slices.Clone(result.Outcomes[:len(cells)]),
	}
	for i, c := range cells {
		plan.Cases[i].Expect = string(cmp.Or(c.Expect, reports.ExpectValid))
		plan.Cases[i].Why = ""
	}

	runner := record.Runner{
		Jobs: r.Jobs, Began: r.Began, Ended: r.Ended, Warn: r.Warn,
		Args:    func(i int) []string { return cells[i].Args() },
		AtLeast: func(i int) time.Duration { return r.AtLeast(cells[i]) },
		AtMost:  func(i int) time.Duration { return r.AtMost(cells[i]) },
	}
	if r.Budget > 0 {
		runner.Deadline = result.Started.Add(r.Budget)
	}
	if r.Prepare != nil {
		runner.Prepare = func(ctx context.Context, i int) error { return r.Prepare(ctx, cells[i]) }
	}

	d, err := record.Open(ctx, record.Machine{Program: r.Program}, r.Out)
	if err != nil {
		result.Outcomes = append(result.Outcomes, record.Problem(r.Out, err))
		return
	}
	defer d.Close()
	*result = d.Finish(ctx, runner.Run(ctx, d, plan), nil).Suite
}
