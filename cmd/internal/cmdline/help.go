package cmdline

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

// HelpWidth is the width of help and lists when the output is not a terminal. Help texts are written to fit it.
const HelpWidth = 80

// HelpPrinter returns a printer that always wraps.
func HelpPrinter(w io.Writer) console.Printer {
	p := console.New(w)
	p.Width = cmp.Or(p.Width, HelpWidth)
	return p
}

// Group is a section of the main help.
type Group struct {
	Title    string
	Commands []*cobra.Command
}

// PrintUsage prints the part of a command's help that follows its description. Subcommands that are in none of the
// groups are listed last.
func PrintUsage(cmd *cobra.Command, groups []Group) console.Printer {
	p := HelpPrinter(cmd.OutOrStderr())
	use := cmd.UseLine()
	if !cmd.HasParent() {
		use = cmd.Name() + " COMMAND [flags]"
	}
	fmt.Fprintf(p, "Usage:\n  %s\n", use)
	if cmd.HasExample() {
		fmt.Fprintf(p, "\nExamples:\n%s\n", cmd.Example)
	}
	rest := Group{"Commands", slices.DeleteFunc(slices.Clone(cmd.Commands()), func(c *cobra.Command) bool {
		return slices.ContainsFunc(groups, func(g Group) bool { return slices.Contains(g.Commands, c) })
	})}
	if len(groups) > 0 {
		rest.Title = "Other commands"
	}
	for _, g := range append(slices.Clip(groups), rest) {
		var rows []console.Row
		for _, c := range g.Commands {
			if !c.Hidden {
				rows = append(rows, console.Row{Name: fmt.Sprintf("%-10s", c.Name()), Text: c.Short})
			}
		}
		PrintSection(p, g.Title, rows)
	}
	return p
}

// PrintSection prints a table under a title, or nothing if it has no rows.
func PrintSection(p console.Printer, title string, rows []console.Row) {
	if len(rows) > 0 {
		fmt.Fprintf(p, "\n%s:\n", title)
		p.Table(rows)
	}
}

// FlagRows describes the visible flags.
func FlagRows(flags *pflag.FlagSet) (rows []console.Row) {
	flags.VisitAll(func(f *pflag.Flag) {
		if !f.Hidden && f.Name != "help" {
			rows = append(rows, FlagRow(f, DefaultOf(f)))
		}
	})
	return rows
}

// FlagRow describes a flag. An empty default is not shown.
func FlagRow(f *pflag.Flag, defaultValue string) console.Row {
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

// DefaultOf returns a flag's default, or "" if that is the zero value.
func DefaultOf(f *pflag.Flag) string {
	if slices.Contains([]string{"0", "0s", "false"}, f.DefValue) {
		return ""
	}
	return strings.Trim(f.DefValue, "[]")
}

// Join lists names with commas.
func Join[S ~string](names []S) string {
	words := make([]string, len(names))
	for i, name := range names {
		words[i] = string(name)
	}
	return strings.Join(words, ", ")
}
