// Package story explains the worst finding of a run with a headline and a few timed facts: the events of its proof, and
// the faults, elections and protocol errors that preceded it. All facts come from the history. A story does not claim
// that one event caused another, and it omits everything that began after the violation.
package story

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
)

// Story is the explanation of a violation.
type Story struct {
	// Class is the kind of violation, such as "stale read".
	Class Class `json:"class"`
	// Checker is the checker that found it.
	Checker string `json:"checker"`
	// Headline is one sentence: who did what, when, and what contradicts it.
	Headline string `json:"headline"`
	// Settings are the dangerous settings that can have caused it, with which the headline begins.
	Settings []history.Hazard `json:"settings,omitempty"`
	// Clue is a sentence about an error in the consensus protocol that preceded it. ClueKind is "double-vote",
	// "fallen-term" or "outdated-winner".
	Clue     string `json:"clue,omitempty"`
	ClueKind string `json:"clue_kind,omitempty"`
	// Facts are the proof and what preceded it, ordered by time.
	Facts []Fact `json:"facts"`
	// Calm is set if no fault was active from a second before From until At, and no earlier one can have had a
	// lasting effect.
	Calm bool `json:"calm,omitempty"`
	// Anomaly is the name of the finding's anomaly. It is more specific than Class.
	Anomaly string `json:"anomaly,omitempty"`
	// From and At bound the period in which the violation happened. If a protocol error preceded the violation, the
	// period ends with that error.
	From time.Duration `json:"from_ns,omitempty"`
	At   time.Duration `json:"at_ns,omitempty"`
}

// Lines returns the facts as indented lines, to follow the headline. It returns "" for a nil story.
func (s *Story) Lines() string {
	if s == nil {
		return ""
	}
	var b strings.Builder
	for _, f := range s.Facts {
		b.WriteString("\n    " + f.Text)
	}
	if s.Calm {
		b.WriteString("\n    No fault was active then, or in the second before.")
	}
	return b.String()
}

// Chain returns all facts on one line.
func (s *Story) Chain() string {
	if s == nil {
		return ""
	}
	var words []string
	for _, f := range s.Facts {
		words = append(words, f.Text)
	}
	return strings.Join(words, " ")
}

// Explains reports whether the story blames the same call of h as a timeline. A nil story explains none.
func (s *Story) Explains(h *history.History, t checking.Timeline) bool {
	return s != nil && slices.ContainsFunc(s.Facts, func(f Fact) bool {
		return f.Culprit && f.Index < h.Len() && h.Event(f.Index).Process >= 0 &&
			slices.ContainsFunc(t.Ops, func(o checking.TimelineOp) bool {
				return o.Culprit && o.Index == h.Invocation(f.Index)
			})
	})
}

// Source returns the index of the result whose finding the story explains, and the index of that finding in it. Both
// are -1 if there is none, as for a nil story.
func (s *Story) Source(results []checking.Result) (result, finding int) {
	result, finding = -1, -1
	var best checking.Finding
	// A story explains the earliest finding of its anomaly. Its checker has one result for each workload.
	for i, r := range results {
		for j, f := range r.Findings {
			sameKind := s != nil && r.Checker == s.Checker && f.Anomaly.Name == s.Anomaly
			if sameKind && (result < 0 || cmp.Or(knownLast(f, best), cmp.Compare(f.At, best.At)) < 0) {
				result, finding, best = i, j, f
			}
		}
	}
	return result, finding
}

// knownLast orders findings so that a tolerated one never takes the story from one that fails a job.
func knownLast(a, b checking.Finding) int {
	switch {
	case a.Tolerated == b.Tolerated:
		return 0
	case a.Tolerated:
		return 1
	}
	return -1
}

// Fact is an observation from the history.
type Fact struct {
	At    time.Duration `json:"at_ns"` // when it happened
	Text  string        `json:"text"`  // a sentence, with its time
	Index int           `json:"index"` // the index of its event in the history
	// Label is a few words for a picture; empty for a fault.
	Label string `json:"label,omitempty"`
	// Culprit marks the fact that the proof blames.
	Culprit bool `json:"culprit,omitempty"`
}

