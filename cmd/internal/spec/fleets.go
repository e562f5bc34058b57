package spec

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/cmd/internal/suggest"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/target"
)

// FleetAuto selects the most capable fleet that supports the test and needs no further privilege.
const FleetAuto = "auto"

// Placement says where a test can run. Whether the fleets work on this machine has not been checked.
type Placement struct {
	Fleets []string // the preferred one first
	Why    string   // explains the preference
	Config provider.Config
}

// ByWeight returns the names of the fleets that a run may choose by itself, the preferred one first.
func ByWeight(fleets map[string]provider.Entry) []string {
	names := slices.SortedFunc(maps.Keys(fleets), func(a, b string) int {
		return cmp.Or(cmp.Compare(fleets[a].Weight, fleets[b].Weight), strings.Compare(a, b))
	})
	return slices.DeleteFunc(names, func(name string) bool { return fleets[name].Explicit })
}

// place returns the fleets that meet the test's demands and accept its options. There is at least one.
func (s *Spec) place(test *harness.Test, system Target) (p Placement, err error) {
	toProvoke, err := s.demandsToProvoke(test)
	if err != nil {
		return p, err
	}
	demands := append(test.Demands(), toProvoke...)
	if test.Sites.Apart > 0 {
		demands = append(demands, harness.Demand{Name: "--sites", Needs: []capability.Name{capability.LinkDelay}})
	}
	if s.Speed > 1 && !s.randomSpeed { // otherwise the default nemesis asks for clocks, where the fleet has them
		demands = append(demands, harness.Demand{Name: "--speed", Needs: []capability.Name{capability.NodeClock}})
	}
	if s.limits() != "" && !s.randomLimits {
		demands = append(demands, harness.Demand{Name: "--limits", Needs: []capability.Name{ownBuild}})
	}
	if s.Restore {
		localDisks := []capability.Name{capability.NodeRot}
		demands = append(demands, harness.Demand{Name: "--restore", Needs: localDisks})
	}
	p.Config = provider.Config{
		Target: system.Entry, Version: system.Entry.Built(system.Versions[0], s.Bugs), OtherVersions: test.OtherVersions,
		Sunder: test.About.Build["sunder"], Nodes: s.Nodes, Faults: s.mayNeed(test, demands),
	}
	countsBlocks := test.RecordFailpoints && slices.Contains(system.Can(), capability.Failpoints)
	if s.randomLimits || countsBlocks {
		p.Config.Faults = append(p.Config.Faults, ownBuild)
	}
	for _, d := range demands {
		p.Config.Required = append(p.Config.Required, d.Needs...)
	}
	if r, ok := test.Target.(target.Restorable); ok && s.Restore {
		p.Config.Tools = r.RestoreTools()
	}
	if timed, ok := test.Target.(target.TimingReporter); ok {
		p.Config.Timing = new(timed.Timing())
	}
	if p.Fleets, p.Why, err = s.capableFleets(system, demands); err != nil {
		return p, err
	}
	var first error
	p.Fleets = slices.DeleteFunc(p.Fleets, func(fleet string) bool {
		err := s.checkOptions(append(Owners("workload", s.Workload), Owner{"target", system.Name}, Owner{"fleet", fleet}))
		if err == nil {
			err = s.Parts.FleetOptions[fleet].Check(p.Config)
		}
		first = cmp.Or(first, err)
		return err != nil
	})
	if len(p.Fleets) == 0 {
		return p, first
	}
	return p, nil
}

// demandsToProvoke returns what a fleet needs for the bugs that --known-bugs names. It returns an error if the test
// cannot provoke one of them. An opened fleet may lack what its entry has promised, and then counts too.
func (s *Spec) demandsToProvoke(test *harness.Test) ([]harness.Demand, error) {
	demands, err := test.DemandsToProvoke(func(trigger string) bool {
		return s.firstSender(strings.Split(s.Workload, ","), trigger) >= 0
	})
	for _, d := range demands {
		if s.supplied() != "" && slices.Contains(d.Needs, ownBuild) {
			err = fmt.Errorf("%s needs a server that sunder builds; remove %s", d.Name, s.supplied())
		}
	}
	if err == nil && demands != nil && test.Fleet != nil {
		err = harness.FitFleet(demands, "the target", test.Target, "fleet "+test.About.Fleet, test.Fleet.Can())
	}
	if err != nil {
		return nil, fmt.Errorf("--known-bugs: %w", err)
	}
	return demands, nil
}

// capableFleets returns the named fleet, or all that meet the demands, in order. If options of some fleets
// were given, only those fleets are considered.
func (s *Spec) capableFleets(target Target, demands []harness.Demand) (fit []string, why string, err error) {
	if s.Fleet != FleetAuto {
		if _, ok := s.Parts.Fleets[s.Fleet]; !ok {
			known := append(slices.Sorted(maps.Keys(s.Parts.Fleets)), FleetAuto)
			return nil, "", fmt.Errorf("--fleet: %w", suggest.Unknown("fleet", s.Fleet, known))
		}
		if err := s.Parts.fitFleet(s.Fleet, target, demands...); err != nil {
			return nil, "", fmt.Errorf("--fleet %s: %w%s", s.Fleet, err, s.Parts.suggestFleets(target, demands))
		}
		return []string{s.Fleet}, "chosen by --fleet", nil
	}
	candidates := ByWeight(s.Parts.Fleets)
	option := func(fleet string) string { return s.givenOption(Owner{"fleet", fleet}) }
	wanted := slices.DeleteFunc(slices.Clone(candidates), func(fleet string) bool { return option(fleet) == "" })
	if len(wanted) > 0 {
		candidates, why = wanted, "it has the options that you gave"
	}
	for _, name := range candidates {
		unfit := s.Parts.fitFleet(name, target, demands...)
		err = cmp.Or(err, unfit)
		if unfit == nil {
			fit = append(fit, name)
		}
	}
	switch {
	case len(fit) == 0 && len(wanted) > 0: // another fleet would reject the option, so do not suggest one
		return nil, "", fmt.Errorf("--%s is an option of fleet %s, which cannot run this test: %w; remove --%[1]s",
			option(wanted[0]), wanted[0], err)
	case len(fit) == 0:
		return nil, "", fmt.Errorf("%w%s", err, s.Parts.suggestFleets(target, demands))
	case err != nil:
		why = cmp.Or(why, err.Error()+"; this is the first fleet that fits")
	}
	onLoopback := func(name string) bool { return !slices.Contains(s.Parts.Fleets[name].Can, capability.NodeAddress) }
	if i := slices.IndexFunc(fit, onLoopback); s.Manual && i > 0 {
		return slices.Concat(fit[i:i+1], fit[:i], fit[i+1:]), "your own programs can reach its nodes", nil
	}
	return fit, cmp.Or(why, "the most capable fleet that needs no further privilege"), nil
}

// suggestFleets names the fleets that meet the demands, as the end of an error.
func (p *Parts) suggestFleets(target Target, demands []harness.Demand) string {
	fit := slices.DeleteFunc(ByWeight(p.Fleets), func(name string) bool {
		return p.fitFleet(name, target, demands...) != nil
	})
	if len(fit) == 0 {
		return "; no fleet supports this combination (see 'sunder list matrix')"
	}
	return "; use --fleet " + strings.Join(fit, " or ")
}
