package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	sunder "github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/child"
	"github.com/sunder-dev/sunder/cmd/internal/checkflags"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/index"
)

func newRunCommand(a app) *cobra.Command { return a.newRun(&runFlags{app: a}) }

func (a app) newRun(f *runFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "run",
		Short: "Run one test and check its history",
		Long: `Start a cluster, inject faults while clients call it, heal it, check the history
and write a report. The last line printed is the path of the report.

Settings that you do not give are randomized from the seed. The seed does not
fix how calls and faults interleave, so a repeated run can miss the bug.`,
		Example: `  sunder run --target etcd --time-limit 2m
  sunder run --bug stale-read --fail-fast
  sunder run --nemesis partition:halves@leader,kill
  sunder run --schedule runs/latest     # replay the faults of the last run
  sunder run --target ./mydb.yaml       # test a system of your own`,
		Args: a.noRunArguments,
		RunE: func(cmd *cobra.Command, _ []string) error { return f.run(cmd) },
	}
	f.declare(cmd.Flags())
	cmd.SetUsageFunc(f.usage)
	return cmd
}

func (f *runFlags) run(cmd *cobra.Command) error {
	if !cmd.Flags().Changed("seed") {
		f.spec.Seed = uint64(rand.Uint32()) // the only unseeded choice; it is printed and recorded
	}
	repeat := f.spec.CommandLine("sunder " + cmd.Name()) // before the profile adds its settings
	p, err := f.plan()
	if err != nil {
		return cmdline.Usage(cmd, err)
	}
	defer func() { _ = targetset.Close(p.Test.Target) }() // idle connections
	if f.dryRun {
		return describePlan(cmd.OutOrStdout(), p)
	}
	pin, err := p.Source.Pin(cmd.Context(), cmd.ErrOrStderr())
	if err != nil {
		return err
	}
	if err := p.Settle(cmd.Context(), f.spec.Parts.FleetOptions, spec.SettleTimeout); err != nil {
		return err
	}
	test, fleet := p.Test, f.spec.Parts.FleetOptions[p.Test.About.Fleet]
	config := p.Config
	config.Say = cmd.ErrOrStderr()
	enclosed, isEnclosed := fleet.(provider.Sandboxed)
	inner := isEnclosed && enclosed.Inside() // the outer process has already printed this
	ofJob := f.runDir != ""                  // a job quotes this output as the reason of an error
	if !inner && !ofJob {
		introducePlan(console.New(cmd.ErrOrStderr()), p, f.verbose)
		f.check.Accept.WarnOfMistakes(cmd.ErrOrStderr(), f.Checkers)
		console.Warn(cmd.ErrOrStderr(), "--expect", f.spec.Expect.Doubts(f.Checkers))
	}
	if isEnclosed && !enclosed.Inside() {
		args := append(slices.Clone(f.args), "--seed", strconv.FormatUint(f.spec.Seed, 10), "--fleet", test.About.Fleet)
		args = append(args, pin...)
		if f.spec.Manual {
			config.Typed = terminalInput()
		}
		code, err := enclosed.Enter(cmd.Context(), config, args, cmd.OutOrStdout(), cmd.ErrOrStderr())
		if err != nil {
			return fmt.Errorf("fleet %s: %w", test.About.Fleet, err)
		}
		return cmdline.ExitCode(code)
	}
	if test.Dir, err = f.makeDir(test); err != nil {
		return cmdline.Usage(cmd, fmt.Errorf("--out: %w", err))
	}
	config.Dir = test.Dir
	var facts map[string]string
	if test.Fleet, facts, err = fleet.Open(cmd.Context(), config); err != nil {
		return errors.Join(err, os.Remove(test.Dir)) // nothing is in it yet
	}
	if err := f.spec.FitSpeed(p); err != nil {
		return errors.Join(cmdline.Usage(cmd, err), test.Fleet.Close(), os.Remove(test.Dir))
	}
	sunder.LinkLatest(test.Dir)
	maps.Copy(test.About.Build, facts)
	show := console.NewProgress(cmd.ErrOrStderr())
	if !f.quiet {
		test.Progress = show.Update
	}
	say := cmd.OutOrStdout()
	if f.format == cmdline.JSON { // standard output is reserved for the JSON document
		say = cmd.ErrOrStderr()
	}
	if f.spec.Manual {
		stop := f.enableManualFaults(cmd, say, test, fleet)
		defer stop()
	}
	options := f.check.Options(cmd.ErrOrStderr())
	options.FailOnKnownBugs = options.FailOnKnownBugs || test.FailOnKnownBugs
	test.About.Libraries = f.spec.Libraries(p, options.Accepted)
	test.About.RaceDetector = p.Source != nil && p.Source.Recipe.Race
	runner := f.runner(options, cmd.ErrOrStderr())
	runner.NotLive = f.notLive(runner, test)
	runner.Judged = func(o sunder.Outcome) {
		show.End()
		if !f.quiet && !console.IsTerminal(cmd.ErrOrStderr()) {
			fmt.Fprintln(cmd.ErrOrStderr()) // after the progress lines, which only a terminal erases
		}
		f.check.Accept.WarnOfMatches(cmd.ErrOrStderr(), f.Checkers, o.History, o.Results)
		console.Warn(cmd.ErrOrStderr(), "--expect", checkflags.AbsentCheckers(f.spec.Expect, o.Results))
		console.Warn(cmd.ErrOrStderr(), "--expect", f.spec.Expect.Outdated(o.Summary))
		f.say(console.New(say), o)
		fmt.Fprintln(say, "repeat:", console.EscapeLine(repeat)) // not wrapped, so that it can be copied
		if o.Verdict == checking.Invalid && !f.spec.Manual && p.Mode == nil {
			fmt.Fprintf(say, "next: sunder shrink %[1]s, or sunder repeat %[1]s\n", child.Quote(shortPath(o.Dir)))
		}
	}
	outcome, err := runner.Run(cmd.Context(), *test)
	show.End()
	return f.conclude(cmd, say, outcome, err)
}

