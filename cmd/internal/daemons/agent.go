package daemons

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/harness/fleet/agent"
	"github.com/sunder-dev/sunder/harness/fleet/docker"
	"github.com/sunder-dev/sunder/harness/fleet/packets"
	"github.com/sunder-dev/sunder/harness/fleet/ssh"
)

func newAgentCommand() *cobra.Command {
	var listen, peers string
	cmd := &cobra.Command{
		Use:   "agent",
		Short: "Apply network faults to one node, or run a node for a fleet",
		Long: `Apply network faults to the links into one node, with packet rules in its
network namespace. Fleets use the subcommands instead.

Every request needs the token that the environment variable ` + agent.TokenEnv + ` holds.`,
		Example: `  ` + agent.TokenEnv + `=secret sunder agent --listen 10.7.0.2:7077 --peers 10.7.0.3,10.7.0.4`,
		Args:    cmdline.Arguments(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			c := agent.Config{Token: os.Getenv(agent.TokenEnv)}
			var err error
			if c.Listen, err = netip.ParseAddrPort(listen); err != nil {
				return cmdline.Usage(cmd, fmt.Errorf("--listen: %w", err))
			}
			for p := range strings.SplitSeq(peers, ",") {
				if p == "" {
					continue
				}
				addr, err := netip.ParseAddr(p)
				if err != nil {
					return cmdline.Usage(cmd, fmt.Errorf("--peers: %w", err))
				}
				c.Peers = append(c.Peers, addr)
			}
			if err := c.Validate(); err != nil {
				return cmdline.Usage(cmd, err)
			}
			c.Lacks = packets.Lacks(packets.Probe())
			fw, err := packets.NewRules(c.Peers)
			if err != nil {
				return err
			}
			return agent.Run(cmd.Context(), c, fw)
		},
	}
	cmd.AddCommand(&cobra.Command{
		Use:     "probe",
		Short:   "Report which packet rules work in the current network namespace",
		Example: `  unshare --net sunder agent probe`,
		Args:    cmdline.Arguments(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			return json.NewEncoder(cmd.OutOrStdout()).Encode(packets.Probe())
		},
	})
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
	cmd.Flags().StringVar(&listen, "listen", "", "the node's address, and the port to listen on")
	cmd.Flags().StringVar(&peers, "peers", "", "addresses of the other nodes, separated by commas")
	return cmd
}
