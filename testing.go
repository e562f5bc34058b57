package sunder

import (
	"context"
	"fmt"
	"strings"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/reports"
)

// TB is the part of [testing.TB] that [Require] uses.
type TB interface {
	Helper()
	Name() string
	Context() context.Context
	Logf(format string, args ...any)
	Fatalf(format string, args ...any)
}

// Require runs a test, and fails t with the reason and the report's path unless the verdict is valid. Like a suite, it
// passes an invalid run whose violations are all known or accepted bugs, and logs them.
//
// If the test sets no Dir, the run is kept under "runs" in the package's directory. That directory changes with each
// run, so "go test" does not cache the result.
func Require(t TB, test harness.Test) Outcome {
	t.Helper()
	chooseSeed(&test)
	set(&test.About.Command, fmt.Sprintf("go test -run '^%s$' . # with Seed: %d", t.Name(), test.Seed))
	o, err := Run(t.Context(), test)
	t.Logf("seed %d", test.Seed)
	if o.Summary.Counted().Verdict != checking.Valid && o.Results != nil {
		t.Fatalf("%s: %s%s\n%s", o.Verdict, o.Summary.Why, o.Summary.Story.Lines(), o.Report)
	}
	if err != nil {
		t.Fatalf("the test did not finish: %v\n%s", err, o.Report)
		return o
	}
	gaps := reports.Run{History: o.History, Results: o.Results}.Gaps()
	t.Logf("not tested: %s", strings.Join(gaps, "; "))
	t.Logf("%s: %s\n%s", o.Verdict, o.Summary.Why, o.Report)
	return o
}