// notLive returns the checkers that must not end the load.
func (f *runFlags) notLive(runner sunder.Runner, test *harness.Test) []string {
	if f.spec.FailFastOn == "" {
		return f.spec.Expect.IgnoresAmong(f.Checkers)
	}
	all, _ := runner.CheckersFor(*test) // the run reports the error
	return slices.DeleteFunc(all, func(name string) bool {
		checker, _, _ := strings.Cut(name, ":")
		return checker == f.spec.FailFastOn
	})
}

// shortPath returns the link to a run's directory if that is the latest, and otherwise the directory.
func shortPath(dir string) string {
	link := filepath.Join(filepath.Dir(dir), "latest")
	if name, _ := os.Readlink(link); name == filepath.Base(dir) { // there may be no link
		return link
	}
	return dir
}

// makeDir returns the empty directory of the run.
func (f *runFlags) makeDir(test *harness.Test) (string, error) {
	if f.runDir != "" {
		return f.runDir, nil
	}
	return sunder.NewDir(f.out, *test)
}

// writeIndex updates the index of --out, unless that is the page of a parent process.
func (f *runFlags) writeIndex() error {
	if f.runDir != "" {
		return nil
	}
	return index.Write(f.out)
}

// describePlan prints what a run would do. It does not ask whether the fleet works, because that starts processes.
func describePlan(w io.Writer, p *spec.Plan) error {
	if p.Mode != nil {
		return p.Mode.Describe(w, p.Test)
	}
	introducePlan(console.New(w), p, true)
	console.New(w).UnverifiedSettings(p.Test.About.Settings)
	_, err := fmt.Fprintln(w, "This was a dry run: nothing was built or started.")
	return err
}

