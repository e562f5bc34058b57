package cli

import (
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/search"
)

func newMergeCommand(a app) *cobra.Command {
	var nights nightFlags
	cmd := &cobra.Command{
		Use:   "merge OUT DIR...",
		Short: "Merge the shards of a suite or search into one directory",
		Long: `Copy the runs of several shards into the new directory OUT, and write its
suite.json, junit.xml, summary.md and index.html. A missing or empty shard is
listed as an error. A DIR may also be a directory that contains the shards.
The shards of a search also get one ledger.json and one search.html. Shards that
tested different plans, servers or flags are refused.

If a shard was retried, give all its attempts. Each test gets the worst result
that it had in any of them. The exit codes are those of 'sunder suite'.`,
		Example: `  sunder merge all shard-1 shard-2 shard-3
  sunder merge all shards     # every directory in shards`,
		Args: cmdline.Arguments(cobra.MinimumNArgs(2)),
		RunE: func(cmd *cobra.Command, args []string) error {
			out, dirs := args[0], args[1:]
			if entries, err := os.ReadDir(out); err == nil && len(entries) > 0 && !isUnused(out) {
				return cmdline.Usage(cmd, fmt.Errorf("%s is not empty; the first argument must be a new directory", out))
			}
			if err := nights.check(out); err != nil {
				return cmdline.Usage(cmd, err)
			}
			parts, err := record.LoadParts(cmd.Context(), a.system(), dirs)
			if err != nil {
				return usageUnlessInterrupted(cmd, err)
			}
			if err := record.CheckMerge(out, parts); err != nil {
				return cmdline.Usage(cmd, err)
			}
			earlier := nights.open(cmd, a, false)
			defer nights.close()
			if !cmd.Flags().Changed("pass-despite") {
				earlier.Tickets, earlier.OfSuite = record.SuiteTickets(parts)
			}
			result, err := search.Merge(cmd.Context(), a.system(), earlier, out, parts, display(cmd, out, cmdline.Text))
			if err != nil {
				return cmdline.Usage(cmd, err)
			}
			return exitOf(cmd.Context(), result)
		},
	}
	nights.declare(cmd.Flags(), false)
	return cmd
}
