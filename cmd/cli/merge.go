package cli

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/ledger"
	"github.com/sunder-dev/sunder/cmd/internal/search"
	"github.com/sunder-dev/sunder/cmd/suite"
	"github.com/sunder-dev/sunder/reports"
)

func newMergeCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "merge OUT DIR...",
		Short: "Merge the shards of a suite or search into one directory",
		Long: `Copy the runs of several shards into the new directory OUT, and write its
suite.json, junit.xml, summary.md and index.html. A missing or empty shard is
listed as an error. A DIR may also be a directory that contains the shards.
The shards of a search also get one ledger.json and one search.html.

If a shard was retried, give all its attempts. Each test gets the worst result
that it had in any of them. The exit codes are those of 'sunder suite'.`,
		Example: `  sunder merge all shard-1 shard-2 shard-3
  sunder merge all shards     # every directory in shards`,
		Args: cmdline.Arguments(cobra.MinimumNArgs(2)),
		RunE: func(cmd *cobra.Command, args []string) error {
			out, dirs := args[0], args[1:]
			if entries, err := os.ReadDir(out); err == nil && len(entries) > 0 {
				return cmdline.Usage(cmd, fmt.Errorf("%s is not empty; the first argument must be a new directory", out))
			}
			parts, err := suite.ReadParts(dirs)
			if err != nil {
				return cmdline.Usage(cmd, err)
			}
			var partDirs []string
			for _, p := range parts {
				partDirs = append(partDirs, p.Dir())
			}
			searched, err := search.MergeLedgers(partDirs)
			if err != nil {
				return cmdline.Usage(cmd, err)
			}
			joined, err := suite.Merge(out, parts)
			if err != nil {
				return err
			}
			page := reports.IndexFile
			if searched != nil {
				page = search.PageFile
				search.Relocate(out, searched, joined)
				err = errors.Join(searched.Write(filepath.Join(out, ledger.File)), search.WritePage(out, searched, joined))
			}
			err = errors.Join(err, publish(cmd, out, joined, cmdline.Text, page))
			if verdict := verdictOf(joined); err == nil || joined.Worst() == reports.Failed {
				if err != nil {
					fmt.Fprintf(cmd.ErrOrStderr(), "sunder: %v\n", err)
				}
				return verdict
			}
			return err
		},
	}
}
