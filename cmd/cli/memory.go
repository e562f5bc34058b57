package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/sunder-dev/sunder/cmd/internal/checkflags"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/cmd/internal/memory"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/cmd/suite"
	"github.com/sunder-dev/sunder/harness"
)

// nightFlags connect a suite, a search or a merge to earlier nights.
type nightFlags struct {
	dir          string
	limit        uint32
	accept       checkflags.Accept
	repeatBudget time.Duration

	flags *pflag.FlagSet
	// memory is set by open, unless dir is empty.
	memory *memory.Memory
}

// declare declares the flags. repeats says that the command makes runs.
func (f *nightFlags) declare(flags *pflag.FlagSet, repeats bool) {
	f.flags = flags
	flags.StringVar(&f.dir, "memory", "",
		"`directory` that remembers findings from night to night; a shard only reads it, and the merge adds the night")
	flags.Uint32Var(&f.limit, "memory-limit", 500, "size of that directory in `MiB`; the evidence of open findings stays")
	flags.Var(&f.accept, "pass-despite",
		"YAML file of findings, as for --accept, that do not fail the job; their runs stay invalid")
	if repeats {
		flags.DurationVar(&f.repeatBudget, "repeat-budget", 0,
			"time for repeating the open findings of --memory (default a fifth of the whole time)")
	}
}

// check validates the flags of a job with the directory out.
func (f *nightFlags) check(out string) error {
	inside := func(a, b string) bool {
		a, aErr := filepath.Abs(a)
		b, bErr := filepath.Abs(b)
		path, err := filepath.Rel(b, a)
		return errors.Join(aErr, bErr, err) == nil && filepath.IsLocal(path)
	}
	switch {
	case f.dir == "" && slices.ContainsFunc([]string{"memory", "memory-limit", "repeat-budget"}, f.flags.Changed):
		return errors.New("name a directory with --memory")
	case f.limit == 0:
		return errors.New("--memory-limit must be above 0")
	case f.repeatBudget < 0:
		return fmt.Errorf("--repeat-budget must not be negative, got %s", f.repeatBudget)
	case f.dir != "" && (inside(f.dir, out) || inside(out, f.dir)):
		return fmt.Errorf("--memory %s and the output directory %s must not contain each other", f.dir, out)
	}
	return nil
}

// open opens the memory, if there is one. The caller calls close.
func (f *nightFlags) open(cmd *cobra.Command, a app, isShard bool) record.Nights {
	f.accept.WarnOfMistakes(cmd.ErrOrStderr(), a.Checkers)
	f.accept.WarnOfConditions(cmd.ErrOrStderr())
	nights := record.Nights{Accepted: f.accept.Reasons(), Limited: f.accept.Limited()}
	if f.dir != "" {
		options := memory.Options{Limit: int64(f.limit) << 20, ReadOnly: isShard}
		f.memory = memory.Open(cmd.Context(), a.system(), f.dir, options)
		nights.Memory = f.memory
	}
	return nights
}

func (f *nightFlags) close() {
	if f.memory != nil {
		_ = f.memory.Close() // it only holds a lock
	}
}

// repeater returns a repeater without a plan. share is its default budget, and left is all the time that remains.
func (f *nightFlags) repeater(say io.Writer, share, left time.Duration) record.Repeater {
	r := record.Repeater{Budget: min(share, left), Grace: min(record.RepeatShare*share, left)}
	if f.flags.Changed("repeat-budget") {
		r = record.Repeater{Budget: min(f.repeatBudget, left)}
	}
	r.Ended = func(signatures []string, result string) {
		fmt.Fprintln(say, console.OneLine(fmt.Sprintf("repeat of %s: %s", strings.Join(signatures, ", "), result)))
	}
	return r
}

// repeatOf returns the run that has tonight's arguments, but the seed, the load and the faults of a finding, and the
// race detector if its example had that. Stored settings are data: only [record.RepeatedFlags] are read, and they are
// validated like a command line.
func (a app) repeatOf(t record.Tracked, tonight []string) (run record.RepeatRun, err error) {
	stored := t.Example.Settings
	if stored["seed"] == "" {
		return run, errors.New("the settings of its run were not recorded")
	}
	run.Args = slices.Clone(tonight)
	set := func(flag string) {
		run.Args = slices.DeleteFunc(run.Args, func(arg string) bool { return strings.HasPrefix(arg, "--"+flag+"=") })
		run.Args = append(run.Args, "--"+flag+"="+stored[flag])
	}
	set("seed")
	if t.NeedsRaceDetector() {
		race, err := a.raceArgsOf(tonight)
		if err != nil {
			return run, err
		}
		run.Args = append(run.Args, race...)
	}

	// The seed usually gives the same settings again, and the server's random flags with them. Naming a setting may
	// change the others, so name only those that differ.
	for range len(record.RepeatedFlags) {
		p, err := a.planOf(run.Args)
		if err != nil {
			return run, err
		}
		test := p.Test
		_ = targetset.Close(test.Target) // idle connections
		if p.Mode != nil {
			return run, errors.New("stored faults are not injected into a cluster that sunder did not start")
		}

		differing := slices.DeleteFunc(slices.Clone(record.RepeatedFlags), func(flag string) bool {
			value, ok := stored[flag]
			return !ok || value == test.About.Options[flag]
		})
		if len(differing) == 0 {
			run.AtLeast = test.TimeLimit
			run.AtMost = longest(test)
			return run, nil
		}
		for _, flag := range differing {
			set(flag)
		}
	}
	return run, errors.New("tonight's flags do not allow the settings of its run")
}

