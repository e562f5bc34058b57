package spec

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/cmd/internal/suggest"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/nemesis"
)

// setFaults sets the test's schedule or fault streams, and checks that the target supports them.
func (s *Spec) setFaults(test *harness.Test, target Target) error {
	test.Lanes = sunder.NoFaults()
	if s.StockTimeouts {
		useStockTimeouts(test)
	}
	flag, set := "--nemesis", s.setStreams
	if s.Schedule != "" {
		flag, set = "--schedule", s.setSchedule
	}
	if test.About.ExternalFaults && s.Schedule == "" {
		return nil
	}
	if err := set(test); err != nil {
		return err
	}
	for _, d := range test.Demands() {
		if err := target.fitFaults(d); err != nil {
			return fmt.Errorf("%s: %w%s", flag, err, target.advice(slices.Concat(d.OfTarget, d.Needs)))
		}
	}
	return nil
}

func useStockTimeouts(test *harness.Test) {
	if stock, ok := test.Target.(target.StockTimeoutSetter); ok {
		stock.UseStockTimeouts()
	}
}

func (s *Spec) setStreams(test *harness.Test) error {
	streams, err := s.Parts.Nemeses.Parse(s.Nemesis, s.Hold, s.Rest)
	if err != nil {
		return cmp.Or(s.mistypedFamily(), err)
	}
	test.Lanes = append(test.Lanes, streams...)
	for _, l := range streams {
		if l.Series != nil && s.Nodes == 1 {
			return errors.New("a failover needs another node that can lead; use --nodes 3")
		}
		if l.Series != nil {
			useStockTimeouts(test)
		}
		if (l.Direct != nil || l.Series != nil) && len(streams) == 1 && (s.Given["hold"] || s.Given["rest"]) {
			return fmt.Errorf("--hold and --rest have no effect, because %s chooses the duration of faults itself; "+
				"remove them, or use another --nemesis, such as mix", l.Name)
		}
		if layout := test.Layout(); l.Direct == nil && s.Nodes >= 1 && !fault.CanAct(l.Nemesis, layout) {
			return s.whyInapplicable(l, layout)
		}
	}
	return nil
}

func (s *Spec) setSchedule(test *harness.Test) (err error) {
	if s.Given["nemesis"] {
		return errors.New("--schedule and --nemesis both choose the faults; give only one of them")
	}
	if test.Schedule, err = s.Parts.Nemeses.ReadSchedule(s.Schedule); err != nil {
		return fmt.Errorf("--schedule: %w", err)
	}
	test.About.Nemesis = "schedule"
	fitReplay(test)
	return nil
}

// whyInapplicable explains why a nemesis finds nothing to act on in a cluster.
func (s *Spec) whyInapplicable(l fault.Stream, layout fault.Layout) error {
	if len(layout.Companions) == 0 {
		layout.Companions = []string{"c1"}
		if fault.CanAct(l.Nemesis, layout) {
			return fmt.Errorf("--nemesis: %s selects a lock holder or an elected client, but workload %s has neither; "+
				"use --workload lock or --workload election", l.Name, s.Workload)
		}
	}
	return fmt.Errorf("--nemesis: %s cannot be applied to %s; use more nodes (--nodes), several "+
		"sites (--sites), or another nemesis", l.Name, prose.Count(s.Nodes, "node"))
}

// NemesisNames returns the names that a nemesis expression can consist of.
func NemesisNames(families nemesis.Families) []string {
	return slices.Concat(families.Names(), slices.Sorted(maps.Keys(nemesis.Directors())),
		slices.Sorted(maps.Keys(nemesis.Lists())), []string{"none"})
}

// mistypedFamily returns an error with a correction, if a family in the nemesis expression is close to a known one.
func (s *Spec) mistypedFamily() error {
	known := NemesisNames(s.Parts.Nemeses)
	for part := range strings.FieldsFuncSeq(s.Nemesis, func(r rune) bool { return r == ',' || r == '+' }) {
		family := part[:strings.IndexAny(part+":", ":@=")]
		if !slices.Contains(known, family) && suggest.DidYouMean(family, known) != "" {
			return fmt.Errorf("--nemesis: %w", suggest.Unknown("nemesis", family, known))
		}
	}
	return nil
}

// mayNeed returns the capabilities that the test's faults need, including faults that are only chosen during the run.
func (s *Spec) mayNeed(test *harness.Test, known []harness.Demand) (needs []capability.Name) {
	for _, d := range known {
		needs = append(needs, d.Needs...)
	}
	random := slices.ContainsFunc(test.Lanes, func(l fault.Stream) bool { return l.Direct != nil })
	for _, family := range s.Parts.Nemeses {
		if s.Manual || random && !family.Unsafe && !family.Explicit { // the random scheduler skips these two kinds
			needs = append(needs, family.Needs()...)
		}
	}
	if slices.Contains(needs, capability.NodeDisk) { // power failures also lose names, where they can
		needs = append(needs, capability.NodeFileNames)
	}
	for _, l := range test.Lanes {
		if l.Optional.Need != "" {
			needs = append(needs, l.Optional.Need)
		}
	}
	return target.CapabilitiesOn(needs, test.Target) // the target may be exempt from some faults
}
