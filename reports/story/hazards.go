package story

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports/internal/impact"
)

// Suspects returns sentences about the dangerous settings that may explain an unknown verdict, and about the voters
// that the servers removed. It returns "" if there are none, or the verdict is another.
func Suspects(h *history.History, results []checking.Result) string {
	if checking.Worst(results) != checking.Unknown {
		return ""
	}
	sentences := hazardSentences(exposedHazards(h.Notes(), h.End(), true))
	for _, f := range removalFacts(h.Notes(), 0, h.End()) {
		sentences = append(sentences, f.Text)
	}
	return strings.Join(sentences, " ")
}

// addHazards begins the headline with the dangerous settings that can cause the violation, and adds the removals of
// voters.
func (s *Story) addHazards(notes *history.Notes) {
	from, outage := s.From, s.Class == NoRecovery
	if outage {
		from = 0
	}
	s.Settings = exposedHazards(notes, s.At, outage)
	s.Headline = strings.Join(append(hazardSentences(s.Settings), s.Headline), " ")
	s.Facts = append(s.Facts, removalFacts(notes, from, s.At)...)
}

func hazardSentences(hazards []history.Hazard) (sentences []string) {
	const mostOfAReason = 300
	for _, h := range hazards {
		sentences = append(sentences, "The servers ran with "+foreign.Printable(h.String(), mostOfAReason)+".")
	}
	return sentences
}

// exposedHazards returns the dangerous settings that had been exposed by some time.
func exposedHazards(notes *history.Notes, at time.Duration, outage bool) (hazards []history.Hazard) {
	if notes.Test == nil {
		return nil
	}
	lostPower := slices.ContainsFunc(notes.Faults, func(f history.Fault) bool {
		return f.Began <= at && len(f.Impact.Unsynced) > 0
	})
	removed := len(removalFacts(notes, 0, at)) > 0
	changed := changedMembers(notes, at)
	for _, h := range notes.Test.Hazards {
		exposed := (lostPower || !h.NeedsPowerLoss) && (removed || !h.NeedsRemoval) && (changed || !h.NeedsMemberChange)
		if exposed && (outage || !h.OnlyOutages) {
			hazards = append(hazards, h)
		}
	}
	return hazards
}

// changedMembers reports whether the run may have added or removed a member by some time. A replacement whose removal
// was never confirmed shows only as a fault that erases a node.
func changedMembers(notes *history.Notes, at time.Duration) bool {
	confirmed := len(notes.Memberships) > 0 && notes.Memberships[0].At <= at
	return confirmed || slices.ContainsFunc(notes.Faults, func(f history.Fault) bool {
		return f.Began <= at && len(f.Impact.Erased) > 0
	})
}

// removalFacts returns the last few removals of voters that overlap a period.
func removalFacts(notes *history.Notes, from, to time.Duration) (facts []Fact) {
	const mostRemovals, mostOfAName = 3, 40
	for _, r := range impact.Removals(notes) {
		if r.From > to || r.To < from {
			continue
		}
		node, end := foreign.Printable(r.Node, mostOfAName), "it did not get its vote back"
		if r.To != history.Never {
			end = "it got its vote back at " + prose.Seconds(r.To)
		}
		facts = append(facts, Fact{
			At: r.From, Index: r.Index, Label: "removed " + node,
			Text: fmt.Sprintf("The cluster removed %s from its voters at %s; %s.",
				node, prose.Seconds(r.From), end)})
	}
	return facts[max(0, len(facts)-mostRemovals):]
}
