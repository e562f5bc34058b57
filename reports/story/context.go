package story

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports/internal/impact"
	"github.com/sunder-dev/sunder/reports/internal/leadership"
)

// period is the part of a run in which something went wrong, and the nodes that were involved, the blamed one first.
// Nothing that began after its end can be a cause.
type period struct {
	from, to time.Duration
	nodes    []string
	// seenLate says that the violation may have happened long before it was seen, as when a final read shows a loss.
	seenLate bool
	// explained says that the story already has the fault that matters.
	explained bool
}

// before is the time ahead of a period within which a fault or an election still counts as context.
const before = time.Second

// periodOf returns the period of a violation. Divergence is often detected long after it happened, so its period ends
// with the first violation of any kind since the states last agreed, unless a known bug explains that one.
func periodOf(v violation, all []violation) period {
	p := period{from: v.From, to: v.At, nodes: v.Nodes}
	p.seenLate = kindOf(v.Anomaly).class == LostWrite
	if v.Anomaly.Name != checking.DivergedState {
		return p
	}
	for _, other := range all {
		unrelated := other.Known != nil && other.Known.Narrow
		if other.At >= v.From && other.At < p.to && !unrelated {
			p.to = other.At
		}
	}
	return p
}

// Limits on the context of a story. The blamed node's own election does not count.
const (
	mostFaults       = 2
	mostElections    = 2
	mostReplacements = 3
)

// addContext adds the faults and elections of a period, as far as the story has room for them.
func (s *Story) addContext(notes *history.Notes, p period) {
	elections := electionsIn(notes, p)
	var leaders []string
	for _, c := range elections {
		leaders = append(leaders, c.Node)
	}
	if !p.explained {
		for _, f := range faultsIn(notes, p, leaders) {
			s.add(faultFact(f))
		}
	}
	for _, c := range slices.Backward(elections) {
		s.add(won(c))
	}
}

// addSnapshot adds the last snapshot that the blamed node installed in a period, because its answer came from that.
func (s *Story) addSnapshot(notes *history.Notes, p period) {
	for _, t := range slices.Backward(notes.LoggedSteps) {
		blamed := len(p.nodes) > 0 && t.Node == p.nodes[0]
		if blamed && t.What.What == history.StepInstalledSnapshot && p.from <= t.At && t.At <= p.to {
			s.add(noted(t.Index, t.Node, t.At, "installed a snapshot"))
			return
		}
	}
}

// addRestarts adds the last restart of the blamed node, however long ago it was, because its state came from that. For
// an outage, it also adds the last replacements, because each of them changes who must answer.
func (s *Story) addRestarts(notes *history.Notes, f checking.Finding, p period) {
	if len(p.nodes) > 0 && s.Class != DoubleLeader { // there, the voter's restart matters
		all := restartsOf(notes, p.nodes[0], 0, p.to)
		s.require(all[max(0, len(all)-1):]...)
	}
	for _, e := range f.Proof { // an outage lasts until its last unanswered call
		p.to = max(p.to, e.At)
	}
	replacements := slices.DeleteFunc(slices.Clone(notes.Faults), func(f history.Fault) bool {
		return s.Class != NoRecovery || !replaces(f) || f.Since() > p.to
	})
	for _, f := range replacements[max(0, len(replacements)-mostReplacements):] {
		s.require(faultFact(f))
	}
}

// restartsOf returns the confirmed faults that ended a node's process by one time, and were healed after another.
func restartsOf(notes *history.Notes, node string, from, to time.Duration) (facts []Fact) {
	for _, f := range notes.Faults {
		if f.Confirmed && slices.Contains(f.Impact.Killed, node) && f.Healing >= from && f.Since() <= to {
			facts = append(facts, faultFact(f))
		}
	}
	return facts
}

// add adds a fact, unless the story is full. The most important facts are therefore added first.
func (s *Story) add(f Fact) {
	if len(s.Facts) < most {
		s.require(f)
	}
}

// require adds the facts that the story lacks, even if it is full.
func (s *Story) require(facts ...Fact) {
	for _, f := range facts {
		if !slices.ContainsFunc(s.Facts, func(explained Fact) bool { return explained.Index == f.Index }) {
			s.Facts = append(s.Facts, f)
		}
	}
}

