package setup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	sunder "github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/harness/fleet/docker"
	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/foreign"
)

// CleanCommand returns 'sunder clean'.
func CleanCommand(fleets map[string]provider.Entry) *cobra.Command {
	return &cobra.Command{
		Use:   "clean",
		Short: "Remove containers, networks and images left by killed runs",
		Long: `Remove the containers, networks and volumes of runs that were killed (kill -9),
and the node images of other sunder builds. Running tests are not touched. You
rarely need this: a run cleans up when it ends, and a run in containers also
cleans up before it starts, except after runs with another cache directory.

Also say how much room runs and built servers take, and how to free it.`,
		Example: `  sunder clean`,
		Args:    cmdline.Arguments(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			var all []string
			var errs []error
			for _, name := range slices.Sorted(maps.Keys(fleets)) {
				if clean := fleets[name].Clean; clean != nil {
					removed, err := clean(cmd.Context())
					all, errs = append(all, removed...), append(errs, err)
				}
			}
			err := errors.Join(errs...)
			for _, line := range all {
				fmt.Fprintln(cmd.OutOrStdout(), line)
			}
			if err == nil && len(all) == 0 {
				fmt.Fprintln(cmd.OutOrStdout(), "there is nothing to remove")
			}
			printRoom(cmd.Context(), cmd.OutOrStdout())
			return err
		},
	}
}

// printRoom prints the size of everything that 'sunder clean' keeps, and the command that removes it.
func printRoom(ctx context.Context, w io.Writer) {
	fmt.Fprintln(w, "\nThese stay. To free their room, run the commands while no test is running.")
	line := func(what string, bytes int64, err error, command string) {
		if err != nil {
			fmt.Fprintf(w, "%-9s not measured: %v\n", what, err)
			return
		}
		fmt.Fprintf(w, "%-9s %7.1f MB  %s\n", what, float64(bytes)/1e6, command)
	}

	bytes, err := sizeOf(sunder.DefaultOut)
	line("runs", bytes, err, "rm -r "+sunder.DefaultOut)
	if cache, err := os.UserCacheDir(); err == nil { // without one, nothing was built
		for _, name := range []string{"programs", "checkouts"} {
			dir := filepath.Join(cache, "sunder", name)
			bytes, err := sizeOf(dir)
			line(name, bytes, err, "rm -r "+foreign.Quote(dir))
		}
	}
	bytes, err = sizeOfImages(ctx)
	line("images", bytes, err, "docker image prune --all --filter label=sunder.image")
}

// sizeOf returns the size of the files in a directory, or 0 if there is none.
func sizeOf(dir string) (bytes int64, err error) {
	err = fs.WalkDir(os.DirFS(dir), ".", func(_ string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			var info fs.FileInfo
			if info, err = d.Info(); err == nil {
				bytes += info.Size()
			}
		}
		if errors.Is(err, fs.ErrNotExist) { // also if a run has just removed it
			return nil
		}
		return err
	})
	return bytes, err
}

func sizeOfImages(ctx context.Context) (bytes int64, err error) {
	engine, err := docker.Connect(ctx)
	if err != nil {
		return 0, errors.New("no container engine answers")
	}
	defer engine.Close()
	images, err := engine.Images(ctx)
	for _, i := range images {
		bytes += i.Bytes
	}
	return bytes, err
}
