package excuse

import (
	"testing"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

func quorumBoundaries(t *testing.T) map[*Rule][]boundary {
	claim := history.Observed[history.Claim]{Node: "n1", What: history.Claim{Term: 2}}
	lost, whole := tap(history.Tap{Lost: "gap"}), tap(history.Tap{Lost: "gap", WholeFrom: 5})
	leads := func(l *Ledger) { // before the loss
		observed(&l.notes.Messages, "n1", 0, history.Message{Type: history.MessageHeartbeat, Term: 2})
	}
	sends := func(node string, at time.Duration) func(*Ledger) {
		return func(l *Ledger) { observed(&l.notes.Messages, node, at, history.Message{}) }
	}
	joins := trait(history.JoinsAtLaunch)
	changes := trait(history.ChangesVoters)
	finished := func(l *Ledger) { l.notes.Phases = append(l.notes.Phases, history.Span{Phase: history.PhaseEnd}) }
	return map[*Rule][]boundary{
		SupersededVote: {
			decides(run().VoteSuperseded("n2", 3, claim), run().VoteSuperseded("n2", 2, claim)),
			decides(run().VoteSuperseded("n2", 3, claim), run().VoteSuperseded("n1", 3, claim)),
			decides(run(lost).VoteSuperseded("n2", 3, claim), run(leads, lost).VoteSuperseded("n2", 3, claim)),
		},
		UnknownVoters: {
			needs(tap(history.Tap{}), tap(history.Tap{AllVote: true})),
			needs(trait(history.ChangesVoters), nothing, tap(history.Tap{Off: "no tap"})),
			ends(5*s, changes, voters(s, "n1"), voters(5*s, "n1", "n2"), finished),
			needs(nothing, finished, changes, voters(s, "n1", "n2")),
			needs(voters(20*s, "n1"), nothing, changes, voters(s, "n1", "n2"), finished),
		},
		JoiningVoters: {
			needs(joins, nothing),
			ends(5*s+joinTime, joins, sends("n1", s), sends("n1", 2*s), sends("n2", 5*s), sends("n2", 9*s)),
		},
		MissingVoter: {
			begins(10*s, fault(history.Impact{Erased: n1})),
			needs(fault(history.Impact{Stopped: n1}), fault(history.Impact{Killed: n1})),
			needs(voters(20*s, "n1", "n2"), nothing),
		},
		uncertainQuorum: {
			decides(uncertain(21*s, onlyN2Votes(10*s), allVote(11*s)), uncertain(21*s, onlyN2Votes(10*s), allVote(11*s), succeeded(t, "write"))),
			decides(uncertain(21*s, onlyN2Votes(10*s), allVote(19*s+1), succeeded(t, "write")), uncertain(21*s, onlyN2Votes(10*s), allVote(19*s), succeeded(t, "write"))),
			decides(uncertain(21*s, onlyN2Votes(22*s)), uncertain(21*s, onlyN2Votes(22*s+1))),
			decides(uncertain(s, changes, onlyN2Votes(0)), uncertain(s, changes, allVote(0))),
		},
		UnreportedVoters: {needs(changes, nothing), ends(5*s, changes, allVote(5*s), onlyN2Votes(9*s))},
		TapLoss: {
			decides(run(lost).TapMissed(1, 9), run(lost).TapMissed(0, 9)),
			decides(run(lost, whole).TapMissed(1, 4), run(lost, whole).TapMissed(1, 5)),
			decides(run(lost, whole, lost).TapMissed(1, 5), run(lost, whole, lost, whole).TapMissed(1, 5)),
		},
	}
}
