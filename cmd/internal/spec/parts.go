package spec

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
	"github.com/sunder-dev/sunder/nemesis"
)

// Parts are the catalogue entries that a specification can name, with their options applied.
type Parts struct {
	Targets  targetset.Set
	Fleets   map[string]provider.Entry
	Nemeses  nemesis.Families
	Checkers checkers.Registry

	// [Parts.Declare] sets the other fields.
	NewTarget    map[string]func(target.Config) (target.Target, error)
	FleetOptions map[string]provider.Options
	Workloads    map[string]func(seed uint64) (workload.Workload, error)
	// Declared has each entry's options, with its own help and defaults.
	Declared map[Owner]*pflag.FlagSet
	// Owners lists, for each option, the entries that declare it.
	Owners map[string][]Owner
}

// Owner is a catalogue entry that declares options, such as {"target", "etcd"}.
type Owner struct{ Kind, Name string }

func (o Owner) String() string { return o.Kind + " " + o.Name }

// Owners returns the entries of one kind that a comma-separated list names.
func Owners(kind, list string) (owners []Owner) {
	for name := range strings.SplitSeq(list, ",") {
		owners = append(owners, Owner{kind, name})
	}
	return owners
}

// Applies reports whether a name is a general setting, or an option of one of the listed workloads.
func (p *Parts) Applies(name, workloads string) bool {
	return p.usedBy(name, Owners("workload", workloads))
}

// usedBy reports whether a name is a general setting, or an option of one of the chosen entries.
func (p *Parts) usedBy(name string, chosen []Owner) bool {
	owners := p.Owners[name]
	return len(owners) == 0 || slices.ContainsFunc(owners, func(o Owner) bool { return slices.Contains(chosen, o) })
}

// givenOption returns the first of an entry's options that was given, or "" if none was.
func (s *Spec) givenOption(of Owner) string {
	for _, name := range slices.Sorted(maps.Keys(s.Given)) {
		if slices.Contains(s.Parts.Owners[name], of) {
			return name
		}
	}
	return ""
}

// checkOptions returns an error if an option was given that none of the chosen entries declares.
func (s *Spec) checkOptions(chosen []Owner) error {
	for _, name := range slices.Sorted(maps.Keys(s.Given)) {
		if s.Parts.usedBy(name, chosen) {
			continue
		}
		var owners []string
		for _, o := range s.Parts.Owners[name] {
			owners = append(owners, o.String())
		}
		used := slices.IndexFunc(chosen, func(o Owner) bool { return o.Kind == s.Parts.Owners[name][0].Kind })
		return fmt.Errorf("--%s is an option of %s, but this run uses %s; remove the flag",
			name, strings.Join(owners, " and "), chosen[used])
	}
	return nil
}
