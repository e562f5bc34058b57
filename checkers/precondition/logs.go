package precondition

import (
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/harness/history"
)

// FailedBarrier requires that the leader has logged a failed barrier during a transfer, and has not retried it yet.
var FailedBarrier = excuse.DeclarePrecondition(failedBarriers, excuse.Rule{
	Name:     "failed-barrier",
	Checkers: []string{"recovery"},
	Event:    "a leader logs that its barrier has failed while it is asked to hand over, and goes on leading",
	Anomaly:  "members do not answer",
	Node:     "any",
	Period:   "until it steps down, and at most 60 s on its clock",
	Why:      "Consul serves no consistent read before its first barrier, and tries that again only after a minute.",
})

func failedBarriers(l *excuse.Ledger) (all []excuse.Window) {
	for _, t := range l.Notes().LoggedSteps {
		transfers := func(f history.Fault) bool {
			return f.Impact.Transfer && f.Began <= t.At && t.At <= excuse.ReadBy(min(f.InForce, f.Healed))
		}
		if t.What.What == history.StepBarrierFailed && slices.ContainsFunc(l.Notes().Faults, transfers) {
			retried := t.At + l.Notes().Test.Real(time.Minute)
			all = append(all, excuse.Window{From: t.At, To: min(retried, followsAgain(l, t.Node, t.At))})
		}
	}
	return all
}

// StaleCandidate requires that a candidate keeps refusing pre-votes because it has a leader. A follower does that in
// every healthy cluster, so the line alone proves nothing.
var StaleCandidate = excuse.DeclarePrecondition(staleCandidates, excuse.Rule{
	Name:     "stale-candidate",
	Checkers: []string{"recovery"},
	Event:    "a node that reports to be a candidate logs three times that it refuses a pre-vote, since it has a leader",
	Anomaly:  "a majority elects no leader",
	Node:     "any",
	Period:   "until that node follows again",
	Why:      "In hashicorp/raft, a late heartbeat can give a candidate a leader, which only a change of state clears.",
})

func staleCandidates(l *excuse.Ledger) (all []excuse.Window) {
	const often = 3
	steps := l.Notes().LoggedSteps
	roles := map[string]string{}
	for _, s := range l.Notes().Statuses {
		isNew := s.What.Role == "candidate" && roles[s.Node] != s.What.Role
		roles[s.Node] = s.What.Role
		if !isNew {
			continue
		}

		until, refusals := followsAgain(l, s.Node, s.At), 0
		for _, t := range steps {
			if t.Node != s.Node || t.At <= s.At || t.At >= until {
				continue
			}
			if t.What.What == history.StepCandidate { // it has won a pre-vote, and may lead
				break
			}
			if t.What.What == history.StepRefusedPreVote {
				refusals++
			}
			if refusals == often {
				all = append(all, excuse.Window{From: t.At, To: until})
				break
			}
		}
	}
	return all
}

// followsAgain returns when a node next logged that it is a follower, or else the end of its process.
func followsAgain(l *excuse.Ledger, node string, after time.Duration) time.Duration {
	ended := l.Ended(node, after)
	for _, t := range l.Notes().LoggedSteps {
		if t.Node == node && t.At > after && t.What.What == history.StepFollower {
			return min(t.At, ended)
		}
	}
	return ended
}