// Of returns the story of the worst finding, or of the earliest among equals. It returns nil if there is no violation.
func Of(h *history.History, results []checking.Result) *Story {
	var all []violation
	for _, r := range results {
		for _, f := range r.Violations(h) {
			all = append(all, violation{f, r.Checker})
		}
	}
	if len(all) == 0 {
		return nil
	}
	worst := slices.MinFunc(all, func(a, b violation) int {
		return cmp.Or(knownLast(a.Finding, b.Finding), cmp.Compare(rank(a.Anomaly), rank(b.Anomaly)), cmp.Compare(a.At, b.At))
	})
	k := kindOf(worst.Anomaly)
	s := &Story{
		Class: k.class, Checker: worst.checker, Anomaly: worst.Anomaly.Name,
		Headline: k.title + ": " + strings.TrimSuffix(worst.Anomaly.Why, ".") + ".", Facts: proofOf(h, worst.Finding),
	}
	notes := h.Notes()
	if k.class == Panic {
		s.quoteAlarm(notes)
	}
	p := periodOf(worst, all)
	s.From, s.At = p.from, p.to
	s.addRestarts(notes, worst.Finding, p)
	if c, ok := clueTo(notes, worst.Finding, p); ok {
		s.Headline += " " + c.lead + c.sentence
		s.Clue = c.context + c.sentence
		s.ClueKind = c.kind
		s.require(c.facts...)
		s.From, s.At, p = min(s.From, c.from), c.to, c.period
	} else {
		p = s.addOrigin(h, worst.Finding, p)
	}
	s.addLostNames(notes, p)
	s.addContext(notes, p)
	if k.class == StaleRead || k.class == LostWrite {
		s.addSnapshot(notes, p)
	}
	s.addLasting(notes, p.nodes)
	s.addHazards(notes)
	if worst.Anomaly.Name == checking.NoRecovery {
		s.addHang(notes, worst.Nodes)
	}
	slices.SortStableFunc(s.Facts, func(a, b Fact) int { return cmp.Compare(a.At, b.At) })
	return s
}

// violation is a finding and the checker that made it.
type violation struct {
	checking.Finding
	checker string
}

// Limits on the facts of a story, and on the proof events among them. The report's evidence has the whole proof.
const (
	most      = 10
	mostProof = 6
)

// proofOf returns the facts of a finding's proof: the culprit, and the last of the other events.
func proofOf(h *history.History, f checking.Finding) (facts []Fact) {
	if len(f.Proof) == 0 {
		return []Fact{{
			At: f.At, Index: max(0, h.Len()-1), Culprit: true,
			Text: fmt.Sprintf("The violation was seen at %s.", prose.Seconds(f.At)),
		}}
	}
	for i, e := range f.Proof {
		if !e.Culprit && i < len(f.Proof)-mostProof {
			continue
		}
		fact := Fact{At: e.At, Text: e.Text, Index: e.Index, Label: e.Label, Culprit: e.Culprit}
		if h.Event(e.Index).Kind == history.Invoke && h.Event(e.Index).Process >= 0 {
			if answer := h.Op(e.Index).Return; answer.At == e.At {
				fact.Index = answer.Index
			}
		}
		facts = append(facts, fact)
	}
	return facts
}

// quoteAlarm puts the blamed log line into the headline.
func (s *Story) quoteAlarm(notes *history.Notes) {
	const mostOfALine = 160
	for _, a := range notes.Alarms {
		i := slices.IndexFunc(s.Facts, func(f Fact) bool { return f.Culprit && f.Index == a.Index })
		if i < 0 {
			continue
		}
		line := strings.TrimRight(foreign.Printable(foreign.LogMessage(a.What.Line), mostOfALine), ".…")
		s.Facts[i].Text = fmt.Sprintf("%s logged at %s: %s.", quoted(a.Node), prose.Seconds(a.At), line)
		s.Facts[i].Label = quoted(a.What.What)
		s.Headline = fmt.Sprintf("%s: at %s, %s logged \"%s\".", prose.Capital(quoted(a.What.What)), prose.Seconds(a.At),
			quoted(a.Node), strings.TrimPrefix(line, a.What.What+": "))
	}
}
