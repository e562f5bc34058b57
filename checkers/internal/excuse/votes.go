package excuse

import (
	"slices"

	"github.com/sunder-dev/sunder/harness/history"
)

// VoteSuperseded decides [SupersededVote] for a node whose disk has the term stored, and no vote in the claimed term.
// A vote that was superseded is sent only after the node has left the term, so the node never follows its winner.
func (l *Ledger) VoteSuperseded(node string, stored uint64, claim history.Said[history.Claim]) bool {
	term := claim.What.Term
	follows := func(s history.Said[history.Status]) bool {
		return s.Node == node && !s.What.Vague && s.What.Term == term && s.What.Leader == claim.Node
	}
	acknowledges := func(m history.Said[history.Message]) bool { // without an index, it may answer a deposed leader
		return m.Node == node && m.What.Type == history.MessageAck && m.What.Term == term && m.What.Index > 0
	}
	votes := func(m history.Said[history.Message]) bool {
		return m.Node == node && m.What.Type == history.MessageVote && m.What.Term == term && m.What.To == claim.Node
	}
	if taps := l.notes.Taps; len(taps) > 0 && taps[len(taps)-1].Index > claim.Index {
		last := taps[len(taps)-1].What // it counts the messages when the tap has ended
		if last.Messages > 0 && last.Lost == "" && !slices.ContainsFunc(l.notes.Messages, votes) {
			return false
		}
	}
	return stored > term && node != claim.Node &&
		!slices.ContainsFunc(l.notes.Statuses, follows) && !slices.ContainsFunc(l.notes.Messages, acknowledges)
}
