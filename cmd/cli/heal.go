package cli

import (
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/sunder-dev/sunder/cmd/internal/attach"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
)

func newHealCommand(a app) *cobra.Command {
	var trustCheck bool
	cmd := &cobra.Command{
		Use:   "heal FILE|RUN",
		Short: "Undo what an interrupted run has left in a running cluster",
		Long: `Undo the faults and delete the keys that a run with --attach has left, because
an undo command failed or the machine went down. Name the file of --attach, or
the run's directory. Use the machine and the user of that run, which have its
journal. A run that was only killed heals the cluster by itself.`,
		Example: `  sunder heal staging.yaml
  sunder heal runs/latest`,
		Args: cmdline.Arguments(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			file, err := attachFileOf(args[0])
			if err == nil {
				_, err = attach.Read(file)
			}
			if err != nil {
				return cmdline.Usage(cmd, err)
			}
			open := func(name string) (target.Target, error) { return attach.NewTarget(a.targets(), name) }
			done, err := attach.Heal(cmd.Context(), file, trustCheck, cmd.ErrOrStderr(), open)
			if done == nil && err == nil {
				done = []string{"there is nothing to undo"}
			}
			for _, line := range done {
				fmt.Fprintln(cmd.OutOrStdout(), console.EscapeLine(line))
			}
			return err
		},
	}
	cmd.Flags().BoolVar(&trustCheck, "trust-check", false, "accept a failed undo if its check finds no fault")
	return cmd
}

// attachFileOf returns the file that a run directory was attached with, or path itself if that is no directory.
func attachFileOf(path string) (string, error) {
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		return path, err
	}
	test, err := history.ReadTest(path)
	if err == nil && !test.Attached {
		err = fmt.Errorf("%s did not attach to a running cluster; 'sunder clean' removes containers", path)
	}
	return test.Build[attach.FileFact], err
}
