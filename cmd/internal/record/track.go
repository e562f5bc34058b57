package record

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports"
)

// This file follows findings from night to night. A night is the result of one record.

// Background is what a job is told besides its plan.
type Background struct {
	Accepted Accepted `json:"accepted,omitempty"`
	// Evidence is the directory of the remembered runs, relative to the record. It is empty if there is no memory.
	Evidence string `json:"evidence,omitempty"`
	// Findings are those of earlier nights.
	Findings []Tracked `json:"findings,omitempty"`
	Warnings []string  `json:"warnings,omitempty"`
}

// Tracked is a finding with all that later nights need. Its State ignores whether it is accepted, and its Dir is that
// of tonight's run, if tonight has supplied the Example.
type Tracked struct {
	reports.SuiteFinding
	Example Example `json:"example"`
	// Together has the other signatures that all its runs have had.
	Together []string `json:"together,omitempty"`
	// Repeats counts the conclusive repeats of the Example, and RepeatHits those that had the finding.
	Repeats    int `json:"repeats,omitempty"`
	RepeatHits int `json:"repeat_hits,omitempty"`
	// Night is the start of the last night that has looked for it. Unreported says that this did not finish.
	Night      time.Time `json:"night"`
	Unreported bool      `json:"unreported,omitempty"`
}

// An Example is the run that is kept and repeated for a finding.
type Example struct {
	// ID names its directory among the remembered runs.
	ID string `json:"id"`
	// Job and Class name its suite or search, and its test case.
	Job   string `json:"job"`
	Class string `json:"class"`
	// Settings are its values of [RepeatedFlags].
	Settings map[string]string `json:"settings,omitempty"`
}

// RepeatedFlags are the flags whose values a repeat takes from the memory: the seed, the load and the faults. None
// names a program, a file, a host or a setting of the server.
var RepeatedFlags = []string{
	"canaries", "clients", "hold", "keys", "latency", "load", "mix", "nemesis", "nodes", "op-timeout", "ops-per-key",
	"rate", "rest", "roam", "seed", "sites", "sites-apart", "time-limit", "vary", "workload",
}

// Key identifies a finding.
func (t Tracked) Key() string { return t.Target + " " + t.Signature }

// TargetOf returns the name of a server without its version.
func TargetOf(server string) string {
	name, _, _ := strings.Cut(server, "@")
	return name
}

const (
	// luck is the greatest probability with which the repeats that close a finding miss it by chance.
	luck = 0.05
	// minCleanRepeats allows for a bug that depends on the machine's state, which a rate does not show.
	minCleanRepeats = 5
	maxCleanRepeats = 100_000
)

// neededRepeats returns how many clean repeats close a finding that has shown in some of its runs.
//
// This is Fisher's exact test. If nothing has changed, the hits are equally likely to lie anywhere among the runs and
// the repeats. The probability that all lie among the runs is C(runs, hits) / C(runs+repeats, hits). Unlike the plain
// rate, that allows for how little a few hits say: a single one in 8 runs needs 152 repeats, and four need 8.
func neededRepeats(hits, runs int) (repeats int) {
	const rounding = 1e-9
	for p := 1.0; p > luck+rounding && repeats < maxCleanRepeats; {
		repeats++
		p *= float64(runs+repeats-hits) / float64(runs+repeats)
	}
	return max(repeats, minCleanRepeats)
}

// A hit is an attempt that had a finding.
type hit struct {
	Attempt
	Violation
	job, class string
}

// night is what the attempts of a record say about findings.
type night struct {
	started time.Time
	done    bool
	jobs    map[string]bool
	// hits and clean are by the key of a finding. clean has the ID of the example of each clean repeat.
	hits  map[string][]hit
	clean map[string][]string
	keys  []string // of hits, in order
	// repeats counts the repeats with a verdict, by the ID of their example.
	repeats map[string]int
	// runs counts the attempts with a verdict, other than repeats, by job and class.
	runs    map[[2]string]int
	caveats Tally
}

func newNight() *night {
	return &night{
		jobs: map[string]bool{}, hits: map[string][]hit{}, clean: map[string][]string{}, runs: map[[2]string]int{},
		repeats: map[string]int{},
	}
}