func faultFact(f history.Fault) Fact {
	return Fact{At: f.Since(), Index: f.Index, Text: FaultSentence(f) + missingSyncs(f)}
}

// won returns the fact that a node won an election.
func won(c history.Observed[history.Claim]) Fact {
	return noted(c.Index, c.Node, c.At, fmt.Sprintf("won term %d", c.What.Term))
}

// noted returns a fact of the form "n1 <did> at 1.000 s."
func noted(index int, node string, at time.Duration, did string) Fact {
	return Fact{At: at, Index: index, Label: did, Text: fmt.Sprintf("%s %s at %s.", quoted(node), did, prose.Seconds(at))}
}

// elections returns the first claim of each node to each term. A status may repeat what the log said.
func elections(notes *history.Notes) (all []history.Observed[history.Claim]) {
	type reign struct {
		node string
		term uint64
	}
	seen := make(map[reign]bool)
	for _, c := range notes.Claims {
		if r := (reign{c.Node, c.What.Term}); !seen[r] {
			seen[r], all = true, append(all, c)
		}
	}
	return all
}

// electionsIn returns the last elections up to the end of a period: those in it, and the one before them if there is
// room. If the blamed node won an earlier election and still believed that it led, that one is included too. For a
// violation that was seen late, it returns the first elections of the period.
func electionsIn(notes *history.Notes, p period) []history.Observed[history.Claim] {
	all := slices.DeleteFunc(elections(notes), func(c history.Observed[history.Claim]) bool { return c.At > p.to })
	for p.seenLate && len(all) > mostElections && all[len(all)-1-mostElections].At > p.from {
		all = all[:len(all)-1]
	}
	first := max(0, len(all)-1)
	for first > 0 && len(all)-first < mostElections && all[first].At > p.from-before {
		first--
	}
	for i, c := range slices.Backward(all) {
		if len(p.nodes) == 0 || c.Node != p.nodes[0] {
			continue
		}
		if i < first && slices.ContainsFunc(leadership.Reigns(notes), func(r leadership.Reign) bool {
			return r.Covers(c.Node, p.from)
		}) {
			return append([]history.Observed[history.Claim]{c}, all[first:]...)
		}
		break
	}
	return all[first:]
}

// faultsIn returns the most relevant faults of a period: those that hit the involved nodes or the leaders hardest.
// Later faults win ties, unless the violation was seen late. If no fault hit these nodes, it returns only one.
func faultsIn(notes *history.Notes, p period, leaders []string) []history.Fault {
	type scored struct {
		history.Fault
		score int
	}
	var all []scored
	for _, f := range notes.Faults {
		if f.Since() > p.to || f.Healed < p.from-before {
			continue
		}
		score := 2 * max(severity(f.Impact, p.nodes), severity(f.Impact, leaders))
		if len(p.nodes) > 0 && severity(f.Impact, p.nodes[:1]) == stopped {
			score++
		}
		if score > 0 && f.Healed >= p.from {
			score += 2
		}
		all = append(all, scored{f, score})
	}
	if !p.seenLate {
		slices.Reverse(all)
	}
	slices.SortStableFunc(all, func(a, b scored) int { return cmp.Compare(b.score, a.score) })
	var faults []history.Fault
	for i, f := range all[:min(len(all), mostFaults)] {
		if i == 0 || f.score > 0 {
			faults = append(faults, f.Fault)
		}
	}
	return faults
}

// How severely a fault affects a node.
const (
	unaffected = 0
	impaired   = 1 // its links, disk or clock work badly, or it is on the larger side of a partition
	stopped    = 3 // it is down, or on the smaller side of a partition
)

// severity returns the worst effect of a fault on any of the nodes.
func severity(declared history.Impact, nodes []string) int {
	has := func(n string) bool { return slices.Contains(nodes, n) }
	switch {
	case slices.ContainsFunc(slices.Concat(declared.Down, impact.Isolated(declared.Cut)), has):
		return stopped
	case slices.ContainsFunc(impact.Nodes(declared), has):
		return impaired
	}
	return unaffected
}
