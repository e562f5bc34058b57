package spec

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/nemesis"
)

// Parts are the catalogue entries that a specification can name, with their options applied.
type Parts struct {
	Fleets       map[string]harness.FleetEntry
	FleetOptions map[string]harness.FleetOptions
	Workloads    map[string]func(seed uint64) (harness.Workload, error)
	Nemeses      nemesis.Families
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
func (p Parts) Applies(name, workloads string) bool {
	return p.usedBy(name, Owners("workload", workloads))
}

// usedBy reports whether a name is a general setting, or an option of one of the chosen entries.
func (p Parts) usedBy(name string, chosen []Owner) bool {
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
