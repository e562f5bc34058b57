package daemons

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/workloads/guard"
	"github.com/sunder-dev/sunder/workloads/holder"
)

// newGuarddCommand returns the command that runs the guarded resource of the lock workloads.
func newGuarddCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "guardd CONFIG",
		Short: "Run the resource that locks guard in a test",
		Long: `Run the resource that the locks of a run guard. The lock and election
workloads start this command themselves. CONFIG is JSON.`,
		Example: `  sunder guardd '{"listen": "127.0.0.1:7001", "fencing": true}'`,
		Args:    cmdline.Arguments(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			var c guard.Config
			if err := json.Unmarshal([]byte(args[0]), &c); err != nil {
				return cmdline.Usage(cmd, fmt.Errorf("config: %w", err))
			}
			ctx, err := node.Watchdog(cmd.Context())
			if err != nil {
				return err
			}
			return guard.Serve(ctx, c, cmd.OutOrStdout())
		},
	}
}

// newHolderdCommand returns the command that runs the clients of the lock workloads.
func newHolderdCommand(targets targetset.Set) *cobra.Command {
	return &cobra.Command{
		Use:   "holderd CONFIG",
		Short: "Run a process of lock clients, which a test can pause and cut off",
		Long: `Run clients that take locks, in a process that can be paused and partitioned.
The lock and election workloads start this command themselves. CONFIG is JSON.`,
		Example: `  sunder holderd '{"listen": "127.0.0.1:7002", "guard": "127.0.0.1:7001", "target": "raft",
    "members": [{"Name": "n1", "Addr": {"client": "127.0.0.1:8001"}}], "locks": ["lock-1"],
    "recipe": "own", "prepares": true, "ttl_ns": 2000000000}'`,
		Args: cmdline.Arguments(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			var c holder.Config
			if err := json.Unmarshal([]byte(args[0]), &c); err != nil {
				return cmdline.Usage(cmd, fmt.Errorf("config: %w", err))
			}
			_, versions, entry, err := targets.Find(c.Target)
			if err != nil {
				return cmdline.Usage(cmd, fmt.Errorf("config: %w", err))
			}
			options := flag.NewFlagSet("", flag.ContinueOnError)
			newTarget := entry.New(options)
			options.VisitAll(func(f *flag.Flag) {
				if value, ok := c.Options[f.Name]; ok && value != f.DefValue { // a flag may refuse its default
					err = errors.Join(err, options.Set(f.Name, value))
				}
			})
			target, newErr := newTarget(target.Config{Version: versions[0], Flags: c.Flags})
			if err = errors.Join(err, newErr); err != nil {
				return cmdline.Usage(cmd, fmt.Errorf("config: target %s: %w", c.Target, err))
			}
			defer func() { _ = targetset.Close(target) }() // idle connections
			ctx, err := node.Watchdog(cmd.Context())
			if err != nil {
				return err
			}
			return holder.Run(ctx, c, target, cmd.OutOrStdout())
		},
	}
}
