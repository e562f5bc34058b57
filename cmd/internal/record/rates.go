package record

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports"
)

// This file compares how often a change and its base show the findings that both tolerate.

const (
	// A rise counts if the rate is at least minRise times that of the base, and if chance gives such a difference with a
	// probability of at most maxChance. That is low because a search compares several signatures.
	minRise   = 2
	maxChance = 0.002
	// minPairs is how many runs the base needs before a similar rate ends the comparison.
	minPairs = 4
)

// A Count says how often a signature showed. One cause often gives several violations, so only episodes are tested.
type Count struct {
	Times    int `json:"times"`
	Episodes int `json:"episodes"`
}

// count notes how often a run has shown its findings.
func (e *End) count(a Attempt, s reports.Summary) {
	if s.Conditions == nil || a.Role != OfSearch && a.PairedWith == 0 {
		return
	}
	e.Load = s.Conditions.Load
	e.Counts = map[string]Count{}
	for signature, times := range s.Counts {
		if a.PairedWith != 0 || slices.Contains(s.Tolerated, signature) {
			e.Counts[signature] = Count{times, s.Episodes[signature]}
		}
	}
}

// A sample is what some runs have shown of one signature.
type sample struct {
	Count
	runs int
	load time.Duration
}

func (s *sample) add(e *End, signature string) {
	s.Times += e.Counts[signature].Times
	s.Episodes += e.Counts[signature].Episodes
	s.runs++
	s.load += e.Load
}

func (s sample) perMinute() float64 { return float64(s.Episodes) / max(s.load, time.Second).Minutes() }

func (s sample) String() string {
	return fmt.Sprintf("%s in %s during %s of load (%.1f episodes a minute)",
		prose.Count(s.Times, "time"), prose.Count(s.Episodes, "episode"), s.load.Round(time.Second), s.perMinute())
}

// A rate compares the runs of a change with their twins, for one tolerated signature.
type rate struct {
	signature string
	// all has every run of the change. change and base have the pairs in which the base could have shown the signature.
	all, change, base sample
	// missingEvidence says why some paired run could have missed it.
	missingEvidence string
	// worst is the run of the change with the most episodes.
	worst Attempt
}

// ratesOf returns the rate of each signature that the runs of some jobs have tolerated.
func ratesOf(jobs []Job) (rates []rate) {
	var pairs [][2]Attempt // the second has no end if the base has not had that seed
	signatures := map[string]Count{}
	for _, j := range jobs {
		bySeed := map[int]Attempt{}
		for _, a := range j.Attempts {
			if a.PairedWith != 0 && !a.FromEarlierSearch {
				bySeed[a.PairedWith] = a
			}
		}
		for _, a := range j.Attempts {
			if a.Role == OfSearch && !a.FromEarlierSearch && a.End != nil && a.End.Load > 0 {
				pairs = append(pairs, [2]Attempt{a, bySeed[a.Number]})
				maps.Copy(signatures, a.End.Counts)
			}
		}
	}

	for _, signature := range slices.Sorted(maps.Keys(signatures)) {
		r := rate{signature: signature, worst: pairs[0][0]}
		for _, pair := range pairs {
			r.add(pair[0], pair[1].End)
		}
		rates = append(rates, r)
	}
	return rates
}

func (r *rate) add(a Attempt, paired *End) {
	own := a.End.Counts[r.signature]
	r.all.add(a.End, r.signature)
	if own.Episodes > r.worst.End.Counts[r.signature].Episodes {
		r.worst = a
	}

	switch {
	case paired == nil:
	case paired.Counts[r.signature].Times > 0 || slices.Contains(paired.Lacks, r.signature):
		r.change.add(a.End, r.signature)
		r.base.add(paired, r.signature)
	case own.Times > 0:
		r.missingEvidence = cmp.Or(paired.MissingEvidence, paired.Why)
	}
}

// chance returns the probability that at least so many of all episodes fall to the change, if it has the rate of the
// base. Each then falls to it with its share of the load, so this is the tail of a binomial distribution.
func chance(change, base sample) (p float64) {
	logFactorial := func(n int) float64 {
		v, _ := math.Lgamma(float64(n + 1))
		return v
	}
	share := float64(change.load+1) / float64(change.load+base.load+2)
	n := change.Episodes + base.Episodes
	for k := change.Episodes; k <= n; k++ {
		ways := logFactorial(n) - logFactorial(k) - logFactorial(n-k)
		p += math.Exp(ways + float64(k)*math.Log(share) + float64(n-k)*math.Log1p(-share))
	}
	return p
}

func exceeds(change, base sample) bool {
	return change.perMinute() >= minRise*base.perMinute() && chance(change, base) <= maxChance
}

// mayRise reports whether further runs of the base could show a significant rise, and are likely to.
func (r rate) mayRise() bool {
	similar := r.base.runs >= minPairs && r.all.perMinute() < minRise*r.base.perMinute()
	atBest := sample{Count: r.base.Count, load: r.all.load}
	return !similar && exceeds(r.all, atBest)
}

// Tolerated returns the signatures that the job's runs have tolerated, and those for which the base needs more runs.
func (j Job) Tolerated() (all, open []string) {
	for _, r := range ratesOf([]Job{j}) {
		all = append(all, r.signature)
		shards := max(1, j.Shards) // the merge compares them all, and the others have probably seen as much
		r.all.Episodes *= shards
		r.all.load *= time.Duration(shards)
		if r.mayRise() {
			open = append(open, r.signature)
		}
	}
	return all, open
}

// addRates adds a test case for each tolerated finding that has risen, or that the base could not be tested for.
func (s *searches) addRates(result *Result) {
	for _, r := range s.rates {
		o := r.worst.outcome(s.plan.extraCase(r.signature+" (tolerated)", FindingsClass))
		o.Signatures = r.signature
		both := fmt.Sprintf("the change showed the tolerated finding %s %s; with the same seeds, the base showed it %s",
			r.signature, r.change, r.base)

		switch {
		case exceeds(r.change, r.base):
			o.Status = reports.Failed
			o.Reason = ""
			o.Why = fmt.Sprintf("A known bug has become more frequent: %s. The chance of such a difference is %.1g.",
				both, chance(r.change, r.base))
			result.Outcomes = append(result.Outcomes, o)
		case r.missingEvidence != "" && r.mayRise():
			o.Status = reports.Unknown
			o.Reason = checking.TestedTooLittle
			o.Why = fmt.Sprintf("The change showed it %s, but runs of the base could have missed it: %s",
				r.all, r.missingEvidence)
			result.Outcomes = append(result.Outcomes, o)
		case r.base.runs > 0 && r.mayRise():
			result.Warnings = append(result.Warnings, both+"; that is no significant rise")
		}
	}
}
