// Package suggest builds the error messages for mistyped names.
package suggest

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// synonyms maps the words of other tools to sunder's commands, flags and faults.
var synonyms = map[string][]string{
	"test":          {"run"},
	"diff":          {"compare"},
	"crash":         {"kill"},
	"freeze":        {"pause"},
	"netsplit":      {"partition"},
	"--duration":    {"--time-budget", "--time-limit"},
	"--faults":      {"--nemesis"},
	"--concurrency": {"--clients", "--jobs"},
	"--output":      {"--out"},
	"--docker":      {"--fleet docker"},
	"--containers":  {"--fleet docker"},
	"--netns":       {"--fleet netns"},
	"--local":       {"--fleet local"},
	"--ssh":         {"--fleet ssh"},
	"--json":        {"--format json"},
}

// DidYouMean returns the end of an error message that suggests the names close to a mistyped one:
// "; did you mean etcd?". It is empty if no name is close in meaning or in spelling.
func DidYouMean(typed string, names []string) string {
	among := &cobra.Command{SuggestionsMinimumDistance: 2} // cobra exports its edit distance only for commands
	for _, name := range names {
		among.AddCommand(&cobra.Command{Use: name, Run: func(*cobra.Command, []string) {}})
	}

	near := slices.DeleteFunc(slices.Clone(synonyms[typed]), func(synonym string) bool {
		name, _, _ := strings.Cut(synonym, " ")
		return !slices.Contains(names, name)
	})
	if len(near) == 0 {
		near = among.SuggestionsFor(typed)
	}
	if len(near) == 0 || typed == "" {
		return ""
	}
	slices.Sort(near)
	return "; did you mean " + strings.Join(near, " or ") + "?"
}

// Unknown returns the error for an unknown name. It suggests close names, or else lists the known ones.
func Unknown(kind, name string, known []string) error {
	return fmt.Errorf("unknown %s %q%s", kind, name,
		cmp.Or(DidYouMean(name, known), "; use one of "+strings.Join(known, ", ")))
}

// Find returns the named entry, or the error of [Unknown].
func Find[E any](kind string, entries map[string]E, name string) (E, error) {
	entry, ok := entries[name]
	if !ok {
		return entry, Unknown(kind, name, slices.Sorted(maps.Keys(entries)))
	}
	return entry, nil
}
