package cli

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/sunder-dev/sunder/cmd/internal/spec"
	"github.com/sunder-dev/sunder/harness"
)

// entryOptions exposes the options of all catalogue entries as flags of one command. If several entries have an option
// of the same name, the flag sets all of them.
type entryOptions struct {
	flags     *pflag.FlagSet
	owners    map[string][]spec.Owner       // by flag
	declared  map[spec.Owner]*pflag.FlagSet // each entry's options, with its own help and defaults
	targets   map[string]func(harness.TargetConfig) (harness.Target, error)
	fleets    map[string]harness.FleetOptions
	workloads map[string]func(seed uint64) (harness.Workload, error)
}

// newEntryOptions declares the options of all entries on a command's flags.
func newEntryOptions(c Catalogue, flags *pflag.FlagSet) *entryOptions {
	o := &entryOptions{
		flags: flags, owners: map[string][]spec.Owner{}, fleets: map[string]harness.FleetOptions{},
		declared:  map[spec.Owner]*pflag.FlagSet{},
		targets:   map[string]func(harness.TargetConfig) (harness.Target, error){},
		workloads: map[string]func(uint64) (harness.Workload, error){},
	}
	declare := func(kind, name string, declare func(*flag.FlagSet)) {
		by := spec.Owner{Kind: kind, Name: name}
		set := flag.NewFlagSet(name, flag.ContinueOnError)
		declare(set)
		o.declared[by] = pflag.NewFlagSet(name, pflag.ContinueOnError)
		o.declared[by].AddGoFlagSet(set)
		set.VisitAll(func(f *flag.Flag) { o.add(by, f) })
	}
	for _, name := range slices.Sorted(maps.Keys(c.Targets)) {
		declare("target", name, func(set *flag.FlagSet) { o.targets[name] = c.Targets[name].New(set) })
	}
	for _, name := range slices.Sorted(maps.Keys(c.Fleets)) {
		declare("fleet", name, func(set *flag.FlagSet) { o.fleets[name] = c.Fleets[name].New(set) })
	}
	for _, name := range slices.Sorted(maps.Keys(c.Workloads)) {
		declare("workload", name, func(set *flag.FlagSet) { o.workloads[name] = c.Workloads[name].New(set) })
	}
	return o
}

// add declares an option as a flag, or attaches it to the flag of another entry's option with the same name.
func (o *entryOptions) add(by spec.Owner, f *flag.Flag) {
	theirs := pflag.PFlagFromGoFlag(f)
	there := o.flags.Lookup(f.Name)
	switch {
	case there == nil:
		theirs.Value = &sharedValue{theirs.Value}
		o.flags.AddFlag(theirs)
	case o.owners[f.Name] == nil:
		panic(fmt.Sprintf("%s has an option --%s, which conflicts with a "+
			"flag of the command", by, f.Name)) // a bug in the catalogue
	default:
		shared := there.Value.(*sharedValue)
		*shared = append(*shared, theirs.Value)
	}
	o.owners[f.Name] = append(o.owners[f.Name], by)
}

// parts returns the catalogue's entries with these options.
func (o *entryOptions) parts(c Catalogue) spec.Parts {
	return spec.Parts{
		Fleets: c.Fleets, FleetOptions: o.fleets, Workloads: o.workloads, Nemeses: c.Nemeses, Owners: o.owners,
	}
}

// sharedValue sets the options of several entries from one flag.
type sharedValue []pflag.Value

func (s *sharedValue) String() string {
	if len(*s) == 0 {
		return ""
	}
	return (*s)[0].String()
}

func (s *sharedValue) Type() string { return strings.ToLower((*s)[0].Type()) }

func (s *sharedValue) Set(text string) error {
	for _, v := range *s {
		if err := v.Set(text); err != nil {
			return err
		}
	}
	return nil
}
