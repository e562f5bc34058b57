package cli

import (
	"fmt"

	"github.com/spf13/pflag"
)

// checkFormat is --format of sunder check; it implements [pflag.Value]. It selects the output format, as in all
// commands. It also accepts the names of input formats that it had before --input existed.
type checkFormat struct {
	*outputFormat
	input *inputFormat
}

func (f checkFormat) add(flags *pflag.FlagSet) {
	f.outputFormat.add(flags)
	flags.Lookup("format").Value = f
}

func (f checkFormat) Set(name string) error {
	switch inputFormat(name) {
	case formatAuto, formatSunder, formatJepsen, formatLog:
		return f.input.Set(name)
	}
	if err := f.outputFormat.Set(name); err != nil {
		return fmt.Errorf("%w; --input names the format of the history", err)
	}
	return nil
}
