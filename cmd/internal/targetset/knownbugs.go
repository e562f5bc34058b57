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

// KnownBugsOf returns the known bugs of a recorded run. A release that recorded no IDs recorded no bounds either, so
// its bugs are replaced with today's records of them. What the run tolerated and avoided stays.
func (s Set) KnownBugsOf(t history.Test) (all []history.KnownBug) {
	target, _, _ := strings.Cut(t.Target, "@")
	for _, recorded := range t.KnownBugs {
		replaced := false
		for _, listed := range s.Entries[target].KnownBugs {
			if recorded.ID != "" || recorded.Ref != listed.Ref || !slices.Equal(recorded.Signatures, listed.Signatures) {
				continue
			}
			b, _ := listed.For(t)
			b.ID = b.Name()
			b.FixedIn = recorded.FixedIn
			b.Tolerated = recorded.Tolerated
			b.Avoided = recorded.Avoided
			all = append(all, b)
			replaced = true
		}
		if !replaced {
			all = append(all, recorded)
		}
	}
	return all
}
