package cli

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
)

// flagGroup is a section of the help of run and up.
type flagGroup struct{ title, flags string }

// runFlagGroups lists all flags of run and up, and the main options of catalogue entries. The help describes the
// first group, and only names the flags of the others unless --verbose is given.
var runFlagGroups = []flagGroup{
	{"Common flags", "detach target workload nemesis time-limit nodes seed fleet target-flag bug fail-fast out verbose"},
	{"Deployment", "server-config tls auth source program hosts attach dry-run"},
	{"Load", "clients load rate roam canaries op-timeout"},
	{"Faults", "hold rest schedule ledger"},
	{"Cluster", "profile restore speed stock-timeouts sites sites-apart launch-timeout recover-timeout"},
	{"Checking", "expect threshold known-bugs accept consistency-model min-rate engine check-timeout check-memory " +
		"fail-fast-on"},
	{"Output", "format quiet lesson"},
}

// usage prints the flags of run or up. Cobra has parsed the command line by then, so the help can add the options of
// the target, workloads and fleet that it names.
func (f *runFlags) usage(cmd *cobra.Command) error {
	p, flags, defaults := cmdline.PrintUsage(cmd, nil), cmd.Flags(), f.profileDefaults()
	describe := func(flag *pflag.Flag) console.Row {
		if f.spec.Parts.Applies(flag.Name, f.spec.Workload) && defaults[flag.Name] != "" {
			return cmdline.FlagRow(flag, defaults[flag.Name])
		}
		return cmdline.FlagRow(flag, cmdline.DefaultOf(flag))
	}
	var more []console.Row
	for i, g := range runFlagGroups {
		var rows []console.Row
		for name := range strings.FieldsSeq(g.flags) {
			if flag := flags.Lookup(name); flag != nil {
				rows = append(rows, describe(flag))
			}
		}
		if i == 0 || f.verbose {
			cmdline.PrintSection(p, g.title, rows)
		} else {
			more = append(more, console.Row{Name: g.title, Text: "--" + strings.ReplaceAll(g.flags, " ", " --")})
		}
	}
	cmdline.PrintSection(p, "More flags, which --help --verbose describes", more)

	target, _, _ := strings.Cut(f.spec.Target, "@")
	named := slices.Concat(spec.Owners("workload", f.spec.Workload), spec.Owners("target", target),
		spec.Owners("fleet", f.spec.Fleet))
	named = slices.DeleteFunc(named, func(o spec.Owner) bool { return !flags.Changed(o.Kind) })
	for _, o := range named {
		var rows []console.Row
		if declared := f.spec.Parts.Declared[o]; declared != nil {
			declared.VisitAll(func(flag *pflag.Flag) { rows = append(rows, describe(flag)) })
		}
		cmdline.PrintSection(p, "Options of "+o.String(), rows)
	}
	fmt.Fprintln(p)
	p.Linef("To see the options of a target, workload or fleet, name it: '%s --target etcd --help'. "+
		"'sunder list' shows all names.", cmd.CommandPath())
	return nil
}

// profileDefaults returns the defaults that the profile sets, for the help. It tries several seeds to distinguish
// constant defaults from randomized ones.
func (f *runFlags) profileDefaults() map[string]string {
	const seeds = 20
	p, ok := spec.Profiles[f.spec.Profile]
	if !ok {
		return nil
	}
	name, _, _ := strings.Cut(f.spec.Target, "@")
	defaults := map[string]string{}
	for seed := range uint64(seeds) {
		for flag, value := range p.Settings(seed, f.Targets[name]) {
			defaults[flag] = cmp.Or(defaults[flag], value)
			if defaults[flag] != value {
				defaults[flag] = "randomized"
			}
		}
	}
	if f.spec.Manual {
		delete(defaults, "workload")
		maps.Copy(defaults, upDefaults)
	}
	return defaults
}
