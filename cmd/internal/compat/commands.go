package compat

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Commands lists a command and all below it, hidden ones too: their aliases, the numbers of arguments that they
// accept, and their flags.
func Commands(cmd *cobra.Command) (lines []string) {
	if !cmd.HasParent() { // cobra adds these only when it executes
		cmd.InitDefaultCompletionCmd()
		cmd.InitDefaultHelpCmd()
		cmd.InitDefaultVersionFlag()
	}
	path := cmd.CommandPath()
	lines = append(lines, "command "+path)
	for _, alias := range cmd.Aliases { // so a command can be renamed if its old name stays as an alias
		lines = append(lines, "command "+strings.TrimSuffix(path, cmd.Name())+alias)
	}
	const mostArguments = 3
	for n := range mostArguments + 1 {
		if cmd.ValidateArgs(slices.Repeat([]string{"argument"}, n)) == nil {
			lines = append(lines, fmt.Sprintf("arguments %s %d", path, n))
		}
	}
	add := func(f *pflag.Flag) {
		flag := path + " --" + f.Name
		lines = append(lines, "flag "+flag+" "+Kind(f))
		if f.Shorthand != "" {
			lines = append(lines, "shorthand "+flag+" -"+f.Shorthand)
		}
		if _, ok := f.Value.(pflag.SliceValue); ok || f.Value.Type() == "stringToString" {
			lines = append(lines, "repeatable "+flag)
		}
	}
	cmd.LocalFlags().VisitAll(add)
	cmd.InheritedFlags().VisitAll(add)
	for _, below := range cmd.Commands() {
		lines = append(lines, Commands(below)...)
	}
	return lines
}

// Kind returns the syntax of a flag's value: bool, int, uint, float, duration, or text for all else.
func Kind(f *pflag.Flag) string {
	kind := strings.TrimRight(f.Value.Type(), "0123456789")
	if slices.Contains([]string{"bool", "int", "uint", "float", "duration"}, kind) {
		return kind
	}
	return "text"
}
