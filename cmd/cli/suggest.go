package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/sunder-dev/sunder/cmd/internal/spec"
	"github.com/sunder-dev/sunder/cmd/internal/suggest"
)

// subcommands rejects the arguments of a command that only has subcommands, and suggests one of those.
func subcommands(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	var names []string
	for _, c := range cmd.Commands() {
		if !c.Hidden {
			names = append(names, c.Name())
		}
	}
	return usage(cmd, fmt.Errorf("there is no command %q%s", args[0], suggest.DidYouMean(args[0], names)))
}

// wrongFlag turns an error in the flags into a usage error, and suggests a flag for a mistyped one.
func wrongFlag(cmd *cobra.Command, err error) error {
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
	return usage(cmd, err)
}

// arguments turns a wrong number of arguments into a usage error that shows the correct form.
func arguments(check cobra.PositionalArgs) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if check(cmd, args) != nil {
			return usage(cmd, fmt.Errorf("wrong number of arguments (%d); the form is '%s'",
				len(args), strings.TrimSuffix(cmd.UseLine(), " [flags]")))
		}
		return nil
	}
}

// noRunArguments rejects the arguments of run and up. An argument is usually a value whose flag was left out.
func (a app) noRunArguments(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	flag, value := "target", args[0]
	name := value[:strings.IndexAny(value+"@", "@:,+=")]
	_, isTarget := a.Targets[name]
	_, isWorkload := a.Workloads[name]
	switch {
	case isTarget || a.described(value):
	case isWorkload:
		flag = "workload"
	case slices.Contains(spec.NemesisNames(a.Nemeses), name):
		flag = "nemesis"
	case slices.ContainsFunc(a.planted(), func(b plantedBug) bool { return b.Name == name }):
		flag = "bug"
	default:
		return usage(cmd, fmt.Errorf("'%s' takes only flags, but got %q; name the system under test with --target",
			cmd.CommandPath(), value))
	}
	return usage(cmd, fmt.Errorf("'%[1]s' takes only flags; did you mean '%[1]s --%s %s'?",
		cmd.CommandPath(), flag, value))
}
