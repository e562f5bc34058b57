package story

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
)

// clue is an error in the consensus protocol that the history shows before a violation.
type clue struct {
	// period is when the error happened. It replaces the period of the violation as the context of the story.
	period
	kind string
	// sentence follows lead in the headline, and context where it stands by itself.
	lead, context, sentence string
	facts                   []Fact
}

// clueTo returns the most specific protocol error that can have led to a finding within its period.
func clueTo(notes *history.Notes, f checking.Finding, p period) (clue, bool) {
	switch f.Anomaly.Name {
	case checking.ForgottenTerm, checking.UnsavedVote, checking.NoRecovery: // these have their own origin
		return clue{}, false
	}
	fall, fell := fallenTerm(notes, p)
	c, ok := winnerBehind(notes, p)
	if f.Anomaly.Name == checking.DoubleLeader {
		c, ok = doubleVote(notes, f, p)
	}
	if !ok {
		return fall, fell
	}
	if fell && fall.to <= c.to {
		c.sentence += fmt.Sprintf(" %s had forgotten a term.", quoted(fall.nodes[0]))
		c.facts = append(c.facts, fall.facts...)
	}
	return c, true
}

// votesIn returns the votes of a term in the tapped messages or, if there are none, in the logs: a node may crash
// between logging a vote and sending it. Each has its candidate, if that is known. A candidate votes for itself.
func votesIn(notes *history.Notes, term uint64) (votes []history.Observed[string]) {
	for _, m := range notes.Messages {
		candidate := m.What.To
		if m.What.Type == history.MessageRequestVote {
			candidate = m.Node
		}
		if m.What.Term == term && (m.What.Type == history.MessageVote || m.What.Type == history.MessageRequestVote) {
			votes = append(votes, history.Observed[string]{Index: m.Index, At: m.What.Sent, Node: m.Node, What: candidate})
		}
	}
	if votes != nil {
		return votes
	}

	byID := make(map[string]string) // a candidacy may be read from its log after a vote for it
	for _, t := range notes.LoggedSteps {
		if t.What.What == history.StepCandidate && t.What.Term == term && t.What.CandidateID != "" {
			byID[t.What.CandidateID] = t.Node
		}
	}
	for _, t := range notes.LoggedSteps {
		candidate := cmp.Or(t.What.For, byID[t.What.CandidateID])
		if t.What.What == history.StepCandidate {
			candidate = t.Node
		}
		if t.What.Term == term && candidate != "" {
			votes = append(votes, history.Observed[string]{Index: t.Index, At: t.At, Node: t.Node, What: candidate})
		}
	}
	return votes
}

// doubleVote finds a node that voted for both winners of a term, and its restarts between the votes.
func doubleVote(notes *history.Notes, f checking.Finding, p period) (clue, bool) {
	type vote struct {
		candidate string
		Fact
	}
	votes := make(map[string]vote) // the first of each node
	for _, v := range votesIn(notes, f.Term) {
		if !slices.Contains(f.Nodes, v.What) {
			continue
		}
		// A vote may be read from its log a moment after the claim that it led to.
		fact := noted(v.Index, v.Node, v.At, fmt.Sprintf("voted for %s in term %d", quoted(v.What), f.Term))
		first, voted := votes[v.Node]
		if !voted {
			votes[v.Node] = vote{v.What, fact}
		} else if first.candidate != v.What {
			restarts := restartsOf(notes, v.Node, first.At, v.At)
			c := clue{
				from: min(first.At, p.from), to: min(v.At, p.to), nodes: append([]string{v.Node}, p.nodes...),
				kind: "double-vote", facts: append(restarts, first.Fact, fact),
				context:  fmt.Sprintf("term %d had two leaders, and ", f.Term),
				sentence: fmt.Sprintf("%s voted for both.", quoted(v.Node)),
			}
			if restarts != nil {
				c.sentence += " It restarted between the votes."
				c.explained = true
			}
			return c, true
		}
	}
	return clue{}, false
}

// fallenTerm finds the first node whose term fell in a period.
func fallenTerm(notes *history.Notes, p period) (clue, bool) {
	last := make(map[string]history.Observed[history.Status])
	for _, s := range notes.Statuses {
		if s.At > p.to {
			break
		}
		if s.What.Vague {
			continue
		}
		previous := last[s.Node]
		last[s.Node] = s
		if s.At < p.from || s.What.Term >= previous.What.Term || erased(notes, previous, s) {
			continue
		}
		fell := fmt.Sprintf("fell from term %d to term %d", previous.What.Term, s.What.Term)
		return clue{
			from: previous.At, to: s.At, nodes: append([]string{s.Node}, p.nodes...),
			kind: "fallen-term", lead: "Before that, ", sentence: fmt.Sprintf("%s %s.", quoted(s.Node), fell),
			facts: []Fact{noted(s.Index, s.Node, s.At, fell)},
		}, true
	}
	return clue{}, false
}

