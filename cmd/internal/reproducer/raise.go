package reproducer

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"
)

// This file is the first phase of shrinking: it looks for a candidate that shows the finding soon.

// starts returns the first candidates, the most promising first: windows of the run's faults under the load that showed
// the finding, and then under the whole load.
func (s *shrinking) starts(run *Run) (all []candidate) {
	whole := candidate{flags: s.base.Settings().without("ledger", "time-limit")}
	if s.attached() {
		return []candidate{whole}
	}
	focused := s.focused(whole, run)
	if run.calm {
		all = append(all, focused.withoutFaults())
	}

	// The tester refuses a step whose client process belongs to another workload.
	windows, ofMembers := run.round.windows(), run.round.ofMembers().windows()
	for i, w := range windows {
		all = append(all, focused.withRound(w))
		if i < len(ofMembers) {
			all = append(all, focused.withRound(ofMembers[i]))
		}
		if i < 2 {
			w.timed = true
			all = append(all, whole.withRound(w), focused.denser().withRound(w))
		}
	}

	seen := map[string]bool{}
	all = slices.DeleteFunc(all, func(c candidate) bool {
		defer func() { seen[c.key()] = true }()
		return seen[c.key()]
	})
	if whole.flags["schedule"] == "" || len(windows) == 0 { // a reproducer names no other schedule
		all = slices.Insert(all, min(len(all), seedRank), whole)
	}
	return all
}

// seedRank is how many schedules are tried before the seed.
const seedRank = 6

// focused returns a candidate with only the workload whose calls showed a finding, or else with its first one.
func (s *shrinking) focused(c candidate, run *Run) candidate {
	first, _, _ := strings.Cut(c.flags["workload"], ",")
	return s.withWorkloads(c, cmp.Or(run.workload, first))
}

// withWorkloads returns a candidate with fewer workloads, and without the options of the others.
func (s *shrinking) withWorkloads(c candidate, workloads string) candidate {
	c.flags = c.flags.with("workload", workloads)
	if s.Applies != nil && workloads != "" {
		maps.DeleteFunc(c.flags, func(flag, _ string) bool { return !s.Applies(flag, workloads) })
	}
	return c
}

// raise looks for a candidate that shows the finding soon. Once any has shown it, it leaves time for the rest.
func (s *shrinking) raise(ctx context.Context, run *Run) error {
	pool := s.starts(run)
	for !s.found || time.Now().Before(s.measureAt().Add(-s.Budget/10)) {
		c, ok := s.mostPromising(pool, run)
		if !ok {
			return nil
		}
		t := s.tallyOf(c)
		try, err := s.try(ctx, c, max(c.firstLoad(run), t.exposure))
		if try.Hit != "" && t.hits == 1 {
			pool = slices.Concat(s.around(c), pool)
		}
		if err := errors.Join(err, s.chooseBest(pool)); err != nil {
			return err
		}
		if t.hits >= s.Need && t.meanTime() <= soon {
			return s.adopt(c)
		}
	}
	return nil
}

// around returns the candidates that a first hit suggests, the most promising first.
func (s *shrinking) around(c candidate) []candidate {
	if s.attached() {
		return nil
	}
	return append(s.windowsOfHit(c), c.variants()...)
}

// windowsOfHit returns the first windows of the last hit of a candidate that have fewer steps than it has.
func (s *shrinking) windowsOfHit(c candidate) (all []candidate) {
	const most = 3
	for _, w := range s.tallyOf(c).run.round.windows() {
		fewer := len(w.steps) < len(c.round.steps) || len(c.round.steps) == 0
		if fewer && len(all) < most && !s.attached() {
			all = append(all, c.withRound(w))
		}
	}
	return all
}

// mostPromising returns the candidate with the highest estimated rate that has tries left. The estimate begins at one
// hit in its first try, and at less for the later ones.
func (s *shrinking) mostPromising(pool []candidate, run *Run) (best candidate, ok bool) {
	const halving = 8
	highest := 0.0
	for i, c := range pool {
		t := s.tallyOf(c)
		prior := max(soon, c.firstLoad(run))
		rate := (float64(t.hits) + halving/float64(halving+i)) / (t.exposure + prior).Seconds()
		if t.tries < s.Tries && rate > highest {
			best = c
			highest = rate
		}
	}
	return best, highest > 0
}

// chooseBest adopts the candidate that has shown the finding soonest. A single hit may be luck, and counts for less.
func (s *shrinking) chooseBest(pool []candidate) error {
	pool = slices.DeleteFunc(slices.Clone(pool), func(c candidate) bool { return s.tallyOf(c).hits == 0 })
	if len(pool) == 0 {
		return nil
	}
	estimate := func(c candidate) time.Duration {
		t := s.tallyOf(c)
		return (t.exposure + soon) / time.Duration(t.hits)
	}
	return s.adopt(slices.MinFunc(pool, func(a, b candidate) int { return cmp.Compare(estimate(a), estimate(b)) }))
}
