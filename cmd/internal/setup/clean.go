package setup

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/harness/fleet/provider"
)

// CleanCommand returns 'sunder clean'.
func CleanCommand(fleets map[string]provider.Entry) *cobra.Command {
	return &cobra.Command{
		Use:   "clean",
		Short: "Remove containers, networks and images left by killed runs",
		Long: `Remove the containers, networks and volumes of runs that were killed (kill -9),
and the node images of other sunder builds. Running tests are not touched. You
rarely need this: a run cleans up when it ends, and a run in containers also
cleans up before it starts.`,
		Example: `  sunder clean`,
		Args:    cmdline.Arguments(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			var all []string
			var errs []error
			for _, name := range slices.Sorted(maps.Keys(fleets)) {
				if clean := fleets[name].Clean; clean != nil {
					removed, err := clean(cmd.Context())
					all, errs = append(all, removed...), append(errs, err)
				}
			}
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