// introducePlan prints the target, fleet, duration and seed of the test.
func introducePlan(out console.Printer, p *spec.Plan, verbose bool) {
	t := p.Test
	out.Linef("Testing %s on %s (fleet %s) for %s with seed %d.",
		t.About.Target, prose.Count(t.Nodes, "node"), t.About.Fleet, spec.Duration(t), t.Seed)
	parts := fmt.Sprintf("Workload: %s (%s). Nemesis: %s.",
		strings.ReplaceAll(t.About.Workload, ",", ", "), prose.Count(t.Clients, "client"),
		history.NemesisTitle(t.About.Nemesis))
	if t.About.Bug != "" {
		parts += " Planted bug: " + t.About.Bug + "."
	}
	if t.Speed > 1 {
		parts += fmt.Sprintf(" The servers' clocks run %d times as fast.", t.Speed)
	}
	out.Linef("%s", parts)
	out.Settings(t.About.Settings, verbose)
	warnOfSettings(out, p)
	if verbose || p.FellBack {
		out.Linef("Fleet %s: %s.", t.About.Fleet, console.OneLine(p.Why))
	}
	switch _, serverFlags := p.Randomized["target-flag"]; {
	case len(p.Randomized) == 0 || p.Profile == spec.ProfileFixed:
	case verbose:
		out.Linef("Randomized from the seed: %s", p.RandomizedFlags())
	case serverFlags:
		out.Linef("Other settings, server flags included, are randomized; --verbose lists them.")
	case t.About.Settings != nil:
		out.Linef("The load is randomized, but no server setting is; --verbose has the details.")
	default:
		out.Linef("Other settings are randomized; --verbose lists them.")
	}
	if verbose {
		fmt.Fprintln(out, "With all settings:", console.EscapeLine(t.About.Command))
	}
	fmt.Fprintln(out)
}

// warnOfSettings prints the target's warnings.
func warnOfSettings(out console.Printer, p *spec.Plan) {
	for _, h := range p.Test.About.Hazards {
		out.Item("Warning: ", h.String()+".")
	}
	if p.Randomized["nodes"] != "" && slices.ContainsFunc(p.Test.About.Settings, func(s history.Setting) bool {
		return s.Source == history.FromFile
	}) {
		out.Item("Note: ", "the number of nodes is random. Give --nodes to match your cluster.")
	}
	if w, ok := p.Test.Target.(target.Warner); ok {
		for _, warning := range w.Warnings() {
			out.Item("Warning: ", warning+".")
		}
	}
}

// runner returns a runner with the catalogue's checkers, which writes warnings to w.
func (a app) runner(o checking.Options, w io.Writer) sunder.Runner {
	return sunder.Runner{
		Checkers: a.Checkers, Options: o, Renderers: a.Renderers,
		Warn: func(what string, err error) { fmt.Fprintf(w, "warning: %s: %v\n", what, err) },
	}
}

// say prints the summary and the verdict.
func (f *runFlags) say(out console.Printer, o sunder.Outcome) {
	// If the cluster never served, the error says why, and the checkers have nothing to add.
	if _, served := o.History.Notes().Phase(history.PhaseLoad); served || o.Trouble == nil {
		out.Summary(console.Summary{History: o.History, Results: o.Results, Story: o.Summary.Story, Verbose: f.verbose})
		if o.Trouble != nil && !errors.Is(o.Trouble, context.Canceled) {
			out.Linef("the run ended early: %s", console.OneLine(o.Trouble.Error()))
		}
	}
	out.Verdict(o.History, o.Verdict)
	if f.spec.Expect.AllowsViolation() && o.Trouble == nil && f.spec.Expect.Unmet(o.Summary) == "" {
		out.Linef("as expected: %s", f.spec.Expect)
	}
}

