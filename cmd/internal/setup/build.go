// Package setup has the commands that build the servers and images of this machine, and remove what runs have left.
package setup

import (
	"fmt"
	"runtime"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness/programs"
)

// BuildCommand returns 'sunder build'.
func BuildCommand(targets targetset.Set) *cobra.Command {
	var force bool
	cmd := &cobra.Command{
		Use:   "build TARGET[@VERSION]...",
		Short: "Build servers from source",
		Long: `Download the source of servers from the Go module proxy, build them, and print
the paths of the programs. They are cached by version in your cache directory.
A run does this by itself when necessary. It needs Go, and on two cores it
takes a minute or two for etcd and about six for Consul.

Consul is MPL-2.0 up to 1.16.3 and BUSL 1.1 after that: fine for testing, not
for redistribution.`,
		Example: `  sunder build etcd
  sunder build etcd@v3.5.35 consul`,
		Args: cmdline.Arguments(cobra.MinimumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			recipes, self, err := recipesOf(targets, args)
			if err != nil {
				return cmdline.Usage(cmd, err)
			}
			if self && len(recipes) == 0 {
				return cmdline.Usage(cmd, fmt.Errorf("%s is built into sunder: there is nothing to build",
					strings.Join(args, ", ")))
			}
			for _, r := range recipes {
				path, err := programs.Program(cmd.Context(), r, runtime.GOARCH, force, cmd.ErrOrStderr())
				if err != nil {
					return err
				}
				fmt.Fprintln(cmd.OutOrStdout(), path)
			}
			return nil
		},
	}
	cmd.Flags().BoolVar(&force, "force", false, "rebuild even if the program is cached")
	return cmd
}

// recipesOf returns the build recipes of the named targets, and whether one of the targets runs sunder itself.
func recipesOf(targets targetset.Set, names []string) (recipes []programs.Recipe, self bool, err error) {
	for _, spec := range names {
		name, versions, entry, err := targets.Find(spec)
		switch {
		case err != nil:
			return nil, false, err
		case entry.Self:
			self = true
			continue
		case entry.Installed:
			return nil, false, fmt.Errorf("%s uses a program that is installed on this machine: there is nothing to build", name)
		case entry.Recipe == nil:
			return nil, false, fmt.Errorf("sunder cannot build %s; give 'sunder run' a program with --program, "+
				"or an image with --image", name)
		}
		for _, version := range versions {
			recipe := entry.Source(version)
			if err := recipe.Check(); err != nil {
				return nil, false, err
			}
			recipes = append(recipes, recipe)
		}
	}
	return recipes, self, nil
}
