package record

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports"
)

// This file adds a night, which is the result of one record, to the findings of earlier ones.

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
	// ofTarget has a job for each target that was tested.
	ofTarget map[string]string
	// hits are by the key of a finding, and keys has those in order.
	hits map[string][]hit
	keys []string
	// These have the attempts with a verdict: repeats by the ID of their example, clean ones by that and a finding's key,
	// and other runs by job and class. related is like clean, for the repeats that a reproducer's rate counts as hits.
	repeats              map[string]starts
	clean, related, runs map[[2]string]starts
	// shrunk has, by key, the findings that the night has tried to shrink.
	shrunk  map[string]shrunk
	last    time.Time
	caveats Tally
}

// shrunk is the result of shrinking a finding. If its reproducer has a rate, hit is the try that has the file.
type shrunk struct {
	Remark
	hit hit
}

// starts are the times at which attempts began.
type starts []time.Time

func (s starts) after(t time.Time) (n int) {
	for _, start := range s {
		if start.After(t) {
			n++
		}
	}
	return n
}

func newNight() *night {
	return &night{
		jobs: map[string]bool{}, ofTarget: map[string]string{}, hits: map[string][]hit{}, repeats: map[string]starts{},
		clean: map[[2]string]starts{}, related: map[[2]string]starts{}, runs: map[[2]string]starts{},
		shrunk: map[string]shrunk{},
	}
}

// add adds an attempt, with the end that counts.
func (n *night) add(p Plan, a Attempt) {
	class := RunsClass
	if a.hasCase() {
		class = p.Cases[a.Case].Class
	}
	target := TargetOf(cmp.Or(a.End.Server, strings.TrimPrefix(p.Name, SearchPrefix)))
	n.ofTarget[target] = p.series()
	if a.Started.After(n.last) {
		n.last = a.Started
	}

	if a.Role == OfCase || a.Role == OfSearch {
		n.caveats.add(*a.End)
		if a.End.Status == reports.Passed || len(a.End.Violations) > 0 {
			key := [2]string{p.series(), class}
			n.runs[key] = append(n.runs[key], a.Started)
		}
	}
	if a.Role == Repeat && len(a.End.Lacks)+len(a.End.Violations) > 0 {
		n.repeats[a.Example] = append(n.repeats[a.Example], a.Started)
	}
	for _, signature := range a.End.Lacks { // only repeats have an example
		key := [2]string{a.Example, target + " " + signature}
		n.clean[key] = append(n.clean[key], a.Started)
	}
	for _, signature := range a.Sought {
		if key := [2]string{a.Example, target + " " + signature}; a.countsAsHit(signature, a.End.Signatures()) {
			n.related[key] = append(n.related[key], a.Started)
		}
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
		n.hits[key] = append(n.hits[key], hit{a, v, p.series(), class})
	}
}

// addShrunk adds the reproducers that a job has made.
func (n *night) addShrunk(j Job) {
	for _, r := range j.Remarks {
		if r.Role != Replay || r.Target == "" {
			continue
		}
		i := slices.IndexFunc(j.Attempts, func(a Attempt) bool { return a.Number == r.Attempt && a.End != nil })
		s := shrunk{Remark: r}
		if i >= 0 && r.Hits > 0 && len(j.Attempts[i].End.Violations) > 0 {
			a := j.Attempts[i]
			sameBug := func(v Violation) bool { return reproducer.SameBug(r.Signature, v.Signature) }
			own := slices.IndexFunc(a.End.Violations, sameBug)
			s.hit = hit{a, a.End.Violations[max(own, 0)], j.series(), j.Cases[a.Case].Class}
		}
		n.shrunk[r.Target+" "+r.Signature] = s
	}
}

// track returns the findings that the night has looked for or found, as they stand after it.
func (n *night) track(b Background) (all []Tracked) {
	known := map[string]bool{}
	for _, t := range n.renamed(b.Findings) {
		known[t.Key()] = true
		t.Example.Job = cmp.Or(t.Example.Job, n.ofTarget[t.Target])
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
		t.Accepted = b.acceptance().reason(t.Last.Server, Violation{Signature: t.Signature, Formerly: t.Formerly})
		for _, h := range n.hits[t.Key()] {
			if b.acceptance().reason(h.End.Server, h.Violation) == "" { // as in another version
				t.Accepted = ""
			}
		}
		if b.Evidence == "" {
			t.State = reports.StateFound
		}
	}
	return all
}

