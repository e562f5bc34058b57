package spec

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

func (t Target) fitWorkload(name string, w workload.Workload) error {
	can := target.Capabilities(t.Target)
	if err := capability.Check("workload "+name, w.Needs(), "target "+t.Name, can); err != nil {
		return fmt.Errorf("%w%s", err, t.advice(capability.Missing(w.Needs(), can)))
	}
	return nil
}

func (t Target) fitFaults(d harness.Demand) error { return d.FitTarget("target "+t.Name, t.Target) }

// advice returns the target's advice on the first of the capabilities that it has any for, as the end of an error.
func (t Target) advice(capabilities []capability.Name) string {
	if a, ok := t.Target.(target.Adviser); ok {
		for _, c := range capabilities {
			if text := a.Advice(c); text != "" {
				return "; " + text
			}
		}
	}
	return ""
}

func (p *Parts) fitFleet(fleet string, t Target, demands ...harness.Demand) error {
	return harness.FitFleet(demands, "target "+t.Name, t.Target, "fleet "+fleet, p.Fleets[fleet].Can)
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
func (p *Parts) Matrix(target Target) (all []Combination, err error) {
	for _, workload := range slices.Sorted(maps.Keys(p.Workloads)) {
		w, err := p.Workloads[workload](0)
		if err != nil {
			return nil, fmt.Errorf("workload %s: %w", workload, err)
		}
		for _, family := range p.Nemeses.Names() {
			d := harness.Demand{Name: "nemesis " + family, OfTarget: p.Nemeses[family].Asks(), Needs: p.Nemeses[family].Needs()}
			unfit := cmp.Or(target.fitWorkload(workload, w), target.fitFaults(d))
			for _, fleet := range ByWeight(p.Fleets) {
				c := Combination{Target: target.Name, Workload: workload, Nemesis: family, Fleet: fleet}
				if err := cmp.Or(unfit, p.fitFleet(fleet, target, d)); err != nil {
					c.Hole = strings.ReplaceAll(err.Error(), "\n", "; ")
				}
				all = append(all, c)
			}
		}
	}
	return all, nil
}
