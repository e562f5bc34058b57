package reproducer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/cmd/internal/bugreport"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/reports"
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

// A Result is a reproducer with its evidence.
type Result struct {
	Reproducer
	// Hit is a try of it that has shown the finding. It is zero if nothing has reproduced that.
	Hit Try
	// Doubtful names the parts that remain, although no try has shown that they are necessary.
	Doubtful []string
	// Made counts all tries.
	Made int

	round round
}

// Write writes the reproducer, and the report for the server's maintainers, into a directory.
func (r Result) Write(dir string) error {
	if err := r.Reproducer.Write(filepath.Join(dir, File)); err != nil {
		return err
	}
	report := bugreport.Report{
		Dir: r.Hit.Dir, Signature: r.Hit.Hit, Settings: r.withoutSecrets().Settings(),
		Hits: r.Rate.Hits, Tries: r.Rate.Tries, Necessary: r.Necessary,
	}
	if len(r.round.steps) > 0 {
		report.Steps, report.Every = r.round.schedule()
	}
	var text strings.Builder
	if err := report.Write(&text); err != nil {
		return fmt.Errorf("write %s: %w", bugreport.File, err)
	}
	return reports.ReplaceFile(filepath.Join(dir, bugreport.File), func(w io.Writer) error {
		_, err := io.WriteString(w, r.Mask(text.String()))
		return err
	})
}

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
		s.trouble = try.Blind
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

func (s *shrinking) adopt(c candidate) error {
	unchanged := s.found && s.best.key() == c.key()
	s.best = c
	s.found = true
	if unchanged || s.Improved == nil {
		return nil
	}
	return s.Improved(s.result())
}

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
	return slices.Concat(all, c.fewerNodes(), c.fewerSettings())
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
	if s.without[r.id] == nil {
		s.without[r.id] = &tally{}
	}
	record := s.without[r.id]

	for t := s.tallyOf(r.candidate); t.hits < s.Need || t.meanTime() > max(soon, meanTime); {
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
	load, most := freshTries*s.finalLoad(), s.Budget*3/4
	if hit.cut { // one of them may miss
		load = min(load, freshTries*2*s.meanTime()+s.finalLoad())
		most = s.Budget / 2
	}
	return s.deadline.Add(-min(load+freshTries*(hit.took-hit.load), most))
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
		case record.hits > 0 || record.tries == 0:
			r.Doubtful = append(r.Doubtful, smaller.part)
		case record.judged > 0:
			r.Necessary = append(r.Necessary, fmt.Sprintf("%s; without, it showed in %s", smaller.part, Rate{Tries: record.judged}))
		}
	}
	return r
}

func (s *shrinking) measure(ctx context.Context, r *Result) error {
	rate, hit, err := s.Measure(ctx, []Reproducer{r.Reproducer})
	r.Made += rate.Tries
	if hit.Hit != "" {
		r.Hit = hit
	}
	if rate.Tries > 1 || rate.Hits > 0 { // one try that was cut short has measured nothing
		r.Rate = rate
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
