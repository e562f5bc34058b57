package cli

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	sunder "github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/harness/fleet/docker"
	"github.com/sunder-dev/sunder/harness/programs"
)

func newImagesCommand(a app) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "images",
		Short: "List or build container images of servers",
		Long: `List the images that sunder built. A run in containers uses the first of these:
the image that --image names, the official image if it is on this machine, an
image that sunder built, or the official image from the registry. For redis and
zookeeper, it makes an image from the program installed on this machine.`,
		Example: `  sunder images
  sunder images build etcd     # the default version
  sunder images build etcd@v3.5.35 consul`,
		Args: arguments(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			engine, err := docker.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer engine.Close()
			list, err := engine.Images(cmd.Context())
			if err != nil {
				return err
			}
			for _, i := range list {
				fmt.Fprintf(cmd.OutOrStdout(), "%-30s %6.1f MB  made %s  %s\n", i.Ref, float64(i.Bytes)/1e6,
					i.Made.Format(time.DateTime), i.Version)
			}
			if len(list) == 0 {
				fmt.Fprintln(cmd.OutOrStdout(), "no images yet; 'sunder images build etcd' makes one")
			}
			return nil
		},
	}
	cmd.AddCommand(newImagesBuildCommand(a))
	return cmd
}

func newImagesBuildCommand(a app) *cobra.Command {
	var force bool
	cmd := &cobra.Command{
		Use:   "build TARGET[@VERSION]...",
		Short: "Build images from source, for machines without a registry",
		Long: `Build servers as 'sunder build' does, and make images that contain only the
program. Existing images are not rebuilt.

Consul is MPL-2.0 up to 1.16.3 and BUSL 1.1 after that: fine for testing, not
for redistribution.`,
		Example: `  sunder images build etcd consul raft
  sunder images build etcd@v3.5.35`,
		Args: arguments(cobra.MinimumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			recipes, self, err := a.recipes(args)
			if err != nil {
				return usage(cmd, err)
			}
			engine, err := docker.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer engine.Close()
			if self {
				ref, err := engine.OwnImage(cmd.Context(), sunder.BuildInfo()["sunder"], cmd.ErrOrStderr())
				if err != nil {
					return err
				}
				fmt.Fprintf(cmd.OutOrStdout(), "%s is ready\n", ref)
			}
			for _, r := range recipes {
				if err := buildImage(cmd, engine, r, force); err != nil {
					return err
				}
			}
			return nil
		},
	}
	cmd.Flags().BoolVar(&force, "force", false, "rebuild even if the image exists")
	return cmd
}

func buildImage(cmd *cobra.Command, engine *docker.Engine, r programs.Recipe, force bool) error {
	ctx := cmd.Context()
	if _, ok, err := engine.HasImage(ctx, r.Ref()); err != nil {
		return err
	} else if ok && !force {
		fmt.Fprintf(cmd.OutOrStdout(), "%s is ready\n", r.Ref())
		return nil
	}
	program, err := programs.Program(ctx, r, engine.Arch(), force, cmd.ErrOrStderr())
	if err != nil {
		return err
	}
	if err := engine.Import(ctx, r.Ref(), program, r.Path, r.Name+" "+r.Version+" from "+r.Module); err != nil {
		return err
	}
	fmt.Fprintf(cmd.OutOrStdout(), "%s was built\n", r.Ref())
	return nil
}
