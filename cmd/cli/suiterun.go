package cli

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/cmd/suite"
	"github.com/sunder-dev/sunder/reports"
)

// runAll runs the test cases of a suite. It prints each outcome, and saves it in the suite's file, as soon as it is
// known.
func (f *suiteFlags) runAll(cmd *cobra.Command, cells []suite.Cell, result *reports.Suite) error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	say := cmd.ErrOrStderr()
	terminal := console.IsTerminal(say)
	suite.Runner{
		Program: program, Out: f.out, Jobs: f.jobs, Budget: f.budget, AtLeast: f.atLeast, AtMost: f.atMost,
		Prepare: func(ctx context.Context, c suite.Cell) error { return f.prepare(ctx, c.Args(), say) },
		Warn:    func(err error) { fmt.Fprintf(say, "warning: %v\n", err) },
		Began: func(i int, o reports.Outcome) {
			if terminal {
				fmt.Fprintf(say, "%s[%d/%d] … %s", console.ClearLine, i+1, len(cells), o.Name)
			}
		},
		Ended: func(done int, o reports.Outcome) {
			if terminal {
				fmt.Fprint(say, console.ClearLine)
			}
			fmt.Fprintf(say, "[%*d/%d] %-7s %5.1f s  %s%s\n", len(fmt.Sprint(len(cells))), done, len(cells), o.Status,
				o.Took.Seconds(), o.Name, asExpected(o))
		},
	}.Run(cmd.Context(), cells, result)
	return nil
}

func asExpected(o reports.Outcome) string {
	if o.Status == reports.Passed && reports.Expectation(o.Expect).Violation() {
		return " (invalid, as expected)"
	}
	return ""
}

// duration returns the value of a test case's duration flag, or the flag's default.
func (a app) duration(c suite.Cell, flag string) time.Duration {
	flags := newRunCommand(a).Flags()
	if v, ok := c.Flags[flag]; ok {
		_ = flags.Set(flag, v) // validated when the suite was read
	}
	d, _ := flags.GetDuration(flag) // the flag exists
	return d
}

// atLeast and atMost return the expected and the worst-case duration of a test case.
func (a app) atLeast(c suite.Cell) time.Duration { return a.duration(c, "time-limit") + 5*time.Second }

func (a app) atMost(c suite.Cell) time.Duration {
	const slack, most = 5 * time.Minute, 100 * 24 * time.Hour
	sum := slack
	for _, flag := range []string{"time-limit", "launch-timeout", "recover-timeout", "check-timeout"} {
		sum += min(max(a.duration(c, flag), 0), most)
	}
	if p, err := a.planOf(c.Args()); err == nil { // otherwise the run fails at once
		sum += min(max(p.Test.TimeLimit-a.duration(c, "time-limit"), spec.Overtime(p.Test), 0), most)
		_ = targetset.Close(p.Test.Target) // idle connections
	}
	return sum
}
