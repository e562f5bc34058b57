package search

import (
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/cmd/internal/ledger"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/nemesis"
	"github.com/sunder-dev/sunder/reports"
)

// triggerWeight is how much less the trigger of a finding with a reproducer is tried. Each try of its overlaps counts
// as so many, and only one run in so many is chosen without regard to its fault or its settings.
const triggerWeight = 4

// A trigger is what a finding needs, of the things that a search chooses. It has only the first of these that the
// reproducer has: avoiding one prevents the finding, and each hides more of the other bugs than the one before.
type trigger struct {
	overlaps [][2]string
	family   string // a rare one; most scenarios need the common ones
	settings []string
}

// isRare reports whether a search has a family of faults, and can do without it.
func isRare(name string) bool {
	family := nemesis.Default()[name]
	return (family.Rare || family.Explicit) && name != "freeze" // all overlaps need that
}

// noteTriggers reads the reproducers that are new to this search. The sample shows which settings vary.
func (s *state) noteTriggers(sample []candidate) {
	isConstant := func(setting string) bool {
		flag, _, _ := strings.Cut(setting, "=")
		given := slices.ContainsFunc(s.Args, func(arg string) bool { return strings.HasPrefix(arg, flag+"=") })
		return given || !slices.ContainsFunc(sample, func(c candidate) bool { return c.lacks(setting) })
	}
	for _, f := range s.dir.Result().Findings {
		_, noted := s.triggers[f.Signature]
		present := f.Open() || f.State == reports.StateAccepted
		replay := reproducerOf(s.Out, f)
		if noted || !present || f.Target != s.Target || replay == nil {
			continue
		}

		r, _ := reproducer.ReadStored(replay.Files[0]) // it has just been read
		t := trigger{overlaps: r.Overlaps()}
		var parts []string
		for _, o := range t.overlaps {
			parts = append(parts, o[1]+" during "+o[0])
		}
		switch rare := r.Families(isRare); {
		case len(t.overlaps) > 0:
		case len(rare) > 0:
			t.family = rare[len(rare)-1] // the earlier ones lead up to it
			parts = []string{t.family}
		default:
			t.settings = slices.DeleteFunc(r.Settings().Optional(), isConstant)
			parts = slices.Sorted(slices.Values(t.settings))
		}
		s.triggers[f.Signature] = t
		if len(parts) > 0 {
			s.say("%s has a reproducer, so the search tries this less: %s", f.Signature, prose.List(parts))
		}
	}
}

func (c candidate) lacks(setting string) bool {
	return !slices.Contains(reproducer.Flags(c.settings).Optional(), setting)
}

// avoidsTriggers reports whether the next run should do without the faults and settings of triggers.
func (s *state) avoidsTriggers() bool { return s.begun%triggerWeight != triggerWeight-1 }

// steerFromTriggers changes the input of the next run, so that it tries the overlaps and faults of triggers less.
func (s *state) steerFromTriggers(input *ledger.Ledger) {
	for _, t := range s.triggers {
		if t.family != "" && s.avoidsTriggers() {
			input.Omitted = append(input.Omitted, t.family)
		}
		for _, o := range t.overlaps {
			for point, counts := range s.ledger.Inside[o[0]] {
				if n := counts[o[1]]; n > 0 { // an added number would only put off the next try
					input.Inside[o[0]][point][o[1]] = triggerWeight * n
				}
			}
		}
	}
	slices.Sort(input.Omitted)
}

// merit is the novelty of a candidate, or -1 if it has all settings of a trigger that the next run should avoid.
func (s *state) merit(c candidate) float64 {
	for _, t := range s.triggers {
		if s.avoidsTriggers() && len(t.settings) > 0 && !slices.ContainsFunc(t.settings, c.lacks) {
			return -1
		}
	}
	return s.ledger.Novelty(c.settings)
}