// erased reports whether a fault erased the data of a node between two of its answers, so that its term may fall.
func erased(notes *history.Notes, from, to history.Observed[history.Status]) bool {
	return slices.ContainsFunc(notes.Faults, func(f history.Fault) bool {
		return slices.Contains(f.Impact.Erased, to.Node) && f.Began <= to.At && f.Healed >= from.At
	})
}

// winnerBehind finds the first election in a period that was won with an outdated log: one that was behind a voter's
// log, or that lacked committed entries (Raft, section 5.4.1).
func winnerBehind(notes *history.Notes, p period) (clue, bool) {
	for _, c := range elections(notes) {
		if c.At < p.from-before || c.At > p.to {
			continue
		}
		log, ok := candidacy(notes, c)
		if !ok {
			continue
		}
		ahead, what, ok := voterAhead(notes, c, log)
		if !ok {
			ahead, what, ok = commitAhead(notes, c, log)
		}
		if !ok {
			continue
		}
		election := won(c)
		election.Label += " with " + logEnd(log)
		election.Text = fmt.Sprintf("%s won term %d at %s with %s.",
			quoted(c.Node), c.What.Term, prose.Seconds(c.At), logEnd(log))
		return clue{
			from: min(ahead.At, c.At), to: c.At, nodes: []string{c.Node},
			kind: "outdated-winner", lead: "Before that, ",
			sentence: fmt.Sprintf("%s won term %d with a log that %s.", quoted(c.Node), c.What.Term, what),
			facts:    []Fact{ahead, election},
		}, true
	}
	return clue{}, false
}

// candidacy returns the end of the log that an election's winner had as a candidate, if the history has it.
func candidacy(notes *history.Notes, c history.Observed[history.Claim]) (log history.Step, ok bool) {
	recorded := false // an empty log looks like one that is not recorded
	for _, t := range notes.LoggedSteps {
		recorded = recorded || t.What.LastIndex > 0
		if t.Node == c.Node && t.What.What == history.StepCandidate && t.What.Term == c.What.Term &&
			(!ok || compareLogs(t.What, log) > 0) {
			log, ok = t.What, true
		}
	}
	return log, ok && recorded
}

// compareLogs orders logs by how up to date they are (Raft §5.4.1).
func compareLogs(a, b history.Step) int {
	return cmp.Or(cmp.Compare(a.LastTerm, b.LastTerm), cmp.Compare(a.LastIndex, b.LastIndex))
}

func logEnd(log history.Step) string {
	return fmt.Sprintf("a log up to index %d of term %d", log.LastIndex, log.LastTerm)
}

// voterAhead finds a vote for the winner by a node whose log was more up to date.
func voterAhead(notes *history.Notes, c history.Observed[history.Claim], log history.Step) (Fact, string, bool) {
	for _, t := range notes.LoggedSteps {
		if v := t.What; v.What == history.StepVote && v.Term == c.What.Term && v.For == c.Node && v.LastTerm < v.Term &&
			compareLogs(v, log) > 0 {
			fact := noted(t.Index, t.Node, t.At, fmt.Sprintf("voted for %s, having %s,", quoted(c.Node), logEnd(v)))
			fact.Label = fmt.Sprintf("voted for %s, having %s", quoted(c.Node), logEnd(v))
			return fact, "was behind that of its voter " + quoted(t.Node), true
		}
	}
	return Fact{}, "", false
}

// commitAhead finds the first report, from an earlier term, of a commit index beyond the winner's log.
func commitAhead(notes *history.Notes, c history.Observed[history.Claim], log history.Step) (Fact, string, bool) {
	for _, s := range notes.Statuses {
		if s.At <= c.At && !s.What.Vague && s.What.Term < c.What.Term && s.What.Commit > log.LastIndex {
			who := quoted(s.Node)
			if s.Node == c.Node {
				who += " itself"
			}
			return noted(s.Index, s.Node, s.At, fmt.Sprintf("had committed index %d", s.What.Commit)),
				fmt.Sprintf("lacked entries which %s had committed", who), true
		}
	}
	return Fact{}, "", false
}
