package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	sunder "github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
)

func newVersionCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version",
		Args:  cmdline.Arguments(cobra.NoArgs),
		Run: func(cmd *cobra.Command, _ []string) {
			b := sunder.BuildInfo()
			fmt.Fprintf(cmd.OutOrStdout(), "sunder %s %s %s %s\n", b["sunder"], b["revision"], b["go"], b["os"])
		},
	}
}
