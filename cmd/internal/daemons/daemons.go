// Package daemons has the hidden commands that sunder itself starts, as nodes and helper processes of a run.
package daemons

import (
	"flag"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"github.com/sunder-dev/sunder/cmd/internal/attach"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness/target"
)

// Commands returns all of them.
func Commands(targets targetset.Set) []*cobra.Command {
	all := []*cobra.Command{
		newMaelstromdCommand(), newHolderdCommand(targets), newGuarddCommand(), newAgentCommand(), newHealdCommand(targets),
	}
	for _, name := range slices.Sorted(maps.Keys(targets.Entries)) {
		if role := targets.Entries[name].Role; role != nil {
			all = append(all, newRoleCommand(*role))
		}
	}
	return all
}

func newHealdCommand(targets targetset.Set) *cobra.Command {
	return &cobra.Command{
		Use:     attach.WatchdogCommand + " TARGET FILE",
		Short:   "Heal a running cluster when the run that starts this command dies",
		Example: "  sunder " + attach.WatchdogCommand + " etcd staging.yaml",
		Args:    cmdline.Arguments(cobra.ExactArgs(2)),
		RunE: func(cmd *cobra.Command, args []string) error {
			system, err := attach.NewTarget(targets, args[0])
			if err != nil {
				return err
			}
			return attach.Watch(args[1], system, cmd.InOrStdin(), cmd.OutOrStdout())
		},
	}
}

// newRoleCommand returns the command with which sunder runs as a node of a target.
func newRoleCommand(r target.Subcommand) *cobra.Command {
	options := flag.NewFlagSet(r.Name, flag.ContinueOnError)
	read := r.New(options)
	args := cmdline.Arguments(cobra.NoArgs)
	use := r.Name
	if r.Arguments != "" {
		args, use = cobra.ArbitraryArgs, use+" [flags] "+r.Arguments
	}
	cmd := &cobra.Command{
		Use: use, Short: r.About, Long: r.About + ". " + r.Help, Example: r.Example, Args: args,
		RunE: func(cmd *cobra.Command, args []string) error {
			serve, err := read(args)
			if err != nil {
				return cmdline.Usage(cmd, err)
			}
			return serve(cmd.Context(), cmd.OutOrStdout(), cmd.ErrOrStderr())
		},
	}
	cmd.Flags().AddGoFlagSet(options)
	return cmd
}
