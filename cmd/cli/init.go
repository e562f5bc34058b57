package cli

import (
	_ "embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/harness/foreign"
)

//go:embed init.yaml
var targetTemplate []byte

func newInitCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "init [FILE]",
		Short: "Write a commented target file for a system of your own",
		Long: `Write a target file, which tells sunder how to start and call your system. Edit
it, and try it with 'sunder doctor --target FILE'. The default is target.yaml.
An existing file is not overwritten.`,
		Example: "  sunder init mydb.yaml",
		Args:    cmdline.Arguments(cobra.MaximumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			path := append(args, "target.yaml")[0]
			if ext := filepath.Ext(path); ext != ".yaml" && ext != ".yml" {
				return cmdline.Usage(cmd, fmt.Errorf("the name of a target file must end in .yaml, got %q", path))
			}
			if filepath.Base(path) == cmdline.DefaultsFile {
				return cmdline.Usage(cmd, fmt.Errorf("%s is for the defaults of flags; choose another name", cmdline.DefaultsFile))
			}
			file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
			if errors.Is(err, fs.ErrExist) {
				err = fmt.Errorf("%s already exists; choose another name", path)
			}
			if err != nil {
				return cmdline.Usage(cmd, err)
			}
			_, err = file.Write(targetTemplate)
			if err = errors.Join(err, file.Close()); err != nil {
				return err
			}
			fmt.Fprintf(cmd.OutOrStdout(), "Wrote %s. Edit it, then run: sunder doctor --target %s\n", path, foreign.Quote(path))
			return nil
		},
	}
}
