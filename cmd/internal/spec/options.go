package spec

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/secret"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

// Declare exposes the options of all entries as flags, and fills in the fields that depend on them. If several entries
// have an option of the same name, the flag sets all of them.
func (p *Parts) Declare(flags *pflag.FlagSet, workloads map[string]workload.Entry) {
	p.Owners, p.Declared = map[string][]Owner{}, map[Owner]*pflag.FlagSet{}
	p.NewTarget = map[string]func(target.Config) (target.Target, error){}
	p.FleetOptions = map[string]provider.Options{}
	p.Workloads = map[string]func(uint64) (workload.Workload, error){}
	declare := func(kind, name string, declare func(*flag.FlagSet)) {
		by := Owner{Kind: kind, Name: name}
		set := flag.NewFlagSet(name, flag.ContinueOnError)
		declare(set)
		p.Declared[by] = pflag.NewFlagSet(name, pflag.ContinueOnError)
		p.Declared[by].AddGoFlagSet(set)
		set.VisitAll(func(f *flag.Flag) { p.add(flags, by, f) })
	}
	for _, name := range slices.Sorted(maps.Keys(p.Targets.Entries)) {
		declare("target", name, func(set *flag.FlagSet) { p.NewTarget[name] = p.Targets.Entries[name].New(set) })
	}
	for _, name := range slices.Sorted(maps.Keys(p.Fleets)) {
		declare("fleet", name, func(set *flag.FlagSet) { p.FleetOptions[name] = p.Fleets[name].New(set) })
	}
	for _, name := range slices.Sorted(maps.Keys(workloads)) {
		declare("workload", name, func(set *flag.FlagSet) { p.Workloads[name] = workloads[name].New(set) })
	}
}

// add declares an option as a flag, or attaches it to the flag of another entry's option with the same name.
func (p *Parts) add(flags *pflag.FlagSet, by Owner, f *flag.Flag) {
	theirs := pflag.PFlagFromGoFlag(f)
	there := flags.Lookup(f.Name)
	switch {
	case there == nil:
		theirs.Value = &sharedValue{values: []pflag.Value{theirs.Value}}
		flags.AddFlag(theirs)
	case p.Owners[f.Name] == nil:
		panic(fmt.Sprintf("%s has an option --%s, which conflicts with a "+
			"flag of the command", by, f.Name)) // a bug in the catalogue
	default:
		shared := there.Value.(*sharedValue)
		shared.values = append(shared.values, theirs.Value)
	}
	p.Owners[f.Name] = append(p.Owners[f.Name], by)
}

// sharedValue sets the options of several entries from one flag.
type sharedValue struct {
	values []pflag.Value
	// given has the texts since the last empty one. They stand for an option that shows no value, as a [flag.Func].
	given []string
}

func (s *sharedValue) String() string {
	given := strings.Join(s.given, ",")
	if secret.HasPlaceholder(given) {
		return given
	}
	return cmp.Or(s.values[0].String(), given)
}
func (s *sharedValue) Type() string { return strings.ToLower(s.values[0].Type()) }

func (s *sharedValue) Set(text string) error {
	s.given = append(s.given, text)
	if text == "" {
		s.given = nil
	}
	text, err := secret.Reveal(text)
	if err != nil {
		return err
	}
	for _, v := range s.values {
		if err := v.Set(text); err != nil {
			return err
		}
	}
	return nil
}
