package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/spf13/cobra"

	"github.com/sunder-dev/sunder/cmd/child"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/yamlfile"
)

// defaultsFile, in the working directory, sets the defaults of flags for each command, so that a team can share them:
//
//	run:
//	  target: ./mydb.yaml
//	  nodes: 3
//	  mix: read=50,write=50
const defaultsFile = "sunder.yaml"

// applyDefaults sets the flags that the file has and the command line does not. Nodes, and runs that a suite, score or
// shrink starts, ignore the file.
func (a app) applyDefaults(cmd *cobra.Command, _ []string) error {
	isNode := os.Getenv(harness.WatchdogEnv) != ""
	if isNode || os.Getenv(child.OwnFlagsEnv) != "" {
		return nil
	}
	text, err := yamlfile.Read(defaultsFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		text, err = yamlfile.Check(defaultsFile, text)
	}
	if err != nil {
		return usage(cmd, err)
	}
	var sections map[string]yaml.MapSlice
	if err := yaml.Unmarshal(text, &sections); err != nil {
		return usage(cmd, fmt.Errorf("%s: %s", defaultsFile, strings.TrimSpace(yaml.FormatError(err, false, true))))
	}
	for name := range sections {
		if found, _, err := cmd.Root().Find([]string{name}); err != nil || found == cmd.Root() {
			return usage(cmd, placeOf(text, name, fmt.Errorf("there is no command %q", name)))
		}
	}
	for _, item := range sections[cmd.Name()] {
		name := fmt.Sprint(item.Key)
		flag := cmd.Flags().Lookup(name)
		if flag == nil {
			return usage(cmd, placeOf(text, cmd.Name()+"."+name,
				fmt.Errorf("'%s' has no flag --%s", cmd.CommandPath(), name)))
		}
		if other := cmd.Flags().Lookup(yieldsTo[name]); flag.Changed || other != nil && other.Changed {
			continue
		}
		values, isList := item.Value.([]any)
		if !isList {
			values = []any{item.Value}
		}
		for _, value := range values {
			if err := scalarValue(value); err != nil {
				return usage(cmd, placeOf(text, cmd.Name()+"."+name, err))
			}
			if err := cmd.Flags().Set(name, fmt.Sprint(value)); err != nil {
				return usage(cmd, placeOf(text, cmd.Name()+"."+name, err))
			}
		}
	}
	return nil
}

// withoutDefaults makes a command ignore the file, so that a mistake in it cannot stop a node or a shutdown.
func withoutDefaults(cmd *cobra.Command) *cobra.Command {
	cmd.PersistentPreRunE = func(*cobra.Command, []string) error { return nil }
	return cmd
}

// yieldsTo maps a flag of the file to a conflicting flag that overrides it when given on the command line.
var yieldsTo = map[string]string{"nemesis": "schedule", "hold": "schedule", "rest": "schedule", "rate": "load"}

func scalarValue(value any) error {
	switch value.(type) {
	case string, bool, int, int64, uint64, float64:
		return nil
	case nil:
		return errors.New("the value is missing")
	}
	return errors.New(`expected a word, a number or a list of them; write pairs in quotes, such as "name=value"`)
}

// placeOf adds the position in the file to an error.
func placeOf(text []byte, path string, err error) error {
	if line, column := yamlfile.Locate(text, path); line > 0 {
		return fmt.Errorf("%s:%d:%d: %s: %w", defaultsFile, line, column, path, err)
	}
	return fmt.Errorf("%s: %s: %w", defaultsFile, path, err)
}