// add adds an attempt, with the end that counts.
func (n *night) add(p Plan, a Attempt) {
	class := RunsClass
	if a.hasCase() {
		class = p.Cases[a.Case].Class
	}
	target := TargetOf(cmp.Or(a.End.Server, strings.TrimPrefix(p.Name, SearchPrefix)))

	if a.Role == OfCase || a.Role == OfSearch {
		n.caveats.add(*a.End)
		if a.End.Status == reports.Passed || len(a.End.Violations) > 0 {
			n.runs[[2]string{p.Name, class}]++
		}
	}
	if a.Role == Repeat && len(a.End.Lacks)+len(a.End.Violations) > 0 {
		n.repeats[a.Example]++
	}
	for _, signature := range a.End.Lacks {
		key := target + " " + signature
		n.clean[key] = append(n.clean[key], a.Example)
	}
	for _, v := range a.End.Violations {
		key := target + " " + v.Signature
		seen := n.hits[key] != nil
		if v.Expected || seen && a.Role == Replay { // a replay has other faults, and another rate
			continue
		}
		if !seen {
			n.keys = append(n.keys, key)
		}
		n.hits[key] = append(n.hits[key], hit{a, v, p.Name, class})
	}
}

// track returns the findings that the night has looked for or found, as they stand after it.
func (n *night) track(b Background) (all []Tracked) {
	known := map[string]bool{}
	for _, t := range b.Findings {
		known[t.Key()] = true
		if n.hits[t.Key()] != nil || n.jobs[t.Example.Job] && t.State != reports.StateClosed {
			all = append(all, t)
		}
	}
	for _, key := range n.keys {
		if first := n.hits[key][0]; !known[key] {
			var t Tracked
			t.Signature = first.Signature
			t.Target = strings.TrimSuffix(key, " "+first.Signature)
			t.First = first.sighting()
			all = append(all, t)
		}
	}

	for i := range all {
		t := &all[i]
		n.update(t)
		t.Accepted = b.Accepted[t.Signature]
		if b.Evidence == "" {
			t.State = reports.StateFound
		}
	}
	return all
}

func (h hit) sighting() reports.Sighting {
	return reports.Sighting{At: h.Started, Server: h.End.Server}
}

// update adds the night to a finding.
func (n *night) update(t *Tracked) {
	hits := n.hits[t.Key()]
	switch {
	case t.State == "":
		t.State = reports.StateNew
	case t.State == reports.StateClosed:
		*t = Tracked{SuiteFinding: reports.SuiteFinding{
			Signature: t.Signature, Target: t.Target, First: t.First, State: reports.StateReturned,
		}}
	case n.jobs[t.Example.Job] && !t.Unreported: // another job of the same night leaves it new
		t.State = reports.StateOngoing
	}
	t.Dir = ""
	t.HitsTonight = len(hits)
	t.Unchecked = unchecked(hits)
	t.Unreported = !n.done

	// An example that has never shown the finding again may not be able to, so a fresh one takes its place.
	fresh := slices.IndexFunc(hits, func(h hit) bool { return h.Role != Repeat || t.Example.ID == "" })
	if fresh >= 0 && t.RepeatHits+repeatsOf(t.Example, hits) == 0 {
		t.choose(hits[fresh])
	}
	clean := 0
	for _, example := range n.clean[t.Key()] {
		if example == t.Example.ID && !n.started.Before(t.Night) { // an older night says nothing about a fix
			clean++
		}
	}
	if n.started.After(t.Night) {
		t.Night = n.started
	}

	// A repeat that found something else may not be clean, but it lowers the rate.
	repeats, repeatHits := n.repeats[t.Example.ID], repeatsOf(t.Example, hits)
	t.Repeats += repeats
	t.RepeatHits += repeatHits
	t.Runs += n.runsFor(t.Example, hits) + repeats - repeatHits
	if len(hits) > 0 {
		t.addHits(hits)
		return
	}
	t.CleanRepeats += clean
	if t.CleanRepeats >= max(t.NeededRepeats, minCleanRepeats) {
		t.State = reports.StateClosed
	}
}

// repeatsOf counts the hits that are repeats of an example.
func repeatsOf(e Example, hits []hit) (n int) {
	for _, h := range hits {
		if h.Role == Repeat && h.Example == e.ID {
			n++
		}
	}
	return n
}