// renamed returns the findings of earlier nights under tonight's signatures. A crash that an earlier release named by
// its message continues as the one that its example shows again, or else as the first with that message. Any other
// crash with that message is new. Until then the old signature stays, and no run with such a crash is clean.
func (n *night) renamed(earlier []Tracked) (all []Tracked) {
	var outdated []Tracked
	for _, t := range earlier {
		if n.heirOf(t) == "" {
			all = append(all, t)
		} else {
			outdated = append(outdated, t)
		}
	}

	for _, t := range outdated {
		former := t.Signature
		t.Signature = n.heirOf(t)
		i := slices.IndexFunc(all, func(other Tracked) bool { return other.Key() == t.Key() })
		if i < 0 { // one crash could have several signatures
			i = len(all)
			all = append(all, t)
		}
		all[i].Replaces = append(slices.Clip(all[i].Replaces), former)
	}
	return all
}

// heirOf returns the signature under which a finding continues, or "" if that is its own.
func (n *night) heirOf(t Tracked) (signature string) {
	if n.hits[t.Key()] != nil {
		return ""
	}
	for _, key := range n.keys {
		hits := n.hits[key]
		hadIt := func(h hit) bool { return slices.Contains(h.Formerly, t.Signature) }
		if key != t.Target+" "+hits[0].Signature || !slices.ContainsFunc(hits, hadIt) {
			continue
		}
		if repeatsOf(t.Example, hits) > 0 {
			return hits[0].Signature
		}
		signature = cmp.Or(signature, hits[0].Signature)
	}
	return signature
}

func (h hit) id() string {
	return fmt.Sprintf("%s-%d", h.Started.UTC().Format("20060102T150405.000000"), h.Number)
}

func (h hit) sighting() reports.Sighting {
	return reports.Sighting{At: h.Started, Server: h.End.Server}
}

// maxCounted limits [Tracked].Counted.
const maxCounted = 20

// counted reports whether a hit is already part of the totals.
func (t *Tracked) counted(h hit) bool {
	forgotten := len(t.Counted) == maxCounted && h.Started.Before(t.Counted[0])
	return forgotten || slices.ContainsFunc(t.Counted, h.Started.Equal)
}

// update adds the night to a finding.
func (n *night) update(t *Tracked) {
	all := n.hits[t.Key()]
	hits := slices.DeleteFunc(slices.Clone(all), t.counted)
	n.advance(t, hits)
	t.Dir = ""
	t.HitsTonight = len(all)
	t.Unchecked = unchecked(all)
	t.Unreported = !n.done
	t.reconsiderExample(hits)
	if s, ok := n.shrunk[t.Key()]; ok {
		t.adopt(s)
	}

	// A repeat that found something else may not be clean, but it lowers the rate.
	repeatHits := repeatsOf(t.Example, hits)
	repeats := max(repeatHits, n.repeats[t.Example.ID].after(t.Until))
	t.Repeats += repeats
	t.RepeatHits += repeatHits
	t.Runs += max(len(hits), n.runsFor(*t, hits)) + repeats - repeatHits
	if len(hits) > 0 {
		t.addHits(hits)
	}
	if key := [2]string{t.Example.ID, t.Key()}; n.related[key].after(t.Until) > 0 {
		t.CleanRepeats = 0
	} else if len(all) == 0 {
		t.CleanRepeats += n.clean[key].after(t.Until)
	}
	if t.CleanRepeats >= max(t.NeededRepeats, reproducer.LeastClean) {
		t.State = reports.StateClosed
	}

	if n.started.After(t.Night) {
		t.Night = n.started
	}
	if n.last.After(t.Until) {
		t.Until = n.last
	}
}

// advance sets the state that a finding has unless tonight closes it.
func (n *night) advance(t *Tracked, hits []hit) {
	const day = 20 * time.Hour
	finderRanAgain := n.jobs[t.Finder] && n.started.After(t.Night)
	nextNight := finderRanAgain || n.started.Sub(t.Night) > day
	switch closed := t.State == reports.StateClosed; {
	case t.State == "" && len(hits) > 0:
		t.State = reports.StateNew
		t.Finder = hits[0].job
	case closed && len(hits) > 0:
		*t = Tracked{Finder: hits[0].job, Counted: t.Counted, Replaces: t.Replaces, SuiteFinding: reports.SuiteFinding{
			Signature: t.Signature, Target: t.Target, First: t.First, State: reports.StateReturned,
		}}
	case !closed && nextNight && !t.Unreported:
		t.State = reports.StateOngoing
	}
}

