// Package cli is the command line of sunder. Its commands work on a [Catalogue] of targets, fleets, workloads, faults
// and checkers.
//
// This package is meant for users who build their own binary: add entries to [Default], and pass the result to [Main].
package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"runtime/debug"
	"strings"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/testcontainers/testcontainers-go/log"

	sunder "github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/attach"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/cmd/internal/daemons"
	"github.com/sunder-dev/sunder/cmd/internal/gctune"
	"github.com/sunder-dev/sunder/cmd/internal/score"
	"github.com/sunder-dev/sunder/cmd/internal/setup"
	"github.com/sunder-dev/sunder/harness/fleet/netns"
	"github.com/sunder-dev/sunder/harness/secret"
)

// Main runs the command line with a catalogue, and exits. A first interrupt ends a run gracefully, and a second at
// once. A hang-up or a closed output also ends it gracefully.
func Main(c Catalogue) {
	netns.Arrive()
	gctune.Apply()
	log.SetDefault(log.NewNoopLogger()) // testcontainers would report each container on the terminal
	os.Exit(Execute(cmdline.UntilSignal(), c, os.Args[1:], os.Stdout, os.Stderr))
}

// Execute runs one command with a catalogue, and returns its exit code.
func Execute(ctx context.Context, c Catalogue, args []string, stdout, stderr io.Writer) (code int) {
	defer func() {
		if p := recover(); p != nil { // Go would exit with 2, which means unknown
			fmt.Fprintf(stderr, "sunder: crashed: %v\n%s", p, debug.Stack())
			code = child.Error
		}
	}()

	a := app{Catalogue: c, args: args}
	a.findSecrets()
	root := a.newRoot()
	if !startedBySunder() {
		for _, warning := range cmdline.Surprises(root, a.newRoot, args) {
			fmt.Fprintln(stderr, "warning:", secret.Mask(warning))
		}
	}
	root.SetArgs(args)
	root.SetOut(stdout)
	root.SetErr(stderr)

	err := root.ExecuteContext(ctx)
	defer a.reportNotStarted(ctx, args, err, stderr) // after the error is printed
	return exitCode(err, stdout, stderr)
}

// exitCode returns the exit code for the error of a command, and prints the error unless the command has done so.
func exitCode(err error, stdout, stderr io.Writer) int {
	var usage cmdline.UsageError
	var exit cmdline.ExitCode
	switch {
	case err == nil:
		return child.Valid
	case errors.As(err, &exit):
		return int(exit)
	case errors.As(err, &usage):
		printError(stderr, err)
		fmt.Fprintf(stderr, "See '%s --help'.\n", usage.Command)
		return child.Usage
	case errors.Is(err, attach.ErrUnfinished): // an interrupt must not hide it
		printError(stderr, err)
		return child.Error
	case errors.Is(err, syscall.EPIPE) && cmdline.IsClosed(stdout): // as in 'sunder export | head'
		return child.Interrupted
	case errors.Is(err, context.Canceled):
		fmt.Fprintln(stderr, "sunder: interrupted")
		return child.Interrupted
	default:
		printError(stderr, err)
		return child.Error
	}
}

// startedBySunder reports whether sunder wrote this command line. It overrides a flag by repeating it.
func startedBySunder() bool {
	return os.Getenv(child.OwnFlagsEnv) != "" || os.Getenv(detachedEnv) != "" || netns.Inside()
}

// printError keeps the line breaks of an error, which may quote a log or a YAML file.
func printError(w io.Writer, err error) {
	p := console.New(w)
	for line := range strings.SplitSeq("sunder: "+secret.Mask(err.Error()), "\n") {
		p.Linef("%s", line)
	}
	if remedy := cmdline.OwnershipRemedy(err); remedy != "" {
		fmt.Fprintln(w, console.EscapeLine(remedy)) // not wrapped, so that it can be copied
	}
}

// verdictError returns the exit code of a verdict as an error, or nil if the verdict is valid.
func verdictError(v checking.Verdict) error {
	switch v {
	case checking.Valid:
		return nil
	case checking.Invalid:
		return cmdline.ExitCode(child.Invalid)
	}
	return cmdline.ExitCode(child.Unknown)
}

// app holds what all commands share.
type app struct {
	Catalogue
	args []string // of the whole command line
}

