package reproducer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// This file is the second phase of shrinking: it removes what the best candidate does not need.

// reductions returns the candidates that are smaller than the best one, those that matter most to a reader first.
func (s *shrinking) reductions() (all []reduction) {
	c := s.best
	if strings.Contains(c.workloads(), ",") { // that makes all further tries cheaper
		focused := s.focused(c.withRound(c.round.ofMembers()), s.tallyOf(c).run)
		if len(focused.round.steps) > 0 || len(c.round.steps) == 0 {
			all = append(all, reduction{candidate: focused, id: "workloads"})
		}
	}
	if len(c.round.steps) > fewSteps || c.isRandom() {
		for i, w := range s.windowsOfHit(c) {
			all = append(all, reduction{candidate: w, id: fmt.Sprint("window ", i, " of ", len(c.round.steps))})
		}
	}
	all = append(all, c.fewerSteps()...)
	for _, fewer := range eachWithout(strings.Split(c.workloads(), ",")) {
		name := "the workload " + fewer.removed
		all = append(all, reduction{s.withWorkloads(c, strings.Join(fewer.rest, ",")), name, name})
	}
	return slices.Concat(all, c.fewerNodes(), c.fewerSettings(s.base.given))
}

// fewSteps can be removed one by one.
const fewSteps = 5

// reduce removes parts while the rate holds. Each part gets one miss, and further ones only after all the others.
func (s *shrinking) reduce(ctx context.Context) error {
	for misses := 1; misses <= s.Tries-s.Need+1; {
		all := s.reductions()
		i := slices.IndexFunc(all, func(r reduction) bool {
			t := cmp.Or(s.without[r.id], &tally{})
			return t.tries-t.hits < misses
		})
		if i < 0 {
			misses++
			continue
		}
		if err := s.tryWithout(ctx, all[i]); err != nil {
			return err
		}
	}
	return nil
}

// tryWithout tries a reduction until it misses, or becomes the best candidate.
func (s *shrinking) tryWithout(ctx context.Context, r reduction) error {
	meanTime := s.meanTime()
	limit := max(leastLoad, 3*meanTime, r.round.shortestLoad(2))
	slowest := max(soon, meanTime)
	if len(r.round.steps) == len(s.best.round.steps) { // only the removal of steps is worth a much lower rate
		slowest = min(slowest, max(2*meanTime, leastLoad/2))
	}
	if s.without[r.id] == nil {
		s.without[r.id] = &tally{}
	}
	record := s.without[r.id]

	s.say("Trying without %s.", cmp.Or(r.part, "several parts"))
	for t := s.tallyOf(r.candidate); t.hits < s.Need || t.meanTime() > slowest; {
		try, err := s.try(ctx, r.candidate, limit)
		if err != nil {
			return err
		}
		record.tries++
		if try.Judged {
			record.judged++
		}
		if try.Hit == "" || t.tries > s.Tries { // a late hit counts as a miss in the end
			return nil
		}
		record.hits++
	}
	delete(s.without, r.id)
	s.earlier.hits += s.tallyOf(s.best).hits
	s.earlier.exposure += s.tallyOf(s.best).exposure
	return errors.Join(s.adopt(r.candidate), s.releaseAllBut(s.tallyOf(s.best).hit))
}
