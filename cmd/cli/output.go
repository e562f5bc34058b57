package cli

import (
	"fmt"

	"github.com/spf13/pflag"
)

// outputFormat is the value of --format; it implements [pflag.Value].
type outputFormat string

const (
	printedText outputFormat = "text"
	printedJSON outputFormat = "json"
)

// add declares --format, which means the same in all commands.
func (f *outputFormat) add(flags *pflag.FlagSet) {
	*f = printedText
	flags.Var(f, "format", "format of the standard output: text or json")
}

func (f *outputFormat) String() string { return string(*f) }
func (f *outputFormat) Type() string   { return "string" }

func (f *outputFormat) Set(text string) error {
	if *f = outputFormat(text); *f != printedText && *f != printedJSON {
		return fmt.Errorf("use %s or %s", printedText, printedJSON)
	}
	return nil
}
