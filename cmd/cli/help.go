package cli

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/sunder-dev/sunder/cmd/internal/console"
)

// helpWidth is the width of help and lists when the output is not a terminal. Help texts are written to fit it.
const helpWidth = 80

// helpPrinter returns a printer that always wraps.
func helpPrinter(w io.Writer) console.Printer {
	p := console.New(w)
	p.Width = cmp.Or(p.Width, helpWidth)
	return p
}

// commandGroup is a section of the main help.
type commandGroup struct {
	title    string
	commands []*cobra.Command
}

// printUsage prints the part of a command's help that follows its description. Subcommands that are in none of the
// groups are listed last.
func printUsage(cmd *cobra.Command, groups []commandGroup) console.Printer {
	p := helpPrinter(cmd.OutOrStderr())
	use := cmd.UseLine()
	if !cmd.HasParent() {
		use = cmd.Name() + " COMMAND [flags]"
	}
	fmt.Fprintf(p, "Usage:\n  %s\n", use)
	if cmd.HasExample() {
		fmt.Fprintf(p, "\nExamples:\n%s\n", cmd.Example)
	}
	rest := commandGroup{"Commands", slices.DeleteFunc(slices.Clone(cmd.Commands()), func(c *cobra.Command) bool {
		return slices.ContainsFunc(groups, func(g commandGroup) bool { return slices.Contains(g.commands, c) })
	})}
	if len(groups) > 0 {
		rest.title = "Other commands"
	}
	for _, g := range append(slices.Clip(groups), rest) {
		var rows []console.Row
		for _, c := range g.commands {
			if !c.Hidden {
				rows = append(rows, console.Row{Name: fmt.Sprintf("%-10s", c.Name()), Text: c.Short})
			}
		}
		printSection(p, g.title, rows)
	}
	return p
}

// printSection prints a table under a title, or nothing if it has no rows.
func printSection(p console.Printer, title string, rows []console.Row) {
	if len(rows) > 0 {
		fmt.Fprintf(p, "\n%s:\n", title)
		p.Table(rows)
	}
}

func flagRows(flags *pflag.FlagSet) (rows []console.Row) {
	flags.VisitAll(func(f *pflag.Flag) {
		if !f.Hidden && f.Name != "help" {
			rows = append(rows, flagRow(f, defaultOf(f)))
		}
	})
	return rows
}

// flagRow describes a flag. An empty default is not shown.
func flagRow(f *pflag.Flag, defaultValue string) console.Row {
	kind, text := pflag.UnquoteUsage(f)
	name := strings.TrimSpace("--" + f.Name + " " + kind)
	if f.Shorthand != "" {
		name = "-" + f.Shorthand + ", " + name
	}
	if defaultValue != "" {
		text += " (default " + defaultValue + ")"
	}
	return console.Row{Name: name, Text: text}
}

// defaultOf returns a flag's default, or "" if that is the zero value.
func defaultOf(f *pflag.Flag) string {
	if slices.Contains([]string{"0", "0s", "false"}, f.DefValue) {
		return ""
	}
	return strings.Trim(f.DefValue, "[]")
}
