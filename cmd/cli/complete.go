package cli

import (
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
)

// complete registers shell completions for the values of a command's flags.
func (a app) complete(cmd *cobra.Command) {
	var bugs []string
	for _, b := range a.targets().Bugs() {
		bugs = append(bugs, b.Name+"\t"+b.About)
	}
	all := map[string][]string{
		"target":   sorted(a.Targets),
		"fleet":    append(sorted(a.Fleets), spec.FleetAuto),
		"workload": sorted(a.Workloads),
		"nemesis":  spec.NemesisNames(a.Nemeses),
		"profile":  sorted(spec.Profiles),
		"load":     {spec.LoadSteady, spec.LoadTides},
		"bug":      bugs,
		"checker":  sorted(a.Checkers),
		"format":   {string(cmdline.Text), string(cmdline.JSON)},
	}
	for name, values := range all {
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
