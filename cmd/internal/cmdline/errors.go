// Package cmdline has what all commands share: usage errors and exit codes, help, common flags, the file of defaults,
// and signals.
package cmdline

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/sunder-dev/sunder/cmd/internal/suggest"
)

// Subcommands rejects the arguments of a command that only has subcommands, and suggests one of those.
func Subcommands(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	var names []string
	for _, c := range cmd.Commands() {
		if !c.Hidden {
			names = append(names, c.Name())
		}
	}
	return Usage(cmd, fmt.Errorf("there is no command %q%s", args[0], suggest.DidYouMean(args[0], names)))
}

// WrongFlag turns an error in the flags into a usage error, and suggests a flag for a mistyped one.
func WrongFlag(cmd *cobra.Command, err error) error {
	if unknown, ok := errors.AsType[*pflag.NotExistError](err); ok && unknown.GetSpecifiedShortnames() == "" {
		var names []string
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			if !f.Hidden {
				names = append(names, "--"+f.Name)
			}
		})
		typed := "--" + unknown.GetSpecifiedName()
		if strings.Contains(typed, "conf") && slices.Contains(names, "--server-config") { // as in --config-file
			typed = "--server-config"
		}
		err = fmt.Errorf("%w%s", err, suggest.DidYouMean(typed, names))
	}
	if bad, ok := errors.AsType[*pflag.InvalidValueError](err); ok && isPadded(bad.GetFlag(), bad.GetValue()) {
		err = fmt.Errorf("--%s %s: a leading zero makes a number octal; write %s",
			bad.GetFlag().Name, bad.GetValue(), strings.TrimLeft(bad.GetValue(), "0"))
	}
	return Usage(cmd, err)
}

// Arguments turns a wrong number of arguments into a usage error that shows the correct form.
func Arguments(check cobra.PositionalArgs) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if check(cmd, args) != nil {
			return Usage(cmd, fmt.Errorf("wrong number of arguments (%d); the form is '%s'",
				len(args), strings.TrimSuffix(cmd.UseLine(), " [flags]")))
		}
		return nil
	}
}

// UsageError is a mistake in the arguments of a command.
type UsageError struct {
	Command string
	err     error
}

func (e UsageError) Error() string { return e.err.Error() }

func (e UsageError) Unwrap() error { return e.err }

// Usage marks an error as a [UsageError].
func Usage(cmd *cobra.Command, err error) error { return UsageError{cmd.CommandPath(), err} }

// ExitCode is an error that only sets the exit code. Its message has already been printed.
type ExitCode int

func (c ExitCode) Error() string { return fmt.Sprintf("exit code %d", int(c)) }