// findSecrets registers the secrets on the command line, because a usage error may quote it. A fault such as
// partition:isolate@leader looks like user:password@host, but is no secret.
func (a app) findSecrets() {
	text := strings.Join(a.args, "\n")
	for family := range a.Nemeses {
		text = regexp.MustCompile(`(^|[\s=,+'"])`+regexp.QuoteMeta(family)+`:`).ReplaceAllString(text, "${1}"+family+"/")
	}
	secret.Find(text)
}

func (a app) scoreFlags() *score.Flags {
	return &score.Flags{
		Set: a.targets(), System: a.system(), Try: a.try, Tested: a.tested, Prepare: a.prepare, NewSearch: a.newSearch,
	}
}

// commandGroups returns the visible commands, in the order of the main help.
func (a app) commandGroups() []cmdline.Group {
	return []cmdline.Group{
		{Title: "Run tests", Commands: []*cobra.Command{
			newRunCommand(a), newFailoverCommand(a), newSuiteCommand(a), newSearchCommand(a), newDemoCommand(a),
			newListCommand(a), cmdline.WithoutDefaults(newInitCommand()),
		}},
		{Title: "Inject faults interactively", Commands: []*cobra.Command{
			newUpCommand(a), cmdline.WithoutDefaults(newDoCommand()), cmdline.WithoutDefaults(newDownCommand()),
		}},
		{Title: "Examine results", Commands: []*cobra.Command{
			newCheckCommand(a), newReportCommand(a), newServeCommand(),
			// A stranger's directory may have a file of defaults, which would otherwise permit its own programs.
			cmdline.WithoutDefaults(newShrinkCommand(a)), cmdline.WithoutDefaults(newRepeatCommand(a)),
			newCompareCommand(a), newExportCommand(a), newMergeCommand(a), a.scoreFlags().Command(),
		}},
		{Title: "Set up this machine", Commands: []*cobra.Command{
			newDoctorCommand(a), setup.BuildCommand(a.targets()), setup.ImagesCommand(a.targets()),
			setup.CleanCommand(a.Fleets), cmdline.WithoutDefaults(newHealCommand(a)),
			cmdline.WithoutDefaults(newVersionCommand()),
		}},
	}
}

func (a app) newRoot() *cobra.Command {
	root := &cobra.Command{
		Use:   "sunder",
		Short: "Test a cluster under partitions, crashes and other faults",
		Long: `sunder starts a cluster, injects faults while clients use it, and checks the
history for violations such as stale reads, lost writes and two leaders.

Exit codes: 0 valid, 1 invalid (a violation was found), 2 unknown (the test
proved nothing), 254 usage error, 255 harness error, 130 interrupted.`,
		Example: `  sunder run                      # test the built-in Raft for 30 s
  sunder run --bug stale-read     # plant a bug in it, and see it found
  sunder run --target etcd        # test a real server`,
		SilenceUsage:  true,
		SilenceErrors: true,
		Version:       sunder.BuildInfo()["sunder"],
		Args:          cmdline.Subcommands,
		RunE:          func(cmd *cobra.Command, _ []string) error { return cmd.Help() },

		PersistentPreRunE: cmdline.ApplyDefaults,
	}
	root.SetVersionTemplate("sunder {{.Version}}\n")
	root.SetFlagErrorFunc(cmdline.WrongFlag)
	groups := a.commandGroups()
	root.SetUsageFunc(func(cmd *cobra.Command) error { // subcommands inherit it
		if cmd == root {
			fmt.Fprint(cmdline.PrintUsage(cmd, groups), "\n'sunder COMMAND --help' describes a command.\n")
		} else {
			cmdline.PrintSection(cmdline.PrintUsage(cmd, nil), "Flags", cmdline.FlagRows(cmd.LocalFlags()))
		}
		return nil
	})
	for _, g := range groups {
		root.AddCommand(g.Commands...)
	}
	for _, cmd := range daemons.Commands(a.targets()) {
		cmd.Hidden = true
		root.AddCommand(cmdline.WithoutDefaults(cmd))
	}
	completions := a.completions()
	for _, cmd := range root.Commands() {
		registerCompletions(cmd, completions)
		cmdline.RefuseSecondFiles(cmd.Flags(), a.targets().IsFile)
	}
	return root
}
