package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/sunder-dev/sunder/cmd/internal/bugreport"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/index"
)

type shrinkFlags struct {
	app
	tries, need  int
	budget       time.Duration
	out, finding string
	allowed      []string
}

func newShrinkCommand(a app) *cobra.Command {
	f := shrinkFlags{app: a}
	cmd := &cobra.Command{
		Use:   "shrink DIR",
		Short: "Make a small reproducer of the finding of an invalid run",
		Long: `Look for a few fault steps that show a run's finding again within seconds. Then
remove the steps, workloads, nodes and settings that they do not need, and
measure the result on fresh tries.

The output directory gets reproducer.yaml, for 'sunder repeat' and for suites,
and issue.md, a report for the server's maintainers. After Ctrl-C, they describe
the best reproducer so far. A directory that already has them is refused.`,
		Example: `  sunder shrink runs/latest
  sunder shrink runs/latest --time-budget 20m --finding linear/stale-read`,
		Args: cmdline.Arguments(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error { return f.run(cmd, args[0]) },
	}
	flags := cmd.Flags()
	flags.DurationVar(&f.budget, "time-budget", reproducer.DefaultBudget, "time for all tries, not counting a build")
	flags.StringVar(&f.finding, "finding", "", findingUsage)
	flags.IntVar(&f.tries, "tries", reproducer.DefaultTries, "most tries of each candidate")
	flags.IntVar(&f.need, "need", reproducer.DefaultNeed, "number of those that must show the finding")
	flags.StringArrayVar(&f.allowed, "allow", nil, allowUsage)
	flags.StringVarP(&f.out, "out", "o", "", "`directory` for results (default runs/shrink-<time>)")
	return cmd
}

const findingUsage = "`signature` of the finding, if the run has several (default the earliest)"

func (f *shrinkFlags) run(cmd *cobra.Command, dir string) error {
	ctx, say := cmd.Context(), cmd.ErrOrStderr()
	if !cmd.Flags().Changed("need") {
		f.need = min(f.need, max(1, f.tries))
	}
	if f.need < 1 || f.need > f.tries {
		return cmdline.Usage(cmd, fmt.Errorf("--need must be from 1 to --tries (%d), got %d", f.tries, f.need))
	}
	if f.budget <= 0 {
		return cmdline.Usage(cmd, fmt.Errorf("--time-budget must be above 0, got %s", f.budget))
	}
	run, seeded, err := f.openRun(cmd, dir, f.finding)
	if err != nil {
		return err
	}
	if seeded.Flags["attach"] != "" {
		return cmdline.Usage(cmd, reproducer.ErrAttached)
	}
	if err := checkAllowed(dir, seeded.Settings(), f.allowed); err != nil {
		return cmdline.Usage(cmd, err)
	}
	if f.out, err = makeOut(f.out, "shrink", reproducer.File, bugreport.File); err != nil {
		return cmdline.Usage(cmd, err)
	}

	s := f.shrinker()
	s.Budget = f.budget
	s.Tries = f.tries
	s.Need = f.need
	s.Improved = func(r reproducer.Result) error { return r.Write(f.out) }
	if s.Tester, err = f.tester(ctx, seeded, f.out, say); err != nil {
		return err
	}
	fmt.Fprintf(say, "Shrinking %s for up to %s.\n", seeded.Finding, f.budget)
	result, err := s.Shrink(ctx, seeded, run)
	if result.Hit.Dir != "" {
		err = errors.Join(err, result.Write(f.out))
	}
	if err != nil && !errors.Is(err, context.Canceled) {
		return err
	}

	f.print(cmd.OutOrStdout(), result)
	printOthers(cmd.OutOrStdout(), s.Others)
	return errors.Join(err, index.Write(f.out))
}

// print prints a result. Its first line is the command of one run, which scripts may read.
func (f *shrinkFlags) print(w io.Writer, r reproducer.Result) {
	path := filepath.Join(f.out, reproducer.File)
	fmt.Fprintln(w, console.EscapeLine(child.CommandLine(r.RunFlags(path).Args())))
	out := console.New(w)
	if r.Hit.Dir == "" {
		out.Linef("Nothing reproduced %s in %d tries, so there is no reproducer. The command above repeats the run "+
			"from its seed; a larger --time-budget tries more and longer schedules.", r.Finding, r.Made)
		return
	}

	if r.Rate.Tries == 0 {
		out.Linef("The reproducer has shown %s, but there was no time to measure how often.", r.Hit.Hit)
	} else {
		out.Linef("The reproducer showed the bug in %d of %d fresh tries. Its last hit was %s.",
			r.Rate.Hits, r.Rate.Tries, r.Hit.Hit)
	}
	for _, part := range r.Necessary {
		out.Item("Necessary: ", part+".")
	}
	if len(r.Doubtful) > 0 {
		out.Item("Perhaps not necessary: ", strings.Join(r.Doubtful, ", ")+".")
	}
	if len(r.Untried) > 0 {
		out.Item("Not tried without: ", strings.Join(r.Untried, ", ")+".")
	}
	fmt.Fprintln(w, "report of a try:", filepath.Join(r.Hit.Dir, reports.HTMLFile))
	fmt.Fprintln(w, "for maintainers:", filepath.Join(f.out, bugreport.File))
	fmt.Fprintln(w, "to test a fix:   sunder repeat", foreign.Quote(path)+f.fixedServer(r.Reproducer))
}

// fixedServer returns the flags with which 'sunder repeat' tests a fix. Without flags, it starts the reproducer's own
// server, and a user cannot fix that if it has a planted bug or is a release.
func (f *shrinkFlags) fixedServer(r reproducer.Reproducer) string {
	switch {
	case len(r.Starts()) > 0:
		return ""
	case r.Flags["bug"] != "":
		return " --target " + foreign.Quote(cmp.Or(r.Target, r.System()))
	case f.Targets[r.System()].WorkTree != nil:
		return " --source YOUR_CHECKOUT"
	}
	return ""
}
