// Package scheduler decides which faults to inject and when to heal them. [Swarm] is the random scheduler, and
// [RandomFaults] alternates it with scenarios that time faults to elections and writes. [Search] adds overlaps of
// operations. The file table.go says how a run divides its time among them.
//
// The random scheduler knows a fault only by the properties that it declares: those of its [Family], and the
// capabilities and impact of its actions. The one fault that it names is its own background delay. Scenarios name the
// faults that they inject.
package scheduler

import (
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/nemesis/internal/trap"
)

// A Catalogue has the faults that a scheduler can inject.
type Catalogue struct {
	Families map[string]Family // only those that may be chosen at random
	Explicit map[string]Family // safe ones that only an overlap injects
	Actions  fault.ActionKinds
}

// A Family is a scheduler's view of a nemesis.Family, which documents the fields.
type Family struct {
	Weight    int
	Rare      bool
	Selectors []string
	Needs     []capability.Name
	New       func(variant, sel string) fault.Nemesis
	Hints
}

// Hints are the scheduling properties that only built-in families declare.
type Hints struct {
	// HolderWeight is how often the family is chosen for a client that holds a lock or lease. 0 means never.
	HolderWeight int
	// Scaled, if set, replaces New for a family whose severity must scale with the election timeout.
	Scaled func(r *rand.Rand, v fault.View, sel string, by time.Duration) *fault.Fault
	// Counts has the attempts of earlier runs. Only the family "freeze" has any.
	Counts trap.Counts
}

// Swarm returns a random scheduler for one run.
func Swarm(c Catalogue) fault.Director { return &adaptive{Catalogue: c, inner: newSwarm(c)} }

// RandomFaults returns a scheduler for one run that plays scenarios between the episodes of a [Swarm].
func RandomFaults(c Catalogue) fault.Director {
	return &adaptive{Catalogue: c, inner: &player{swarm: newSwarm(c)}}
}

// Search returns a scheduler for one run, whose seed chooses its [focus]. Meanwhile it stalls goroutines in rare code.
func Search(c Catalogue) fault.Director {
	return &withStalls{inner: &search{Catalogue: c}, ends: map[int]time.Duration{}, armed: map[string]time.Duration{}}
}

// withExplicit returns a catalogue that also offers the explicit families.
func (c Catalogue) withExplicit() Catalogue {
	all := map[string]Family{}
	maps.Copy(all, c.Families)
	maps.Copy(all, c.Explicit)
	return Catalogue{Families: all, Actions: c.Actions}
}

// supports reports whether the catalogue has the named family, and the fleet and target can inject it.
func (c Catalogue) supports(v fault.View, name string) bool {
	f, ok := c.Families[name]
	return ok && len(capability.Missing(f.Needs, v.Can)) == 0
}

// supported returns the sorted names of the families that the fleet and target can inject.
func (c Catalogue) supported(v fault.View) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c.Families)), func(name string) bool { return !c.supports(v, name) })
}

// An effect is a fault action with the properties that decide whether it conflicts with another.
type effect struct {
	fault.Action
	cuts, stalls, delays, pauses, unplugs, slowsDisk bool
	jitters                                          bool // makes the latency of its links unpredictable
}

// effects derives the properties of a fault's actions from their declared capabilities and impact.
func (c Catalogue) effects(f *fault.Fault) (effects []effect) {
	for _, d := range f.Deeds {
		needs := func(what capability.Name) bool { return slices.Contains(c.Actions[d.Kind].Needs, what) }
		impact := c.impact(d)
		effects = append(effects, effect{
			Action:    d,
			cuts:      len(impact.Cut) > 0,
			stalls:    len(impact.Stalled) > 0,
			delays:    len(impact.Slow) > 0,
			pauses:    needs(capability.NodePause),
			unplugs:   needs(capability.NodeUnplug),
			slowsDisk: len(impact.Disk) > 0 && len(impact.Down) == 0,
			jitters:   needs(capability.LinkRate) || needs(capability.LinkCut) && len(impact.Lossy) > 0,
		})
	}
	return effects
}

// impact returns the combined impact of actions. It ignores invalid ones, which the harness reports.
func (c Catalogue) impact(actions ...fault.Action) (all history.Impact) {
	for _, d := range actions {
		if kind, ok := c.Actions[d.Kind]; ok {
			if impact, err := kind.Impact(d); err == nil {
				all = all.And(impact)
			}
		}
	}
	return all
}
