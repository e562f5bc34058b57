package setup

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	sunder "github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness/fleet/docker"
)

// ImagesCommand returns 'sunder images'.
func ImagesCommand(targets targetset.Set) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "images",
		Short: "List or build container images of servers",
		Long: `List the images that sunder built. A run in containers builds or pulls the
image that it needs, unless --image names one. Only sunder's images have clock
faults, --speed and failpoints. For redis and zookeeper, it makes an image from
the program installed on this machine.`,
		Example: `  sunder images
  sunder images build etcd     # the default version
  sunder images build etcd@v3.5.35 consul`,
		Args: cmdline.Arguments(cobra.NoArgs),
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
	cmd.AddCommand(newImagesBuildCommand(targets))
	return cmd
}

func newImagesBuildCommand(targets targetset.Set) *cobra.Command {
	var force bool
	cmd := &cobra.Command{
		Use:   "build TARGET[@VERSION]...",
		Short: "Build images from source, ahead of a run",
		Long: `Build servers as 'sunder build' does, and make images that contain only the
program. Images that are up to date are not rebuilt.

Consul is MPL-2.0 up to 1.16.3 and BUSL 1.1 after that: fine for testing, not
for redistribution.`,
		Example: `  sunder images build etcd consul raft
  sunder images build etcd@v3.5.35`,
		Args: cmdline.Arguments(cobra.MinimumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			recipes, self, err := recipesOf(targets, args)
			if err != nil {
				return cmdline.Usage(cmd, err)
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
				built, err := engine.BuildImage(cmd.Context(), r, force, cmd.ErrOrStderr())
				if err != nil {
					return err
				}
				state := "is ready"
				if built {
					state = "was built"
				}
				fmt.Fprintln(cmd.OutOrStdout(), r.Ref(), state)
			}
			return nil
		},
	}
	cmd.Flags().BoolVar(&force, "force", false, "rebuild even if the image exists")
	return cmd
}
