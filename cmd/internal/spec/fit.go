package spec

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/sunder-dev/sunder/harness"
)

// demand is the capabilities that one part of a run needs. [harness.Test.Validate] checks them too, but only against an
// open fleet. This file checks them against catalogue entries, to choose the fleet and to name the entries in errors.
type demand struct {
	name  string // such as "nemesis loss"
	needs []harness.Capability
}

func (t Target) fitWorkload(name string, w harness.Workload) error {
	return harness.Fit("workload "+name, w.Needs(), "target "+t.Name, harness.ClientsCan(t.Target))
}

func (t Target) fitSelector(fault string, needs []harness.Capability) error {
	return harness.Fit(fault, needs, "target "+t.Name, t.Can())
}

func (t Target) fitFault(d demand) error {
	return harness.FitSpared(d.name, d.needs, "target "+t.Name, t.Target)
}

// advice returns the target's advice on the first of the capabilities that it has any for, as the end of an error.
func (t Target) advice(capabilities []harness.Capability) string {
	if a, ok := t.Target.(harness.Advised); ok {
		for _, c := range capabilities {
			if text := a.Advice(c); text != "" {
				return "; " + text
			}
		}
	}
	return ""
}

// fleetDemands returns the demands on the fleet: the target's own, and those of faults that the target does not meet.
func (t Target) fleetDemands(faults ...demand) (all []demand) {
	if n, ok := t.Target.(harness.Needer); ok {
		all = append(all, demand{"target " + t.Name, n.Needs()})
	}
	for _, d := range faults {
		all = append(all, demand{d.name, harness.Missing(d.needs, t.Can())})
	}
	return all
}

// fitFleet returns an error for the first demand that a fleet does not meet.
func (p Parts) fitFleet(fleet string, demands []demand) error {
	for _, d := range demands {
		if err := harness.Fit(d.name, d.needs, "fleet "+fleet, p.Fleets[fleet].Can); err != nil {
			return err
		}
	}
	return nil
}

// Combination is one row of the compatibility matrix.
type Combination struct {
	Target   string `json:"target"`
	Workload string `json:"workload"`
	Nemesis  string `json:"nemesis"`
	Fleet    string `json:"fleet"`
	// Hole says why the combination cannot run. It is empty if it can.
	Hole string `json:"hole,omitempty"`
}

// Matrix returns every combination of a target with a workload, a fault family and a fleet.
func (p Parts) Matrix(target Target) (all []Combination, err error) {
	for _, workload := range slices.Sorted(maps.Keys(p.Workloads)) {
		w, err := p.Workloads[workload](0)
		if err != nil {
			return nil, fmt.Errorf("workload %s: %w", workload, err)
		}
		for _, family := range p.Nemeses.Names() {
			d := demand{"nemesis " + family, p.Nemeses[family].Needs()}
			unfit := cmp.Or(target.fitWorkload(workload, w), target.fitSelector(d.name, p.Nemeses[family].Asks()))
			for _, fleet := range ByWeight(p.Fleets) {
				c := Combination{Target: target.Name, Workload: workload, Nemesis: family, Fleet: fleet}
				if err := cmp.Or(unfit, p.fitFleet(fleet, target.fleetDemands(d))); err != nil {
					c.Hole = err.Error()
				}
				all = append(all, c)
			}
		}
	}
	return all, nil
}
