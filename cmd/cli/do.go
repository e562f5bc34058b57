package cli

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	sunder "github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/cmd/internal/interactive"
	"github.com/sunder-dev/sunder/harness/wait"
	"github.com/sunder-dev/sunder/reports"
)

func newDoCommand() *cobra.Command {
	dir := ""
	cmd := &cobra.Command{
		Use:   "do COMMAND...",
		Short: "Inject or heal a fault in the running cluster, or show its status",
		Long: `Send a command to the cluster that 'sunder up' keeps running:

` + interactive.Commands,
		Example: `  sunder do status
  sunder do isolate leader for 3s
  sunder do cut n1 n2
  sunder do heal`,
		Args: cmdline.Arguments(cobra.MinimumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			text, err := interactive.Remote{Dir: dir}.Do(cmd.Context(), strings.Join(args, " "))
			if err != nil {
				return cmdline.Usage(cmd, err)
			}
			fmt.Fprint(cmd.OutOrStdout(), text)
			return nil
		},
	}
	// The words of the command may look like flags, so stop parsing at the first one.
	cmd.Flags().SetInterspersed(false)
	declareRun(cmd, &dir)
	return cmd
}

func declareRun(cmd *cobra.Command, dir *string) {
	cmd.Flags().StringVar(dir, "run", filepath.Join(sunder.DefaultOut, "latest"), "`directory` of the run")
}

func newDownCommand() *cobra.Command {
	dir := ""
	cmd := &cobra.Command{
		Use:   "down",
		Short: "Stop the running cluster and check its history",
		Long: `Heal and stop the cluster that 'sunder up' started, and check its history. The
last line printed is the path of the report. The exit code follows the verdict.`,
		Example: `  sunder down
  sunder down --run runs/20261128T010203.000-raft-register-none-7`,
		Args: cmdline.Arguments(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error { return down(cmd, dir) },
	}
	declareRun(cmd, &dir)
	return cmd
}

func down(cmd *cobra.Command, dir string) error {
	dir, err := filepath.EvalSymlinks(dir) // "latest" may point to another run by the time this one ends
	if err != nil {
		return cmdline.Usage(cmd, fmt.Errorf("%w: %w", interactive.ErrNotUp, err))
	}
	remote := interactive.Remote{Dir: dir}
	if _, err := remote.Do(cmd.Context(), "down"); err != nil {
		return cmdline.Usage(cmd, err)
	}

	isDown := func() bool {
		_, err := remote.State(cmd.Context())
		return errors.Is(err, interactive.ErrNotUp)
	}
	if !wait.Until(cmd.Context(), 100*time.Millisecond, isDown) {
		return cmd.Context().Err()
	}

	summary, err := reports.ReadSummary(dir)
	if err != nil {
		return err
	}
	fmt.Fprintf(cmd.OutOrStdout(), "%s: %s\n%s\n", summary.Verdict, console.OneLine(summary.Why),
		filepath.Join(dir, reports.HTMLFile))
	return verdictError(summary.Verdict)
}
