package cli

import (
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
)

// completions returns the values that a shell offers for each flag.
func (a app) completions() map[string][]string {
	var bugs []string
	for _, b := range a.targets().Bugs() {
		bugs = append(bugs, b.Name+"\t"+b.About)
	}
	return map[string][]string{
		"target":   sorted(a.Targets),
		"fleet":    append(sorted(a.Fleets), spec.FleetAuto),
		"workload": sorted(a.Workloads),
		"nemesis":  spec.NemesisNames(a.Nemeses),
		"profile":  sorted(spec.Profiles),
		"load":     {spec.LoadSteady, spec.LoadVariable},
		"bug":      bugs,
		"checker":  sorted(a.Checkers),
		"format":   {string(cmdline.Text), string(cmdline.JSON)},
	}
}

// registerCompletions registers the completions of those flags that a command has.
func registerCompletions(cmd *cobra.Command, completions map[string][]string) {
	for name, values := range completions {
		if cmd.Flags().Lookup(name) == nil {
			continue
		}
		what := cobra.ShellCompDirectiveNoFileComp
		if name == "target" { // may also be a file
			what = cobra.ShellCompDirectiveDefault
		}
		if err := cmd.RegisterFlagCompletionFunc(name, cobra.FixedCompletions(values, what)); err != nil {
			panic(err) // the flag exists, and has no other completion
		}
	}
}

func sorted[E any](entries map[string]E) []string { return slices.Sorted(maps.Keys(entries)) }
