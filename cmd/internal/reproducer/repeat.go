package reproducer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sort"

	"github.com/sunder-dev/sunder/harness/prose"
)

const (
	// mostLuck is the greatest probability with which the tries that rule out a finding miss it by chance.
	mostLuck = 0.05
	// LeastClean allows for a bug that depends on the machine's state, which a rate does not show.
	LeastClean = 5
	mostClean  = 100_000
	// MostInconclusive tries in a row end the attempt to rule out a finding.
	MostInconclusive = 3
	// freshTries measure a rate.
	freshTries = 5
)

// Luck returns the chance that some tries are all clean although nothing has changed.
//
// This is Fisher's exact test. If nothing has changed, the hits are equally likely to lie anywhere among the earlier
// and the clean tries. The probability that all lie among the earlier ones is C(tries, hits) / C(tries+clean, hits).
// Unlike the plain rate, that allows for how little a few hits say.
func (r Rate) Luck(clean int) float64 {
	p := 1.0
	for n := r.Tries + 1; n <= r.Tries+clean; n++ {
		p *= float64(n-r.Hits) / float64(n)
	}
	return p
}

// rulesOut reports whether some clean tries show that the finding is gone.
func (r Rate) rulesOut(clean int) bool {
	const rounding = 1e-9
	return clean >= LeastClean && r.Luck(clean) <= mostLuck+rounding
}

// Needed returns how many clean tries rule out the finding. A single hit in 8 tries needs 152, and four need 8.
func (r Rate) Needed() int {
	enough := LeastClean // Luck takes a step for each clean try, so the search starts low
	for enough < mostClean && !r.rulesOut(enough) {
		enough *= 2
	}
	return sort.Search(min(enough, mostClean), r.rulesOut)
}

// A Verdict says whether a server has a bug.
type Verdict string

// The verdicts.
const (
	Reproduced    Verdict = "reproduced"
	NotReproduced Verdict = "not reproduced"
	CannotTell    Verdict = "cannot tell"
)

// An Answer is a verdict with its evidence.
type Answer struct {
	Verdict Verdict
	// Why is a clause that follows the verdict.
	Why string
	// Dir is the run that has reproduced the finding, or the last inconclusive one if that has a report.
	Dir string
	// Clean counts the tries that could have shown it, and Luck is the chance that they have all missed it.
	Clean int
	Luck  float64
}

func (a Answer) String() string { return string(a.Verdict) + ": " + a.Why }

// Repeat tries some ways to show one finding in turn, until it knows the answer or has made the most tries.
//
// If they have no rate, measure is called after the first try of each. It may be nil, and may return no hits.
func (t *Tester) Repeat(
	ctx context.Context, ways []Reproducer, most int, measure func() (Rate, error),
) (a Answer, err error) {
	rate := ways[0].Rate
	a.Verdict = CannotTell
	inconclusive := 0
	blind := make([]string, len(ways)) // why each way has had no clean try
	for n := 1; n <= most; n++ {
		way := (n - 1) % len(ways)
		r := ways[way]
		r.Rate = rate
		try, err := t.Try(ctx, r)
		if try.Hit != "" {
			return Answer{Verdict: Reproduced, Why: fmt.Sprintf("try %d %s", n, try), Dir: try.Dir}, nil
		}
		if err != nil {
			return a, err
		}
		t.say("try %d: %s", n, try)

		inconclusive++
		if try.Blind == "" {
			inconclusive = 0
			a.Clean++
		}
		if n <= len(ways) || try.Blind == "" {
			blind[way] = try.Blind
		}
		if try.Refused && n == 1 || inconclusive == MostInconclusive {
			a.Why = try.Blind
			if try.Judged && t.KeepInconclusive {
				a.Dir = try.Dir
			}
			return a, nil
		}

		if rate.Tries == 0 && measure != nil && n == len(ways) {
			if rate, err = measure(); err != nil {
				return a, err
			}
		}
		a.conclude(rate, try)
		hopeless := rate.Hits == 0 && a.Clean >= LeastClean && !t.Persistent
		if a.Verdict == NotReproduced || hopeless {
			break
		}
	}

	if why := cmp.Or(blind...); why != "" && a.Verdict == NotReproduced { // the rate may be due to that way alone
		a.Verdict = CannotTell
		a.Why = why
	}
	return a, nil
}

// conclude sets the answer after a try without a hit.
func (a *Answer) conclude(rate Rate, last Try) {
	a.Luck = rate.Luck(a.Clean)
	clean := prose.Count(a.Clean, "clean run")
	switch {
	case a.Clean == 0:
		a.Why = last.Blind
	case rate.Hits == 0:
		a.Why = clean + ", but it is not known how often it shows where the bug is; 'sunder shrink' raises and measures that"
	case !rate.rulesOut(a.Clean):
		a.Why = fmt.Sprintf("%s, but %d are needed after hits in %s", clean, rate.Needed(), rate)
	default:
		a.Verdict = NotReproduced
		a.Why = fmt.Sprintf("%s, against hits in %s; the chance that this is luck is %.2g %%", clean, rate, 100*a.Luck)
	}
}

// Measure makes fresh tries of some ways to show one finding, in turn. It returns their rate, and the last hit.
//
// A try that ctx cuts short counts as a miss. Misses take longer than hits, so leaving it out would raise the rate.
func (t *Tester) Measure(ctx context.Context, ways []Reproducer) (rate Rate, hit Try, err error) {
	for rate.Tries < freshTries && err == nil && ctx.Err() == nil {
		var try Try
		try, err = t.Try(ctx, ways[rate.Tries%len(ways)])
		rate.Tries++
		t.say("fresh try %d: %s", rate.Tries, try)
		if try.Hit != "" {
			rate.Hits++
			rate.Avoided = try.avoided
			err = errors.Join(err, t.release(hit))
			hit = try
		}
	}
	return rate, hit, cmp.Or(err, ctx.Err())
}
