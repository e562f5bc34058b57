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
	"github.com/sunder-dev/sunder/cmd/internal/checkflags"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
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
		RunE: func(cmd *cobra.Command, _ []string) error {
			if f.runDir == "" {
				return f.run(cmd)
			}
			return asChild(cmd.Context(), f.runDir, cmd.OutOrStdout(), func(ctx context.Context) error {
				cmd.SetContext(ctx)
				return f.run(cmd)
			})
		},
	}
	f.declare(cmd.Flags())
	cmd.Flags().StringVar(&f.runDir, child.DirFlag, "", "empty directory for the run (used by child processes)")
	cmd.Flags().Lookup(child.DirFlag).Hidden = true
	cmd.SetUsageFunc(f.usage)
	return cmd
}

// run plans a test, opens its fleet, runs it, and returns the error for its exit code.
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

	if isTry := f.runDir != "" && cmd.Flags().Changed("fail-fast-on"); !isTry { // --allow holds for one command
		f.changed(p.Test.About.Options).Trust()
	}

	pin, err := p.Source.Pin(cmd.Context(), cmd.ErrOrStderr())
	if err != nil {
		return err
	}
	if err := p.Settle(cmd.Context(), f.spec.Parts.FleetOptions, spec.SettleTimeout); err != nil {
		return err
	}
	fleet := f.spec.Parts.FleetOptions[p.Test.About.Fleet]

	// For a sandboxed fleet, this function runs twice: sunder starts itself again inside the sandbox.
	sandbox, sandboxed := fleet.(provider.Sandboxed)
	inSandbox := sandboxed && sandbox.Inside()
	ofJob := f.runDir != "" // a job would quote the introduction as the reason of an error
	if !inSandbox && !ofJob {
		f.introduce(cmd.ErrOrStderr(), p)
	}
	if sandboxed && !inSandbox {
		return f.enterSandbox(cmd, sandbox, p, pin)
	}

	if err := f.openFleet(cmd, fleet, p); err != nil {
		return err
	}
	return f.execute(cmd, fleet, p, repeat)
}

// introduce prints the plan, and warns of flags that are probably mistakes.
func (f *runFlags) introduce(w io.Writer, p *spec.Plan) {
	introducePlan(console.New(w), p, f.verbose)
	f.check.Accept.WarnOfMistakes(w, f.Checkers)
	console.Warn(w, "--expect", f.spec.Expect.Doubts(f.Checkers))
}

// enterSandbox repeats the command inside a sandbox, with the choices made so far, and returns its exit code. pin
// selects the snapshot of a working tree.
func (f *runFlags) enterSandbox(cmd *cobra.Command, sandbox provider.Sandboxed, p *spec.Plan, pin []string) error {
	name := p.Test.About.Fleet
	args := slices.Concat(f.args, []string{"--seed", strconv.FormatUint(f.spec.Seed, 10), "--fleet", name}, pin)
	config := p.Config
	config.Say = cmd.ErrOrStderr()
	if f.spec.Manual {
		config.Typed = terminalInput()
	}

	code, err := sandbox.Enter(cmd.Context(), config, args, cmd.OutOrStdout(), cmd.ErrOrStderr())
	if err != nil {
		return fmt.Errorf("fleet %s: %w", name, err)
	}
	return cmdline.ExitCode(code)
}

// openFleet gives the test its directory and its fleet. It leaves no directory behind if it fails.
func (f *runFlags) openFleet(cmd *cobra.Command, fleet provider.Options, p *spec.Plan) (err error) {
	test := p.Test
	if test.Dir, err = f.makeDir(test); err != nil {
		return cmdline.Usage(cmd, fmt.Errorf("--out: %w", err))
	}

	config := p.Config
	config.Say = cmd.ErrOrStderr()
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
	return nil
}

