package targetset

import (
	"maps"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
)

// KnownBugs returns the known bugs of all targets.
func (s Set) KnownBugs() (all []history.KnownBug) {
	for _, name := range slices.Sorted(maps.Keys(s.Entries)) {
		all = append(all, s.Entries[name].KnownBugs...)
	}
	return all
}

// Migrate calls [history.Test.MigrateWith] with the entry of a recorded run's target.
func (s Set) Migrate(t *history.Test) {
	target, _, _ := strings.Cut(t.Target, "@")
	t.MigrateWith(s.Entries[target].KnownBugs, s.HazardsOf(*t))
}