// runsFor counts the runs of the test cases that can show a finding, and its other hits.
func (n *night) runsFor(e Example, hits []hit) (runs int) {
	classes := map[[2]string]bool{{e.Job, e.Class}: true}
	for _, h := range hits {
		if h.Role == OfCase || h.Role == OfSearch {
			classes[[2]string{h.job, h.class}] = true
		} else {
			runs++
		}
	}
	for class := range classes {
		runs += n.runs[class]
	}
	return runs
}

// maxSentence limits the description of a finding.
const maxSentence = 400

// choose makes a hit the example.
func (t *Tracked) choose(h hit) {
	id := h.Started.UTC().Format("20060102T150405.000000")
	t.Example = Example{ID: fmt.Sprintf("%s-%d", id, h.Number), Job: h.job, Class: h.class, Settings: h.End.Settings}
	t.Repeats = 0
	t.Sentence = foreign.Clip(strings.TrimSuffix(h.Why, ".")+".", maxSentence)
	t.Command = h.Command
	t.Dir = h.Dir
}

func (t *Tracked) addHits(hits []hit) {
	if t.Hits == 0 {
		t.Together = hits[0].End.Signatures()
	}
	t.Together = slices.Clone(t.Together)
	for _, h := range hits {
		t.Together = slices.DeleteFunc(t.Together, func(other string) bool {
			inRun := slices.ContainsFunc(h.End.Violations, func(v Violation) bool { return v.Signature == other })
			return other == t.Signature || !inRun
		})
		if h.Started.Before(t.First.At) {
			t.First = h.sighting()
		}
		if !h.Started.Before(t.Last.At) {
			t.Last = h.sighting()
		}
	}
	t.Hits += len(hits)
	t.CleanRepeats = 0

	// Repeats close a finding, so their own rate counts as soon as they have one.
	t.RateHits = t.Hits
	t.RateRuns = t.Runs
	if t.RepeatHits > 0 {
		t.RateHits = 1 + t.RepeatHits
		t.RateRuns = 1 + t.Repeats
	}
	t.NeededRepeats = neededRepeats(t.RateHits, t.RateRuns)
}

// unchecked says how much the checkers left out in the runs that passed despite a finding.
func unchecked(hits []hit) string {
	var checkers []string
	runs, calls := 0, 0
	for _, h := range hits {
		if h.End.accepted && len(h.End.Excused.Stopped) > 0 {
			runs++
			calls += h.End.Excused.Calls
			checkers = append(checkers, h.End.Excused.Stopped...)
		}
	}
	if runs == 0 {
		return ""
	}
	slices.Sort(checkers)
	return fmt.Sprintf("In %s, %s stopped early, and left up to %s unchecked.",
		prose.Count(runs, "invalid run"), prose.List(slices.Compact(checkers)), prose.Count(calls, "call"))
}

var statesByUrgency = []reports.FindingState{
	reports.StateFound, reports.StateNew, reports.StateReturned, reports.StateOngoing, reports.StateAccepted,
	reports.StateClosed,
}

// Listing returns findings as they are displayed: the most urgent first, each followed by those that occur only with it.
// evidence is the directory of the remembered runs.
func Listing(all []Tracked, evidence string) (listed []reports.SuiteFinding) {
	all = slices.Clone(all)
	for i, t := range all {
		if t.Accepted != "" && t.State != reports.StateClosed {
			all[i].State = reports.StateAccepted
		}
		if t.Dir == "" && evidence != "" {
			all[i].Dir = filepath.Join(evidence, t.Example.ID)
		}
	}
	slices.SortStableFunc(all, func(a, b Tracked) int {
		return cmp.Or(slices.Index(statesByUrgency, a.State)-slices.Index(statesByUrgency, b.State), b.Hits-a.Hits)
	})

	for i, first := range all {
		if first.With != "" {
			continue
		}
		listed = append(listed, first.SuiteFinding)
		for k := i + 1; k < len(all) && all[k].State == first.State; k++ {
			if t := &all[k]; t.With == "" && t.Target == first.Target && slices.Contains(t.Together, first.Signature) {
				t.With = first.Signature
				listed = append(listed, t.SuiteFinding)
			}
		}
	}
	return listed
}