// execute runs a test whose fleet is open, and prints its progress and its result. repeat is the command that repeats
// it.
func (f *runFlags) execute(cmd *cobra.Command, fleet provider.Options, p *spec.Plan, repeat string) error {
	test, stderr := p.Test, cmd.ErrOrStderr()
	say := cmd.OutOrStdout()
	if f.format == cmdline.JSON { // standard output is reserved for the JSON document
		say = stderr
	}
	progress := console.NewProgress(stderr)
	if !f.quiet {
		test.Progress = progress.Update
	}
	if f.spec.Manual {
		stop := f.enableManualFaults(cmd, say, test, fleet)
		defer stop()
	}

	options := f.check.Options(stderr)
	options.FailOnKnownBugs = options.FailOnKnownBugs || test.FailOnKnownBugs
	test.About.Libraries = f.spec.Libraries(p, options.Accepted)
	test.About.RaceDetector = p.Source != nil && p.Source.Recipe.Race
	if f.suiteExpects != "" {
		test.About.Options["expect"] = f.suiteExpects
	}

	runner := f.runner(options, stderr)
	runner.NotLive = f.notLive(runner, test)
	runner.Judged = func(o sunder.Outcome) { // the verdict is printed while the report is still being written
		progress.End()
		f.printResult(say, stderr, p, o, repeat)
	}
	outcome, err := runner.Run(cmd.Context(), *test)
	progress.End()
	return f.conclude(cmd, say, outcome, err)
}

// printResult prints the warnings, the summary and the verdict of a run, and the commands for the next step.
func (f *runFlags) printResult(say, stderr io.Writer, p *spec.Plan, o sunder.Outcome, repeat string) {
	if !f.quiet && !console.IsTerminal(stderr) {
		fmt.Fprintln(stderr) // after the progress lines, which only a terminal erases
	}
	f.check.Accept.WarnOfMatches(stderr, f.Checkers, o.History, o.Results)
	console.Warn(stderr, "--expect", checkflags.AbsentCheckers(f.spec.Expect, o.Results))
	console.Warn(stderr, "--expect", f.spec.Expect.Outdated(o.Summary))

	f.say(console.New(say), o)
	fmt.Fprintln(say, "repeat:", console.EscapeLine(repeat)) // not wrapped, so that it can be copied
	repeatable := !f.spec.Manual && p.Mode == nil
	switch dir := foreign.Quote(shortPath(o.Dir)); {
	case o.Verdict == checking.Invalid && repeatable:
		fmt.Fprintf(say, "next: sunder shrink %[1]s, or sunder repeat %[1]s\n", dir)
	case o.Verdict != checking.Valid && !f.verbose:
		fmt.Fprintf(say, "next: sunder check %s --verbose\n", dir)
	}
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
	trouble := ""
	if o.Trouble != nil {
		trouble = o.Trouble.Error()
	}
	control, _ := o.Summary.Control(trouble)
	out.Verdict(o.History, o.Verdict, control.Look(o.Verdict))
	if f.spec.Expect.AllowsViolation() && o.Trouble == nil && f.spec.Expect.Unmet(o.Summary) == "" {
		out.Linef("as expected: %s", f.spec.Expect)
	} else if control == reports.Passed && o.Summary.Bug != "" {
		out.Linef("as expected: the planted bug was found")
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

	verdict := f.check.ExitVerdict(o.Results)
	switch {
	case f.spec.Expect.AllowsViolation() && o.Results != nil:
		return f.judge(cmd.ErrOrStderr(), o, err)
	case verdict == checking.Invalid && !errors.Is(o.Trouble, context.Canceled):
		if err != nil { // a violation takes precedence over other errors
			printError(cmd.ErrOrStderr(), err)
		}
		return verdictError(verdict)
	case errors.Is(err, target.ErrRejected):
		return cmdline.Usage(cmd, err)
	case err != nil:
		return err
	}
	return verdictError(verdict)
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
	if status == reports.Broken {
		return err
	}

	if err != nil { // the violation takes precedence over other errors
		printError(stderr, err)
	}
	if status == reports.Passed {
		return nil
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
