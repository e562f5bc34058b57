package checkflags

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

// CheckExpectation returns an error if no run of a test with these checkers could meet an expectation.
func (f *Flags) CheckExpectation(
	e reports.Expectation, about history.Test, used []string, all checkers.Registry,
) error {
	if e == reports.ExpectValid && about.Bug != "" {
		return fmt.Errorf("a run with a planted bug is never %s; expect %s", e, reports.ExpectInvalid)
	}
	kind, list, named := strings.Cut(string(e), ":")
	if !named {
		return nil
	}
	if len(f.thresholds) > 0 {
		used = append(slices.Clip(used), "threshold")
	}

	names := strings.Split(list, ",")
	var obstacles []string
	for _, name := range names {
		checker, _, _ := strings.Cut(name, "/")
		accepted := slices.ContainsFunc(f.Accept.bugs(), func(b history.KnownBug) bool {
			return b.Causes(name) && !isConditional(b) && !slices.Contains(f.known.ids(), b.ID)
		})
		switch {
		case !slices.Contains(used, checker):
			obstacles = append(obstacles, describeAbsent(checker, about, used))
		case all[checker].Facts.Subject == checking.Thoroughness:
			obstacles = append(obstacles, checker+" never finds a violation")
		case checker == "wire" && about.Options["no-tap"] == "true":
			obstacles = append(obstacles, "--no-tap turns the checker wire off")
		case accepted && e.Violation():
			obstacles = append(obstacles, fmt.Sprintf("%s accepts %s, so it does not count", f.Accept.path, name))
		}
	}

	hasAlternative := kind == "finds" && len(obstacles) < len(names)
	if len(obstacles) == 0 || hasAlternative {
		return nil
	}
	return fmt.Errorf("%s cannot be met: %s", e, obstacles[0])
}

func describeAbsent(checker string, about history.Test, used []string) string {
	why := fmt.Sprintf("this run has no checker %s, only %s", checker, strings.Join(used, ", "))
	if slices.Contains(about.Randomized, "workload") {
		why += "; its workload depends on the seed, so name one"
	}
	return why
}