// raceArgsOf is [app.raceArgs] for the arguments of a run.
func (a app) raceArgsOf(args []string) ([]string, error) {
	f := &runFlags{app: a}
	p, err := f.parse(args)
	if err != nil {
		return nil, err
	}
	_ = targetset.Close(p.Test.Target) // idle connections
	return a.raceArgs(f.spec.Target, p.Source != nil)
}

// longest returns the time after which a run is stopped.
func longest(t *harness.Test) time.Duration {
	const slack = 10 * time.Minute // for the checkers, and the harness's own timeouts
	return t.TimeLimit + t.LaunchTimeout + t.RecoverTimeout + spec.Overtime(t) + slack
}

// repeatFindings repeats the open findings of a suite, after its test cases. own are those of this shard, and all those
// of the file.
func (f *suiteFlags) repeatFindings(
	cmd *cobra.Command, d *record.Dir, deadline time.Time, own, all []suite.Cell,
) error {
	share := cmp.Or(f.budget/record.RepeatShare, d.Job().Took/(record.RepeatShare-1))
	left := time.Duration(math.MaxInt64)
	if !deadline.IsZero() {
		left = time.Until(deadline)
	}
	r := f.nights.repeater(cmd.ErrOrStderr(), share, left)
	r.Plan = func(_ context.Context, t record.Tracked) (run record.RepeatRun, err error) {
		class, err := f.classFor(t, all)
		if err != nil {
			return run, err
		}
		i := slices.IndexFunc(own, func(c suite.Cell) bool { return c.Class() == class })
		if i < 0 {
			return run, record.ErrOtherShard
		}
		run, err = f.repeatOf(t, own[i].Args())
		run.Case = i
		return run, err
	}
	return r.Run(cmd.Context(), d)
}

// classFor returns the class of the test cases that repeat a finding: the one that found it or, if the suite has
// changed since, the most similar one with the same target.
func (f *suiteFlags) classFor(t record.Tracked, all []suite.Cell) (best string, err error) {
	words := func(class string) []string {
		return strings.FieldsFunc(class, func(r rune) bool { return strings.ContainsRune("/ @.", r) })
	}
	wanted := words(t.Example.Class)
	targets := map[string]string{} // a target file has a name of its own
	least := math.MaxInt
	for _, c := range all {
		c = f.override(c)
		if _, known := targets[c.Target]; !known {
			test, _ := f.describe(c.Args())
			targets[c.Target] = record.TargetOf(test.About.Target)
		}
		if targets[c.Target] != t.Target {
			continue
		}
		if c.Class() == t.Example.Class {
			return c.Class(), nil
		}

		distance := 0
		for _, word := range words(c.Class()) {
			if slices.Contains(wanted, word) {
				distance--
			} else {
				distance++
			}
		}
		if distance < least && !c.Expect.Violation() {
			least = distance
			best = c.Class()
		}
	}
	if best == "" {
		return "", fmt.Errorf("the suite has no test case of %s", t.Target)
	}
	return best, nil
}

// repeater returns the repeater of a search, which runs before its other runs.
func (f *searchFlags) repeater(say io.Writer, args []string) *record.Repeater {
	r := f.nights.repeater(say, f.budget/record.RepeatShare, f.budget)
	r.Plan = func(_ context.Context, t record.Tracked) (record.RepeatRun, error) {
		if input := f.nights.memory.LedgerInput(t); input != "" {
			return f.repeatOf(t, append(slices.Clip(args), "--ledger="+input))
		}
		return f.repeatOf(t, args)
	}
	return &r
}

// patchVersion matches a version, of which a release series has only the first group.
var patchVersion = regexp.MustCompile(`(v\d+\.\d+)\.\d+`)

// series returns the name of a search in a memory. It survives a fix, but differs between deployments.
func (f *searchFlags) series() string {
	target := localName(f.ofRuns.Lookup("target").Value.String())
	name := record.SearchPrefix + patchVersion.ReplaceAllString(target, "$1")
	if f.ofRuns.Changed("server-config") {
		name += " with " + localName(spec.FlagValue(f.ofRuns.Lookup("server-config")))
	}
	return name
}

// localName returns a path without the working directory, which a CI system may change from night to night.
func localName(path string) string {
	here, _ := os.Getwd() // without it, the path stays absolute
	return strings.TrimPrefix(filepath.Clean(path), here+string(filepath.Separator))
}
