package search

import (
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports"
)

// triggerWeight is how much less the trigger of a finding with a reproducer is tried. Each try of its overlaps counts
// as so many, and only one run in so many is chosen without regard to its settings.
const triggerWeight = 4

// A trigger is what a finding needs, of the things that a search chooses. It has settings only if it has no overlaps:
// avoiding either prevents the finding, and avoiding a setting hides more of the other bugs.
type trigger struct {
	overlaps [][2]string
	settings []string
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
		if len(t.overlaps) == 0 {
			t.settings = slices.DeleteFunc(r.Settings().Optional(), isConstant)
		}
		s.triggers[f.Signature] = t
		parts := slices.Sorted(slices.Values(t.settings))
		for _, o := range t.overlaps {
			parts = append(parts, o[1]+" during "+o[0])
		}
		if len(parts) > 0 {
			s.say("%s has a reproducer, so the search tries this less: %s", f.Signature, prose.List(parts))
		}
	}
}

func (c candidate) lacks(setting string) bool {
	return !slices.Contains(reproducer.Flags(c.settings).Optional(), setting)
}

// merit is the novelty of a candidate, or -1 if it has all settings of a trigger that the next run should avoid.
func (s *state) merit(c candidate) float64 {
	avoids := s.this.Runs()%triggerWeight != triggerWeight-1
	for _, t := range s.triggers {
		if avoids && len(t.settings) > 0 && !slices.ContainsFunc(t.settings, c.lacks) {
			return -1
		}
	}
	return s.ledger.Novelty(c.settings)
}
