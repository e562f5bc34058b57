package reproducer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/foreign"
)

// A Shrinker makes a reproducer. It first looks for steps that show the finding soon, then removes what they do not
// need, and finally measures the result.
//
// A few minutes allow only some twenty tries, so each is short and ends at its hit. Candidates are compared by their
// mean time to the violation, which a try measures whatever its length.
type Shrinker struct {
	Tester
	// Budget limits the time. A candidate gets up to Tries tries, and counts once Need of them are hits.
	Budget      time.Duration
	Tries, Need int
	// Applies, if set, reports whether a flag may be given with some workloads.
	Applies func(flag, workloads string) bool
	// Improved, if set, receives each result that is better than the last.
	Improved func(Result) error
}

// The defaults of a [Shrinker].
const (
	DefaultBudget = 5 * time.Minute
	DefaultTries  = 3
	DefaultNeed   = 2
)

const (
	// The load of a try lasts from leastLoad to mostLoad, unless a round is longer. With the start of the cluster and
	// the check, mostLoad is about a minute.
	leastLoad, mostLoad = 6 * time.Second, 50 * time.Second
	// soon is a mean time to the violation with which 98 % of the longest tries are hits.
	soon = 12 * time.Second
)

// ErrNoVerdict means that the tries could not be made.
var ErrNoVerdict = errors.New("no run reached a verdict")

// A tally is what the tries of a candidate have shown.
type tally struct {
	hits, tries int
	// judged counts the tries of a reduction that have reached a verdict.
	judged int
	// exposure is the load until the violations, and all of it in the other tries.
	exposure time.Duration
	// hit is the last one, and run what it says about the finding.
	hit Try
	run *Run
}

// meanTime returns the mean time to the violation. The candidate must have a hit.
func (t *tally) meanTime() time.Duration { return t.exposure / time.Duration(t.hits) }

// shrinking is the state of [Shrinker.Shrink].
type shrinking struct {
	*Shrinker
	base     Reproducer
	deadline time.Time
	// tallies are by the key of a candidate, and without by the id of a reduction.
	tallies, without map[string]*tally
	// best has a hit if found is set.
	best  candidate
	found bool
	// earlier adds up the candidates from which it was reduced.
	earlier tally
	made    int
	// trouble is the error of the last try, as long as none has reached a verdict.
	trouble string
}

// Shrink returns the best reproducer that it has found, even with an error. seeded repeats the run, which may be nil.
func (s *Shrinker) Shrink(ctx context.Context, seeded Reproducer, run *Run) (Result, error) {
	st := &shrinking{Shrinker: s, base: seeded, tallies: map[string]*tally{}, without: map[string]*tally{}}
	st.deadline = time.Now().Add(s.Budget)
	until := func(end time.Time, phase func(context.Context) error) error {
		limited, cancel := context.WithDeadline(ctx, end)
		defer cancel()
		if err := phase(limited); !errors.Is(err, context.DeadlineExceeded) {
			return err
		}
		return ctx.Err()
	}

	err := until(st.deadline, func(ctx context.Context) error { return st.raise(ctx, cmp.Or(run, &Run{})) })
	if !st.found {
		if err == nil && st.trouble != "" {
			err = fmt.Errorf("%w: %s", ErrNoVerdict, st.trouble)
		}
		return Result{Reproducer: seeded, Made: st.made}, err
	}
	if err == nil {
		err = until(st.measureAt(), st.reduce)
	}

	result := st.result()
	if err == nil {
		err = until(st.deadline, func(ctx context.Context) error { return st.measure(ctx, &result) })
	}
	return result, errors.Join(err, st.releaseAllBut(result.Hit))
}

func (s *shrinking) tallyOf(c candidate) *tally {
	if s.tallies[c.key()] == nil {
		s.tallies[c.key()] = &tally{}
	}
	return s.tallies[c.key()]
}

// attached reports whether the tries use a cluster that sunder did not start. They then get no more load and no other
// faults than its user has named.
func (s *shrinking) attached() bool { return s.base.Flags["attach"] != "" }

func (s *shrinking) mostLoad() time.Duration {
	if given, err := time.ParseDuration(s.base.Flags["time-limit"]); err == nil && s.attached() {
		return given
	}
	return mostLoad
}

