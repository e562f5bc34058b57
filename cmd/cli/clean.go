package cli

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/sunder-dev/sunder/harness"
)

func newCleanCommand(a app) *cobra.Command {
	return &cobra.Command{
		Use:   "clean",
		Short: "Remove containers, networks and images left by killed runs",
		Long: `Remove the containers, networks and volumes of runs that were killed (kill -9),
and the node images of other sunder builds. Running tests are not touched. You
rarely need this: a run cleans up when it ends, and a run in containers also
cleans up before it starts.`,
		Example: `  sunder clean`,
		Args:    arguments(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			var all []string
			var errs []error
			each(a.Fleets, func(_ string, f harness.FleetEntry) {
				if f.Clean == nil {
					return
				}
				removed, err := f.Clean(cmd.Context())
				all, errs = append(all, removed...), append(errs, err)
			})
			err := errors.Join(errs...)
			for _, line := range all {
				fmt.Fprintln(cmd.OutOrStdout(), line)
			}
			if err == nil && len(all) == 0 {
				fmt.Fprintln(cmd.OutOrStdout(), "there is nothing to remove")
			}
			return err
		},
	}
}
