package searchbench

import (
	"fmt"
	"io"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"text/tabwriter"
	"time"
)

// A tally counts the runs that had a bug on.
type tally struct {
	runs, triggered, found int
	// ambiguous counts the runs in which it was one of several suspects, and not found. They are neither finds nor
	// misses, so they add nothing to the exposure.
	ambiguous int
	exposure  time.Duration
}

func (t tally) plus(other tally) tally {
	return tally{
		runs:      t.runs + other.runs,
		triggered: t.triggered + other.triggered,
		found:     t.found + other.found,
		ambiguous: t.ambiguous + other.ambiguous,
		exposure:  t.exposure + other.exposure,
	}
}

// tallies has the tally of each bug.
type tallies map[string]tally

func talliesOf(runs ...run) tallies {
	all := tallies{}
	for _, r := range runs {
		for _, bug := range r.Bugs {
			t := tally{runs: 1, exposure: r.exposure()}
			if _, ok := r.Triggered[bug]; ok {
				t.triggered = 1
			}
			if r.found(bug) {
				t.found = 1
			} else if r.suspected(bug) {
				t.ambiguous = 1
				t.exposure = 0
			}
			all[bug] = all[bug].plus(t)
		}
	}
	return all
}

// chance estimates the probability that a search of some length finds the bug. It is the chance that a stretch of that
// length, out of the bug's exposure, has one of its finds. That is unbiased if finds are independent (rarefaction;
// Böhme, "STADS", TOSEM 2018). It does not extrapolate: beyond the exposure, it is too low for a bug without finds.
func (t tally) chance(length time.Duration) float64 {
	finds := t.found
	if finds >= enoughFinds { // the last one ended the exposure, so its place is not random
		finds--
	}
	share := min(1, length.Seconds()/t.exposure.Seconds())
	return 1 - math.Pow(1-share, float64(finds))
}

// expected returns the number of different bugs that a search of some length finds on average.
func (all tallies) expected(length time.Duration) (bugs float64) {
	for _, bug := range slices.Sorted(maps.Keys(all)) {
		bugs += all[bug].chance(length)
	}
	return bugs
}

// margin returns half the width of the 95 % interval of [tallies.expected]. It gives each bug a rate that its tally
// makes plausible, repeats the measurement in a simulation, and compares the figure with the true one for those rates.
// That treats the bugs as independent, although one run can find several.
func (all tallies) margin(length time.Duration) float64 {
	const trials = 500
	var longest time.Duration
	for _, t := range all {
		longest = max(longest, t.exposure)
	}

	random := rand.New(rand.NewPCG(1, 1))
	bugs := slices.Sorted(maps.Keys(all))
	var squares float64
	for range trials {
		var miss float64
		for _, bug := range bugs {
			t := all[bug]
			limit := t.exposure
			if t.found >= enoughFinds { // without its finds, it would have stayed on
				limit = longest
			}
			rate := t.plausibleRate(random)
			truth := 1 - math.Exp(-rate*length.Seconds())
			miss += simulate(random, rate, limit).chance(length) - truth
		}
		squares += miss * miss
	}
	return 1.96 * math.Sqrt(squares/trials)
}

// plausibleRate returns a random number of finds per second from the gamma distribution that Jeffreys' prior gives.
func (t tally) plausibleRate(r *rand.Rand) float64 {
	finds := math.Pow(r.NormFloat64(), 2) / 2
	for range t.found {
		finds += r.ExpFloat64()
	}
	return finds / t.exposure.Seconds()
}

// simulate returns the tally of a bug with a rate of finds, which is on until it has enough of them or until a limit.
func simulate(r *rand.Rand, rate float64, limit time.Duration) (t tally) {
	for t.found < enoughFinds {
		wait := r.ExpFloat64() / rate
		if wait > (limit - t.exposure).Seconds() {
			t.exposure = limit
			break
		}
		t.exposure += time.Duration(wait * float64(time.Second))
		t.found++
	}
	return t
}

// lengths are those of the searches that get a figure.
var lengths = []time.Duration{10 * time.Minute, 40 * time.Minute, time.Hour}

// report writes the tally of each bug, the violations that no bug explains, and the figures.
func report(w io.Writer, bugs []string, runs []run) {
	all := talliesOf(runs...)
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "bug\tminutes\truns\ttriggered\tfound\tambiguous")
	for _, bug := range bugs {
		t := all[bug]
		fmt.Fprintf(table, "%s\t%.0f\t%d\t%d\t%d\t%d\n", bug, t.exposure.Minutes(), t.runs, t.triggered, t.found, t.ambiguous)
	}
	table.Flush()

	unexplained := map[string]int{}
	for _, r := range runs {
		for _, v := range r.Violations {
			if len(r.suspects(v)) == 0 {
				unexplained[v.Signature]++
			}
		}
	}
	for _, signature := range slices.Sorted(maps.Keys(unexplained)) {
		fmt.Fprintf(w, "no planted bug explains %s, in %d of %d runs\n", signature, unexplained[signature], len(runs))
	}

	for _, length := range lengths {
		fmt.Fprintf(w, "a search of %.0f minutes finds %.1f ± %.1f of %d bugs",
			length.Minutes(), all.expected(length), all.margin(length), len(bugs))
		short := slices.DeleteFunc(slices.Clone(bugs), func(bug string) bool {
			return all[bug].found > 0 || all[bug].exposure >= length
		})
		if len(short) > 0 {
			fmt.Fprintf(w, ", or more: %d bugs without a find were on for less time", len(short))
		}
		fmt.Fprintln(w)
	}
}
