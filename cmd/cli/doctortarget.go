package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	sunder "github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/cmd/internal/doctor"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
)

// trialTimeout is the default time for a cluster to start, and to recover from a fault.
const trialTimeout = 15 * time.Second

// trialFlags are the flags of 'doctor --target'.
type trialFlags struct {
	target, fleet string
	nodes         int
	flags         []string
}

func (t *trialFlags) add(flags *pflag.FlagSet) {
	flags.StringVar(&t.target, "target", "", "target `file` to try, instead of checking the machine")
	flags.StringVar(&t.fleet, "fleet", spec.FleetAuto, "with --target: where nodes run")
	flags.IntVar(&t.nodes, "nodes", 3, "with --target: number of nodes, if the file does not state it")
	flags.StringArrayVar(&t.flags, "target-flag", nil, "with --target: flags for the servers, as name=value `pairs`")
}

// check returns an error if the flags do not name a target file, but should.
func (t *trialFlags) check(c Catalogue, flags *pflag.FlagSet) error {
	if flags.Changed("target") && !c.targets().IsFile(t.target) {
		return fmt.Errorf("--target: %q is not a target file, whose name ends in .yaml; 'sunder init' writes one", t.target)
	}
	for _, name := range []string{"fleet", "nodes", "target-flag"} {
		if flags.Changed(name) && t.target == "" {
			return fmt.Errorf("--%s needs --target", name)
		}
	}
	return nil
}

// plan plans a run with a light load, on the fleet that a default run would choose.
func (t *trialFlags) plan(f *runFlags, given *pflag.FlagSet, timeout time.Duration) (*spec.Plan, error) {
	_, _, entry, err := f.targets().Find(t.target)
	if err != nil {
		return nil, fmt.Errorf("--target: %w", err)
	}
	own := entry.Defaults
	if given.Changed("nodes") || own.Nodes == 0 {
		own.Nodes = t.nodes
	}
	if given.Changed("timeout") {
		own.LaunchTimeout, own.RecoverTimeout = timeout, timeout
	}
	args := []string{
		"--target", t.target, "--fleet", t.fleet, "--nodes", strconv.Itoa(own.Nodes), "--profile", spec.ProfileFixed,
		"--nemesis", sunder.DefaultNemesis, "--rate", "10", "--op-timeout", "2s", "--time-limit", "1h",
		"--launch-timeout", cmp.Or(own.LaunchTimeout, timeout).String(),
		"--recover-timeout", cmp.Or(own.RecoverTimeout, timeout).String(),
	}
	for _, pair := range t.flags {
		args = append(args, "--target-flag", pair)
	}
	return f.parse(args)
}

// run starts the target, and tries its operations and faults.
func (t *trialFlags) run(cmd *cobra.Command, a app, timeout time.Duration, format cmdline.Format) error {
	ctx, f := cmd.Context(), &runFlags{app: a}
	p, err := t.plan(f, cmd.Flags(), timeout)
	if err != nil {
		return cmdline.Usage(cmd, err)
	}
	defer func() { _ = targetset.Close(p.Test.Target) }() // idle connections
	if err := p.Settle(ctx, f.spec.Parts.FleetOptions, spec.SettleTimeout); err != nil {
		return err
	}
	test, fleet := *p.Test, f.spec.Parts.FleetOptions[p.Test.About.Fleet]
	p.Config.Say = cmd.ErrOrStderr()
	if enclosed, ok := fleet.(provider.Sandboxed); ok && !enclosed.Inside() {
		args := append(slices.Clone(a.args), "--fleet", test.About.Fleet)
		code, err := enclosed.Enter(ctx, p.Config, args, cmd.OutOrStdout(), cmd.ErrOrStderr())
		if err != nil {
			return fmt.Errorf("fleet %s: %w", test.About.Fleet, err)
		}
		return cmdline.ExitCode(code)
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "Trying %s on %s (fleet %s).\n",
		test.About.Target, prose.Count(test.Nodes, "node"), test.About.Fleet)
	if test.Dir, err = os.MkdirTemp("", "sunder-doctor-"); err != nil {
		return err
	}
	p.Config.Dir = test.Dir
	if test.Fleet, _, err = fleet.Open(ctx, p.Config); err != nil {
		return errors.Join(err, os.RemoveAll(test.Dir))
	}
	test.Lanes, test.Interactive = sunder.NoFaults(), harness.NewInteractive()
	complete, err := sunder.WithDefaults(test)
	if err != nil {
		return errors.Join(err, test.Fleet.Close(), os.RemoveAll(test.Dir))
	}
	var steps []doctor.Step
	err = (&doctor.Trial{Test: &complete, Families: a.Nemeses, Report: func(s doctor.Step) {
		steps = append(steps, s)
		if format != cmdline.JSON {
			printStep(cmd.OutOrStdout(), s)
		}
	}}).Run(ctx)
	if format == cmdline.JSON {
		err = errors.Join(err, console.WriteJSON(cmd.OutOrStdout(), append([]doctor.Step{}, steps...)))
	}
	logs := filepath.Join(test.Dir, history.LogDir)
	switch {
	case err != nil:
		return fmt.Errorf("%w\nThe node logs are in %s. If the system is only slow, raise --timeout. "+
			"If the file cannot describe its answers, write a driver", err, logs)
	case slices.ContainsFunc(steps, func(s doctor.Step) bool { return s.Problem != "" && !s.Bug }):
		fmt.Fprintf(cmd.ErrOrStderr(), "The target file does not work yet. The node logs are in %s.\n", logs)
		return cmdline.ExitCode(child.Usage)
	case slices.ContainsFunc(steps, func(s doctor.Step) bool { return s.Bug }):
		fmt.Fprintf(cmd.ErrOrStderr(), "The target file works, but the system seems to have a bug. "+
			"The node logs are in %s.\n", logs)
		return cmdline.ExitCode(child.Invalid)
	}
	next := "sunder run --target " + foreign.Quote(t.target)
	if cmd.Flags().Changed("nodes") {
		next += " --nodes " + strconv.Itoa(t.nodes)
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "The target file works. Next: %s\n", next)
	return os.RemoveAll(test.Dir)
}

func printStep(w io.Writer, s doctor.Step) {
	mark := "ok"
	switch {
	case s.Problem != "":
		mark = "no"
	case s.Skipped:
		mark = "?"
	}
	fmt.Fprintf(w, "%-4s %s: %s\n", mark, s.What, console.EscapeLine(s.Understood))
	for _, line := range [][2]string{{"> ", s.Request}, {"< ", s.Response}, {"", s.Problem}} {
		if line[1] != "" {
			fmt.Fprintf(w, "       %s%s\n", line[0], console.EscapeLine(line[1]))
		}
	}
	for _, line := range s.Log {
		fmt.Fprintf(w, "       | %s\n", console.EscapeLine(line))
	}
}
