package cli

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	sunder "github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
	"github.com/sunder-dev/sunder/cmd/internal/suggest"
)

// Demo is a run of about a minute or less that demonstrates a failure or its remedy.
type Demo struct {
	Name, About string
	// Args are the arguments of 'sunder run', including --expect.
	Args string
	// Lesson is printed after a run that went as expected.
	Lesson string
}

const demoLimit = "20s"

func (d Demo) args() []string {
	return strings.Fields("--profile " + spec.ProfileFixed + " --time-limit " + demoLimit + " --seed 1 " + d.Args)
}

func (d Demo) command() string { return "sunder run " + strings.Join(d.args(), " ") }

func newDemoCommand(a app) *cobra.Command {
	var names []string
	for _, d := range a.Demos {
		names = append(names, d.Name)
	}
	var out string
	cmd := &cobra.Command{
		Use:   "demo [NAME]",
		Short: "Demonstrate how leader election and locks fail",
		Long: `Demonstrate how leader election and locks fail, and what prevents it. Each demo
is one run of at most about a minute, with a report. Without a name, list them.`,
		Example: `  sunder demo
  sunder demo split-brain
  sunder demo two-holders`,
		Args:      cmdline.Arguments(cobra.MaximumNArgs(1)),
		ValidArgs: names,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				p := console.New(cmd.OutOrStdout())
				for _, d := range a.Demos {
					p.Linef("%s", d.Name)
					p.Item("    ", d.About)
					fmt.Fprintf(p, "    %s\n", d.command())
				}
				return nil
			}
			for _, d := range a.Demos {
				if d.Name == args[0] {
					return a.show(cmd, d, out)
				}
			}
			return cmdline.Usage(cmd, suggest.Unknown("demo", args[0], names))
		},
	}
	cmd.Flags().StringVarP(&out, "out", "o", sunder.DefaultOut, "`directory` for results")
	return cmd
}

// show runs a demo, and prints its lesson if it went as expected.
func (a app) show(cmd *cobra.Command, d Demo, out string) error {
	console.New(cmd.ErrOrStderr()).Item("Demo: ", d.About)
	args := append(d.args(), "--out", out, "--lesson", d.Lesson)
	f := runFlags{app: a}
	run := a.newRun(&f)
	if err := run.ParseFlags(args); err != nil {
		return cmdline.Usage(cmd, err)
	}
	f.args = append([]string{"run"}, args...) // an enclosed fleet starts the program again with these arguments
	if err := os.Setenv(child.OwnFlagsEnv, "1"); err != nil {
		return err
	}
	defer func() { _ = os.Unsetenv(child.OwnFlagsEnv) }()
	run.SetContext(cmd.Context())
	run.SetOut(cmd.OutOrStdout())
	run.SetErr(cmd.ErrOrStderr())
	err := f.run(run)
	var exit cmdline.ExitCode // a run in an enclosed fleet returns its exit code as an error
	if err == nil || errors.As(err, &exit) && exit == child.Valid {
		fmt.Fprintln(cmd.OutOrStdout())
		console.New(cmd.OutOrStdout()).Linef("%s", d.Lesson)
	}
	return err
}