// reconsiderExample replaces an example whose clean repeats would say little: one that has never shown the finding
// again, or one of a test case that no longer shows it while another does.
func (t *Tracked) reconsiderExample(hits []hit) {
	ownCase := func(h hit) bool { return h.job == t.Example.Job && h.class == t.Example.Class }
	if len(hits) == 0 || repeatsOf(t.Example, hits) > 0 {
		return
	}
	if !slices.ContainsFunc(hits, ownCase) {
		t.OtherHits = t.Hits
		t.OtherRuns = t.Runs
		t.choose(hits[0])
		return
	}
	fresh := slices.IndexFunc(hits, func(h hit) bool { return ownCase(h) && h.Role != Repeat && h.Role != Replay })
	if fresh >= 0 && t.RepeatHits == 0 {
		t.choose(hits[fresh])
	}
}

// adopt makes the reproducer of a finding its example. Repeats then need only undo what its fresh tries have shown.
func (t *Tracked) adopt(s shrunk) {
	t.Example.Shrunk = true
	if s.hit.End == nil || s.hit.Dir == "" || t.Example.ID == s.hit.id() {
		return
	}
	t.choose(s.hit)
	t.Example.Shrunk = true
	t.Example.Measured = true
	t.Command = s.Command
	t.Repeats = s.Tries
	t.RepeatHits = s.Hits
	t.CleanRepeats = 0
	t.setRate()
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
func (n *night) runsFor(t Tracked, hits []hit) (runs int) {
	classes := map[[2]string]bool{{t.Example.Job, t.Example.Class}: true}
	for _, h := range hits {
		if h.Role == OfCase || h.Role == OfSearch {
			classes[[2]string{h.job, h.class}] = true
		} else {
			runs++
		}
	}
	for class := range classes {
		runs += n.runs[class].after(t.Until)
	}
	return runs
}

// maxSentence limits the description of a finding.
const maxSentence = 400

// choose makes a hit the example.
func (t *Tracked) choose(h hit) {
	t.Example = Example{ID: h.id(), Job: h.job, Class: h.class, Settings: h.End.Settings}
	t.Example.Had = h.Had
	t.Repeats = 0
	t.RepeatHits = 0
	t.Sentence = foreign.Clip(strings.TrimSuffix(h.Why, ".")+".", maxSentence)
	t.Command = h.Command
	t.Dir = h.Dir
}

func (t *Tracked) addHits(hits []hit) {
	if t.Hits == 0 {
		t.Together = hits[0].End.Signatures()
	}
	t.Together = slices.Clone(t.Together)
	t.Counted = slices.Clone(t.Counted)
	for _, h := range hits {
		t.Counted = append(t.Counted, h.Started)
		t.Formerly = h.Formerly
		if h.Role == Repeat && h.Example == t.Example.ID {
			t.Example.Had = fewerFaults(t.Example.Had, h.Had)
		}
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
	slices.SortFunc(t.Counted, time.Time.Compare)
	t.Counted = t.Counted[max(0, len(t.Counted)-maxCounted):]
	t.Hits += len(hits)
	t.CleanRepeats = 0
	t.setRate()
}

// setRate sets the rate that clean repeats must outweigh. Their own rate counts as soon as they have one.
func (t *Tracked) setRate() {
	rate := reproducer.Rate{Hits: t.Hits - t.OtherHits, Tries: t.Runs - t.OtherRuns}
	switch {
	case t.Example.Measured:
		rate = reproducer.Rate{Hits: t.RepeatHits, Tries: t.Repeats}
	case t.RepeatHits > 0:
		rate = reproducer.Rate{Hits: 1 + t.RepeatHits, Tries: 1 + t.Repeats}
	}
	t.RateHits = rate.Hits
	t.RateRuns = rate.Tries
	t.NeededRepeats = rate.Needed()
}

// fewerFaults returns the conditions that are easier to repeat, of two runs that showed a finding. Either may be nil.
func fewerFaults(a, b *reports.Conditions) *reports.Conditions {
	if a == nil || b != nil && len(b.Faults) < len(a.Faults) {
		return b
	}
	return a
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
