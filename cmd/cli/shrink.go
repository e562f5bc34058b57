package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/input"
	"github.com/sunder-dev/sunder/cmd/internal/ledger"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
	"github.com/sunder-dev/sunder/cmd/shrink"
	"github.com/sunder-dev/sunder/reports"
)

type shrinkFlags struct {
	app
	tries, need int
	out         string
}

func newShrinkCommand(a app) *cobra.Command {
	f := shrinkFlags{app: a}
	cmd := &cobra.Command{
		Use:   "shrink DIR",
		Short: "Reduce an invalid run to a smaller one that still fails",
		Long: `Repeat an invalid run with less time and fewer faults, nodes, clients and keys,
one change at a time. Keep a change if enough tries (--need) are still invalid.
Print the command of the smallest run and how often it failed: the seed does not
fix the interleaving, so it may not fail every time. Ctrl-C stops the search.`,
		Example: `  sunder shrink runs/latest
  sunder shrink runs/latest --tries 5 --need 2`,
		Args: cmdline.Arguments(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error { return f.run(cmd, args[0]) },
	}
	cmd.Flags().IntVar(&f.tries, "tries", 3, "tries for each smaller run")
	cmd.Flags().IntVar(&f.need, "need", 1, "number of tries that must be invalid")
	cmd.Flags().StringVarP(&f.out, "out", "o", "", "`directory` for results (default runs/shrink-<time>)")
	return cmd
}

func (f *shrinkFlags) run(cmd *cobra.Command, dir string) error {
	if f.need < 1 || f.need > f.tries {
		return cmdline.Usage(cmd, fmt.Errorf("--need must be from 1 to --tries (%d), got %d", f.tries, f.need))
	}
	h, _, err := input.Open(dir, input.Sunder, cmd.ErrOrStderr())
	if err != nil {
		return cmdline.Usage(cmd, err)
	}
	test, ok := h.Test()
	if !ok || len(test.Options) == 0 {
		return cmdline.Usage(cmd, fmt.Errorf(
			"%s was not made by 'sunder run', so shrink cannot repeat it: replay its faults with "+
				"'sunder run --schedule %s' and its --target, then shrink that run", dir, dir))
	}
	if strings.Contains(test.Nemesis, spec.ManualNemesis) {
		return cmdline.Usage(cmd, fmt.Errorf(
			"%s had manual faults, which shrink cannot repeat: replay them with 'sunder run "+
				"--schedule %s', and shrink that run", dir, dir))
	}
	results, err := f.Checkers.Run(cmd.Context(), h, checkers.ForHistory(h), checking.DefaultOptions())
	if err != nil {
		return err
	}
	if v := checking.Worst(results); v != checking.Invalid {
		return cmdline.Usage(cmd, fmt.Errorf("%s is %s; only an invalid run can be shrunk", dir, v))
	}
	s := shrink.Shrinker{Tries: f.tries, Need: f.need, Say: func(format string, args ...any) {
		fmt.Fprintf(cmd.ErrOrStderr(), format+"\n", args...)
	}}
	if s.Program, err = os.Executable(); err != nil {
		return err
	}
	s.Out = cmp.Or(f.out, filepath.Join(sunder.DefaultOut, "shrink-"+time.Now().UTC().Format("20060102T150405.000")))
	if err := os.MkdirAll(s.Out, 0o755); err != nil {
		return cmdline.Usage(cmd, err)
	}
	flags := f.changed(test.Options)
	if input := filepath.Join(dir, ledger.InputFile); exists(input) { // the run may have been moved
		flags["ledger"] = input
	}
	smallest, err := s.Shrink(cmd.Context(), flags, shrink.TimeToViolation(h, results))
	if err != nil && !errors.Is(err, context.Canceled) {
		return err
	}
	fmt.Fprintln(cmd.OutOrStdout(), shrink.Command(smallest.Flags))
	if smallest.Made == 0 {
		fmt.Fprintf(cmd.OutOrStdout(), "no smaller run failed %d of %d times, so the original run "+
			"is the result\n", f.need, f.tries)
	} else {
		fmt.Fprintf(cmd.OutOrStdout(), "failed in %s; their reports are in %s\n", smallest,
			filepath.Join(s.Out, reports.IndexFile))
	}
	return err
}

// changed returns the options of a run that differ from the defaults, and those that shrinking may reduce.
func (a app) changed(options map[string]string) map[string]string {
	flags := map[string]string{"profile": spec.ProfileFixed} // the options include the randomized settings
	defaults := runFlags{app: a}
	all := a.newRun(&defaults).Flags()
	applies := defaults.spec.Parts.Applies
	shrinkable := []string{"seed", "nodes", "clients", "keys", "time-limit", "nemesis"}
	all.VisitAll(func(f *pflag.Flag) {
		value, known := options[f.Name]
		switch {
		case f.Name == "nemesis" && options["schedule"] != "": // the schedule replaces the nemesis
		case !known, f.Name == "out", f.Name == "profile", f.Name == "quiet", f.Name == "format", f.Name == "expect",
			strings.HasPrefix(f.Name, "check-"):
		case value != spec.FlagValue(f), slices.Contains(shrinkable, f.Name) && applies(f.Name, options["workload"]):
			flags[f.Name] = value
		}
	})
	return flags
}
