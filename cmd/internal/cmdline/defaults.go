package cmdline

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/yamlfile"
)

// DefaultsFile has the [defaultFlags] of the working directory, so that a team can share them.
const DefaultsFile = "sunder.yaml"

// defaultFlags are default flags for the commands that you run in the file's directory. Each command has a section,
// which maps flags without their dashes to a value or a list of values. The command line takes precedence. "repeat",
// "shrink", and the runs of a suite, score or search ignore the file.
//
//	run:
//	  target: ./mydb.yaml
//	  nodes: 3
//	  mix: read=50,write=50
type defaultFlags map[string]map[string]defaultValues

// ApplyDefaults sets the flags that the file has and the command line does not. Nodes, and runs that a suite, score or
// shrink starts, ignore the file.
func ApplyDefaults(cmd *cobra.Command, _ []string) error {
	isNode := os.Getenv(node.WatchdogEnv) != ""
	if isNode || os.Getenv(child.OwnFlagsEnv) != "" {
		return nil
	}
	var sections defaultFlags
	doc, err := yamlfile.Load(DefaultsFile, &sections)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return Usage(cmd, err)
	}
	for name := range sections {
		if found, _, err := cmd.Root().Find([]string{name}); err != nil || found == cmd.Root() {
			return Usage(cmd, doc.Wrap(name, fmt.Errorf("there is no command %q", name)))
		}
	}
	section := sections[cmd.Name()]
	for _, name := range inFileOrder(doc, cmd.Name(), slices.Sorted(maps.Keys(section))) {
		wrong := func(err error) error { return Usage(cmd, doc.Wrap(cmd.Name()+"."+name, err)) }
		flag := cmd.Flags().Lookup(name)
		if flag == nil {
			return wrong(fmt.Errorf("'%s' has no flag --%s", cmd.CommandPath(), name))
		}
		if other := cmd.Flags().Lookup(yieldsTo[name]); flag.Changed || other != nil && other.Changed {
			continue
		}
		switch values := section[name]; {
		case values.nested:
			return wrong(errors.New(`expected a word, a number or a list of them; write pairs in quotes, such as "name=value"`))
		case values.words == nil:
			return wrong(errors.New("the value is missing"))
		}
		for _, word := range section[name].words {
			if err := cmd.Flags().Set(name, word); err != nil {
				return wrong(err)
			}
		}
	}
	return nil
}

// WithoutDefaults makes a command ignore the file, so that a mistake in it cannot stop a node or a shutdown.
func WithoutDefaults(cmd *cobra.Command) *cobra.Command {
	cmd.PersistentPreRunE = func(*cobra.Command, []string) error { return nil }
	return cmd
}

// yieldsTo maps a flag of the file to a conflicting flag that overrides it when given on the command line.
var yieldsTo = map[string]string{"nemesis": "schedule", "hold": "schedule", "rest": "schedule", "rate": "load"}

// defaultValues are the values of a flag in the file. A wrong one is an error only for the command that would use it.
type defaultValues struct {
	words  []string
	nested bool
}

// UnmarshalYAML is called by [yamlfile.Document.Decode].
func (v *defaultValues) UnmarshalYAML(decode func(any) error) error {
	v.words = make([]string, 1)
	if decode(&v.words[0]) != nil {
		v.nested = decode(&v.words) != nil
	}
	return nil
}

// inFileOrder sorts the keys of a section by their positions.
func inFileOrder(doc *yamlfile.Document, section string, keys []string) []string {
	at := map[string][]int{}
	for _, key := range keys {
		line, column := doc.Locate(section + "." + key)
		at[key] = []int{line, column}
	}
	slices.SortStableFunc(keys, func(a, b string) int { return slices.Compare(at[a], at[b]) })
	return keys
}
