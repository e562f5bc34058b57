package cli

import (
	"fmt"

	"github.com/spf13/pflag"

	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/input"
)

// checkFormat is --format of sunder check; it implements [pflag.Value]. It selects the output format, as in all
// commands. It also accepts the names of input formats that it had before --input existed.
type checkFormat struct {
	*cmdline.Format
	from *input.Format
}

func (f checkFormat) add(flags *pflag.FlagSet) {
	f.Format.Add(flags)
	flags.Lookup("format").Value = f
}

func (f checkFormat) Set(name string) error {
	switch input.Format(name) {
	case input.Auto, input.Sunder, input.Jepsen, input.Log:
		return f.from.Set(name)
	}
	if err := f.Format.Set(name); err != nil {
		return fmt.Errorf("%w; --input names the format of the history", err)
	}
	return nil
}
