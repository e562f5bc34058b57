package daemons

import (
	"github.com/spf13/cobra"

	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/harness/fleet/docker"
	"github.com/sunder-dev/sunder/harness/fleet/ssh"
)

func newAgentCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "agent",
		Short:   "Run a node for a fleet",
		Example: `  sunder agent container`,
		Args:    cmdline.Arguments(cobra.NoArgs),
		RunE:    func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(&cobra.Command{
		Use:     "stdio",
		Short:   "Run a node or its packet rules for the ssh fleet, which calls it on standard input",
		Example: `  ssh HOST sunder agent stdio`,
		Args:    cmdline.Arguments(cobra.NoArgs),
		RunE:    func(cmd *cobra.Command, _ []string) error { return ssh.Serve(cmd.Context(), cmd.Name()) },
	}, &cobra.Command{
		Use:     "container",
		Short:   "Run a node for the docker fleet, which starts this command in its container",
		Example: `  sunder agent container`,
		Args:    cmdline.Arguments(cobra.NoArgs),
		RunE:    func(cmd *cobra.Command, _ []string) error { return docker.ServeAgent(cmd.Context()) },
	}, &cobra.Command{
		Use:     "guard",
		Short:   "Clean up after an agent of the ssh fleet, which starts this command itself",
		Example: `  sunder agent guard`,
		Args:    cmdline.Arguments(cobra.NoArgs),
		RunE:    func(cmd *cobra.Command, _ []string) error { return ssh.Serve(cmd.Context(), cmd.Name()) },
	})
	return cmd
}
