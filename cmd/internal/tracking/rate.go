package tracking

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"
)

// This file decides whether an accepted bug has become more frequent than it was when a person accepted it.

const (
	// A rise counts if the share of the runs has grown by the factor minRise, and if chance gives such a difference with
	// a probability of at most maxChance. That is low because every night tests every accepted bug.
	minRise   = 2
	maxChance = 0.001
	// A run is heavy if it shows a bug this many times as often as any run before.
	heavyFactor = 3
)

// A Rate says how often the planned runs of one job have shown a signature of one target.
type Rate struct {
	Job       string `json:"job"`
	Target    string `json:"target"`
	Signature string `json:"signature"`
	// Reasons are the texts of all entries that have accepted it.
	Reasons []string `json:"reasons,omitempty"`
	// Seen is what they cover. Recent has the latest nights in a row that suggest a rise, because one night of a
	// small suite cannot prove it.
	Seen   Sample `json:"seen"`
	Recent Sample `json:"recent,omitzero"`
	// Until is the start of the last run that has counted. A run can be in several records.
	Until time.Time `json:"until"`
}

// A Sample counts some runs.
type Sample struct {
	Runs int `json:"runs"`
	Hits int `json:"hits"`
	// Most is how often the worst run showed the signature. Heavy counts the heavy runs.
	Most  int `json:"most,omitempty"`
	Heavy int `json:"heavy,omitempty"`
}

func (s Sample) plus(t Sample) Sample {
	return Sample{Runs: s.Runs + t.Runs, Hits: s.Hits + t.Hits, Most: max(s.Most, t.Most), Heavy: s.Heavy + t.Heavy}
}

// doubles reports whether the share of hits has grown enough to count, if that is no chance.
func (s Sample) doubles(seen Sample) bool {
	return seen.Runs > 0 && s.Hits > 0 && s.Hits*seen.Runs >= minRise*seen.Hits*s.Runs
}

// rise says how the recent runs exceed what was seen, or returns "".
func (r Rate) rise() string {
	now, seen := r.Recent, r.Seen
	switch {
	case now.doubles(seen) && chance(now.Hits, now.Runs, seen.Hits, seen.Runs) <= maxChance:
		return fmt.Sprintf("it showed in %d of the last %d runs, but was accepted at %d of %d",
			now.Hits, now.Runs, seen.Hits, seen.Runs)
	case chance(now.Heavy, now.Runs, 0, seen.Runs) <= maxChance:
		return fmt.Sprintf("it showed up to %d times in each of %d runs, but was accepted at %d or fewer in %d runs",
			now.Most, now.Heavy, seen.Most, seen.Runs)
	}
	return ""
}

// chance is Fisher's exact test. If all runs are alike, it is the probability that so many of all hits, or more, fall
// to the recent runs.
func chance(hits, runs, earlierHits, earlierRuns int) (p float64) {
	logChoose := func(n, k int) float64 {
		all, _ := math.Lgamma(float64(n + 1))
		chosen, _ := math.Lgamma(float64(k + 1))
		others, _ := math.Lgamma(float64(n - k + 1))
		return all - chosen - others
	}
	total := hits + earlierHits
	for k := hits; k <= min(total, runs); k++ {
		p += math.Exp(logChoose(runs, k) + logChoose(earlierRuns, total-k) - logChoose(runs+earlierRuns, total))
	}
	return p
}

// add counts the runs of one night. times says how often each showed the signature. reasons have accepted hits.
func (r *Rate) add(times []int, reasons []string) {
	if all := distinct(r.Reasons, reasons); len(all) > len(r.Reasons) { // a person has answered the earlier nights
		if r.rise() != "" {
			r.Seen = Sample{}
		}
		r.Seen = r.Seen.plus(r.Recent)
		r.Recent = Sample{}
		r.Reasons = all
	}

	tonight := Sample{Runs: len(times), Most: slices.Max(times)}
	for _, n := range times {
		tonight.Hits += min(n, 1)
		if r.Seen.Most > 0 && n > heavyFactor*r.Seen.Most {
			tonight.Heavy++
		}
	}
	if tonight.doubles(r.Seen) || tonight.Heavy > 0 {
		r.Recent = r.Recent.plus(tonight)
		return
	}

	if r.rise() == "" { // a rise that has ended must not raise what is covered
		r.Seen = r.Seen.plus(r.Recent)
	}
	r.Seen = r.Seen.plus(tonight)
	r.Recent = Sample{}
}

// A Rise is an accepted bug that fails the night, because it has become more frequent.
type Rise struct {
	Target, Signature, Why string
	// Run is one of tonight's that shows it.
	Run Run
}

// Compare adds the night's planned runs to the rates of earlier nights. The night must be whole: some test cases show a
// bug more often than others.
func (n Night) Compare() (rates []Rate, rises []Rise) {
	planned := map[[2]string][]Run{}
	rates = slices.Clone(n.Rates)
	for _, run := range n.Runs {
		if run.Kind != Planned || !run.Judged || run.FromEarlierSearch {
			continue
		}
		job, target := run.Job, TargetOf(run.Server)
		planned[[2]string{job, target}] = append(planned[[2]string{job, target}], run)
		for _, signature := range n.watchedIn(run) {
			same := func(r Rate) bool { return r.Job == job && r.Target == target && r.Signature == signature }
			if !slices.ContainsFunc(rates, same) {
				rates = append(rates, Rate{Job: job, Target: target, Signature: signature})
			}
		}
	}

	for i, r := range rates {
		if rise, ok := n.compare(&rates[i], planned[[2]string{r.Job, r.Target}]); ok {
			rises = append(rises, rise)
		}
	}
	return rates, rises
}

// watchedIn returns the signatures that a run has shown, and those that tickets would have accepted.
func (n Night) watchedIn(run Run) (signatures []string) {
	for _, v := range slices.Concat(run.Violations, run.Accepted) {
		signatures = append(signatures, v.Signature)
	}
	for _, t := range n.Tickets {
		if t.isFor(TargetOf(run.Server)) && t.Tolerates() {
			signatures = append(signatures, t.Signatures...)
		}
	}
	return signatures
}

// compare adds some runs to a rate, and reports whether they pass a hit that the rate no longer covers.
func (n Night) compare(r *Rate, runs []Run) (rise Rise, rose bool) {
	var times []int
	var reasons []string
	until := r.Until
	for _, run := range runs {
		shown := 0
		for _, v := range slices.Concat(run.Violations, run.Accepted) {
			if v.Signature != r.Signature {
				continue
			}
			shown += v.times()
			if reason := cmp.Or(v.Accepted, n.Reason(run.Server, v, run.Violations...)); reason != "" {
				reasons = append(reasons, reason)
				rise = Rise{Target: r.Target, Signature: r.Signature, Run: run}
			}
		}
		if run.Started.After(until) {
			times = append(times, shown)
		}
		if run.Started.After(r.Until) {
			r.Until = run.Started
		}
	}
	if times != nil {
		r.add(times, reasons)
	}

	rise.Why = fmt.Sprintf("The accepted bug %s has become more frequent, or another one hides behind it: %s. "+
		"To accept the new rate, change the reason or the ticket of its entry before the next night.",
		r.Signature, r.rise())
	return rise, reasons != nil && r.rise() != ""
}

// Reject takes its acceptance from the row of a bug that has become more frequent.
func (rows Rows) Reject(rise Rise) {
	for i, r := range rows {
		if r.Target == rise.Target && r.has(rise.Signature) {
			rows[i].Accepted = ""
			rows[i].Unchecked = rise.Why
			rows[i].Changed = true
		}
	}
}
