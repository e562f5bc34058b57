package cmdline

import (
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Format is the value of --format; it implements [pflag.Value].
type Format string

// The output formats.
const (
	Text Format = "text"
	JSON Format = "json"
)

// Add declares --format, which means the same in all commands.
func (f *Format) Add(flags *pflag.FlagSet) {
	*f = Text
	flags.Var(f, "format", "format of the standard output: text or json")
}

func (f *Format) String() string { return string(*f) }
func (f *Format) Type() string   { return "string" }

func (f *Format) Set(text string) error {
	*f = Format(text)
	if *f != Text && *f != JSON {
		return fmt.Errorf("use %s or %s", Text, JSON)
	}
	return nil
}

// ShardUsage is the help of --shard.
const ShardUsage = "run only the i-th of n parts, as i/n; write i+1/n if i counts from 0"

// ParseShard parses i/n or i+1/n. The second form is for schedulers that count from 0 and substitute the index into the
// Arguments without a shell, as Kubernetes does.
func ParseShard(text string) (i, n int, err error) {
	if _, err = fmt.Sscanf(text+"\n", "%d/%d\n", &i, &n); err != nil {
		_, err = fmt.Sscanf(text+"\n", "%d+1/%d\n", &i, &n)
		i++
	}
	if err != nil || i < 1 || i > n {
		return 0, 0, fmt.Errorf("--shard must be i/n with i from 1 to n, or i+1/n with i from 0 to n-1, got %q", text)
	}
	return i, n, nil
}

// SetDefaults changes the defaults of some flags of a command.
func SetDefaults(cmd *cobra.Command, defaults map[string]string) {
	for name, value := range defaults {
		flag := cmd.Flags().Lookup(name)
		if err := flag.Value.Set(value); err != nil {
			panic(err) // a bug in the table
		}
		flag.DefValue = value
	}
}