// conclude prints the report's path, updates the index, and turns the outcome into an error for the exit code.
func (f *runFlags) conclude(cmd *cobra.Command, say io.Writer, o sunder.Outcome, err error) error {
	if o.Results != nil {
		if indexErr := f.writeIndex(); indexErr != nil {
			fmt.Fprintf(cmd.ErrOrStderr(), "warning: index: %v\n", indexErr)
		}
		if o.Report != "" {
			fmt.Fprintln(say, o.Report)
		}
		if f.format == cmdline.JSON {
			err = errors.Join(err, writeDocument(cmd.OutOrStdout(), o))
		}
	}
	switch {
	case f.spec.Expect.AllowsViolation() && o.Results != nil:
		return f.judge(cmd.ErrOrStderr(), o, err)
	case o.Verdict == checking.Invalid && !errors.Is(o.Trouble, context.Canceled):
		if err != nil { // a violation takes precedence over other errors
			printError(cmd.ErrOrStderr(), err)
		}
		return verdictError(o.Verdict)
	case errors.Is(err, target.ErrRejected):
		return cmdline.Usage(cmd, err)
	case err != nil:
		return err
	case o.Verdict != checking.Valid:
		return verdictError(o.Verdict)
	}
	return nil
}

// judge compares a run with an expectation that allows a violation, and returns the error for the exit code.
func (f *runFlags) judge(stderr io.Writer, o sunder.Outcome, err error) error {
	if errors.Is(err, context.Canceled) {
		return err
	}
	trouble := ""
	if err != nil {
		trouble = err.Error()
	}
	status, reason, _ := f.spec.Expect.Judge(o.Summary, trouble)
	if status == reports.Passed || status == reports.Broken {
		return err
	}

	if err != nil { // a forbidden violation takes precedence over other errors
		printError(stderr, err)
	}
	printError(stderr, fmt.Errorf("not as expected (%s): %s", f.spec.Expect, f.spec.Expect.Unmet(o.Summary)))
	if status == reports.Failed && reason != checking.BugMissed {
		return verdictError(checking.Invalid)
	}
	return verdictError(checking.Unknown)
}

func writeDocument(w io.Writer, o sunder.Outcome) error {
	document := struct {
		Dir     string            `json:"dir"`
		Verdict checking.Verdict  `json:"verdict"`
		Trouble string            `json:"trouble,omitempty"`
		Summary reports.Summary   `json:"summary"`
		Results []checking.Result `json:"results"`
	}{Dir: o.Dir, Verdict: o.Verdict, Summary: o.Summary, Results: o.Results}
	if o.Trouble != nil && !errors.Is(o.Trouble, context.Canceled) {
		document.Trouble = o.Trouble.Error()
	}
	return console.WriteJSON(w, document)
}

// noRunArguments rejects the arguments of run and up. An argument is usually a value whose flag was left out.
func (a app) noRunArguments(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	flag, value := "target", args[0]
	name := value[:strings.IndexAny(value+"@", "@:,+=")]
	_, isTarget := a.Targets[name]
	_, isWorkload := a.Workloads[name]
	switch {
	case isTarget:
	case a.isSuite(value):
		return cmdline.Usage(cmd, fmt.Errorf("%[1]s is a suite; did you mean 'sunder suite %[1]s'?", value))
	case a.targets().IsFile(value):
	case isWorkload:
		flag = "workload"
	case slices.Contains(spec.NemesisNames(a.Nemeses), name):
		flag = "nemesis"
	case slices.ContainsFunc(a.targets().Bugs(), func(b targetset.Bug) bool { return b.Name == name }):
		flag = "bug"
	default:
		return cmdline.Usage(cmd, fmt.Errorf("'%s' takes only flags, but got %q; name the system under test with --target",
			cmd.CommandPath(), value))
	}
	return cmdline.Usage(cmd, fmt.Errorf("'%[1]s' takes only flags; did you mean '%[1]s --%s %s'?",
		cmd.CommandPath(), flag, value))
}