// try makes one try of a candidate, and counts it.
func (s *shrinking) try(ctx context.Context, c candidate, limit time.Duration) (Try, error) {
	r := c.reproducer(s.base, min(limit, s.mostLoad()))
	try, err := s.Try(ctx, r)
	if err != nil && try.Hit == "" {
		return try, err
	}

	t := s.tallyOf(c)
	t.tries++
	if try.Judged {
		s.trouble = ""
	} else if s.trouble != "" || s.made == 0 {
		s.trouble = try.MissingEvidence
	}
	s.made++
	if try.Refused {
		t.tries = s.Tries
		return try, nil
	}
	s.say("%s for %s: %.200s", c, r.Flags["time-limit"], try)
	if try.Hit == "" {
		t.exposure += max(try.load, limit)
		return try, nil
	}

	run, openErr := Open(try.Dir, try.Hit)
	if openErr != nil { // it is a hit all the same
		run = &Run{elapsed: try.load}
	}
	err = cmp.Or(err, s.release(t.hit))
	t.hits++
	if seenAtEnd := !try.cut && run.elapsed+time.Second >= try.load; seenAtEnd { // it arose at some earlier time
		run.elapsed /= 2
	}
	t.exposure += max(run.elapsed, time.Second)
	t.hit = try
	t.run = run
	return try, err
}

func (s *shrinking) adopt(c candidate) error {
	unchanged := s.found && s.best.key() == c.key()
	s.best = c
	s.found = true
	if unchanged || s.Improved == nil {
		return nil
	}
	return s.Improved(s.result())
}

// meanTime estimates the best candidate's mean time to the violation. It was chosen for its quick hits, so its own mean
// counts only if that is longer than the one over all its ancestors too.
func (s *shrinking) meanTime() time.Duration {
	t := s.tallyOf(s.best)
	all := tally{hits: t.hits + s.earlier.hits, exposure: t.exposure + s.earlier.exposure}
	return max(t.meanTime(), all.meanTime())
}

// finalLoad returns the time limit of the result. If a hit ends the load, a long one costs only the tries that miss.
func (s *shrinking) finalLoad() time.Duration {
	hit := s.tallyOf(s.best).hit
	load := 3 * s.meanTime()
	if hit.cut {
		load = 15 * s.meanTime()
	}
	return max(min(max(load, leastLoad), s.mostLoad()), hit.load.Truncate(time.Second))
}

// measureAt returns when the fresh tries must begin. If a hit ends the load, a better candidate makes them shorter, so
// they get less of the budget.
func (s *shrinking) measureAt() time.Time {
	hit := s.tallyOf(s.best).hit
	load, most := FreshTries*s.finalLoad(), s.Budget*3/4
	if hit.cut { // one of them may miss
		load = min(load, FreshTries*2*s.meanTime()+s.finalLoad())
		most = s.Budget / 2
	}
	return s.deadline.Add(-min(load+FreshTries*(hit.elapsed-hit.load), most))
}

// result returns the best candidate, without a rate.
func (s *shrinking) result() Result {
	t := s.tallyOf(s.best)
	r := Result{Reproducer: s.best.reproducer(s.base, s.finalLoad()), Hit: t.hit, Made: s.made, round: s.best.round}
	r.About = foreign.Clip(cmp.Or(t.run.about, r.About), maxAbout)
	r.Needs = slices.Compact(slices.Sorted(slices.Values(slices.Concat(r.Needs, t.hit.needs))))
	for _, smaller := range s.reductions() {
		switch record := cmp.Or(s.without[smaller.id], &tally{}); {
		case smaller.part == "":
		case record.hits > 0:
			r.Doubtful = append(r.Doubtful, smaller.part)
		case record.judged > 0:
			without := Rate{Tries: record.judged}
			r.Necessary = append(r.Necessary, fmt.Sprintf("%s; without that, the bug showed in %s", smaller.part, without))
		default:
			r.Untried = append(r.Untried, smaller.part)
		}
	}
	return r
}

func (s *shrinking) measure(ctx context.Context, r *Result) error {
	rate, hit, err := s.Measure(ctx, []Reproducer{r.Reproducer}, FreshTries, FreshTries)
	r.Made += rate.Tries
	if hit.Hit != "" {
		r.Hit = hit
	}
	if rate.Tries > 1 || rate.Hits > 0 { // one try that was cut short has measured nothing
		r.Reproducer = r.WithRate(rate)
	}
	return err
}

// releaseAllBut discards the hits of all candidates, except for one.
func (s *shrinking) releaseAllBut(kept Try) (err error) {
	for key, t := range s.tallies {
		if t.hit.Dir != kept.Dir {
			err = errors.Join(err, s.release(t.hit))
			delete(s.tallies, key)
		}
	}
	return err
}
