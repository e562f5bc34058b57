package excuse

import (
	"slices"

	"github.com/sunder-dev/sunder/harness/history"
)

// VoteSuperseded decides [SupersededVote] for a node whose disk has the term stored, and no vote in the claimed term.
// A vote that was superseded is sent only after the node has left the term, so the node never follows its winner.
func (l *Ledger) VoteSuperseded(node string, stored uint64, claim history.Observed[history.Claim]) bool {
	term := claim.What.Term
	follows := func(s history.Observed[history.Status]) bool {
		return s.Node == node && !s.What.Vague && s.What.Term == term && s.What.Leader == claim.Node
	}
	acknowledges := func(m history.Observed[history.Message]) bool { // without an index, it may answer a deposed leader
		return m.Node == node && m.What.Type == history.MessageAck && m.What.Term == term && m.What.Index > 0
	}
	votes := func(m history.Observed[history.Message]) bool {
		return m.Node == node && m.What.Type == history.MessageVote && m.What.Term == term && m.What.To == claim.Node
	}
	if l.tapSawElection(claim) && !slices.ContainsFunc(l.notes.Messages, votes) {
		return false
	}
	return stored > term && node != claim.Node &&
		!slices.ContainsFunc(l.notes.Statuses, follows) && !slices.ContainsFunc(l.notes.Messages, acknowledges)
}

// tapSawElection reports whether the tap has recorded all votes that won a term. They were sent before the winner's
// first message as leader, and before its claim.
func (l *Ledger) tapSawElection(claim history.Observed[history.Claim]) bool {
	term := claim.What.Term
	for _, m := range l.notes.Messages {
		if m.Node == claim.Node && m.What.Term == term && m.What.Type.FromLeader() {
			return !l.tapMissed(m.Index, term)
		}
	}
	if len(l.notes.Taps) == 0 {
		return false
	}
	last := l.notes.Taps[len(l.notes.Taps)-1]
	ended := last.What.Messages > 0 // only the last note has the counters
	return ended && last.Index > claim.Index && !l.tapMissed(last.Index+1, term)
}
