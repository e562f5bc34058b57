package liveness

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// stillAdvancing says why a member that is behind at the end of a wait is no violation.
const stillAdvancing = "it was still applying entries, so it may only be slow: raise --recover-timeout"

// unfinishedWork returns a stall for each probe whose members answered, but whose leader left some work undone.
func (j *stallJudge) unfinishedWork(periods []healthyPeriod) (stalls []stall) {
	for _, p := range j.notes.Probes {
		u := p.What.Unfinished
		if u == nil {
			continue
		}
		during := interval{p.At - u.For, p.At}
		s := stall{interval: during, variant: u.Work, nodes: slices.Compact([]string{cmp.Or(u.Node, u.Leader), u.Leader})}
		s.proof = []checking.Evidence{checkutil.Observation(p.Index, u.Leader, p.At, "failed a probe").AsCulprit()}
		failure, known := describeWork(*u)
		limit := j.serveWithin() + u.Delay
		s.why = fmt.Sprintf("%s for %s from %s on, although %s led a healthy majority throughout: %s (the limit is %s)",
			failure, prose.Seconds(u.For), prose.Seconds(during.from), prose.Quote(u.Leader), prose.Printable(u.Why),
			limit)

		// The harness has seen the same. The verdict rests only on the history.
		healthy := slices.ContainsFunc(periods, func(h healthyPeriod) bool { return h.covers(during, p.What.Members) })
		elected := slices.ContainsFunc(j.notes.Claims, func(c history.Observed[history.Claim]) bool {
			return c.At > during.from && c.At <= during.to
		})
		switch {
		case !known:
			s.doubt = "this release does not know that kind of work"
		case u.For < limit:
			s.doubt = "it was not awaited for all of that time"
		case !healthy:
			s.doubt = "the history does not show that these members were free of faults"
		case elected:
			s.doubt = "there was an election meanwhile"
		case u.Advancing:
			s.doubt = stillAdvancing
			s.catchingUp = true
		default:
			// Each write passes through the leader, whichever member answers it. But a few writes take far less CPU time
			// than a snapshot. A follower that forwards calls or answers stale reads may lack the CPU time to catch up.
			leaderRan := j.keptAcknowledging(p.What.Members, during) && !j.mayAwaitSnapshot(*u, during)
			s.doubt = j.doubt(s.nodes, during, func(node string, _, _ time.Duration) bool {
				return node == u.Leader && leaderRan
			})
		}
		stalls = append(stalls, s)
	}
	return stalls
}

// mayAwaitSnapshot reports whether some work concerns a member for which a snapshot may have been in transit during an
// interval. A server that logs only the installation may be sending one at any time.
func (j *stallJudge) mayAwaitSnapshot(u history.Unfinished, during interval) bool {
	if u.Node == "" {
		return false
	}
	logs := func(step string) bool {
		isStep := func(t history.Observed[history.Step]) bool { return t.What.What == step }
		return j.notes.Test != nil && slices.Contains(j.notes.Test.StepKinds, step) ||
			slices.ContainsFunc(j.notes.LoggedSteps, isStep)
	}
	if logs(history.StepInstalledSnapshot) && !logs(history.StepSendsSnapshot) {
		return true
	}

	return slices.ContainsFunc(j.notes.LoggedSteps, func(sent history.Observed[history.Step]) bool {
		byLeader := sent.Node == u.Leader && sent.What.What == history.StepSendsSnapshot && sent.At <= during.to
		return byLeader && j.mayName(sent.What.For, u.Node) && !j.transferEnded(sent, u.Node, during.from)
	})
}

// mayName reports whether a name from a log may stand for a node, because it is not known to stand for another.
func (j *stallJudge) mayName(logged, node string) bool {
	for _, a := range j.notes.Aliases {
		if a.What.Alias == logged {
			return a.Node == node
		}
	}
	return logged == node || j.notes.Test == nil || !slices.Contains(j.notes.Test.Nodes, logged)
}

// transferEnded reports whether the transfer of a snapshot was over by some time: the receiver has installed a
// snapshot, its process has ended, or the sender has won another term. A sender that restarts needs such a term too.
func (j *stallJudge) transferEnded(sent history.Observed[history.Step], receiver string, by time.Duration) bool {
	since := func(index int, at time.Duration) bool { return index > sent.Index && at <= by }
	installed := slices.ContainsFunc(j.notes.LoggedSteps, func(s history.Observed[history.Step]) bool {
		return s.Node == receiver && s.What.What == history.StepInstalledSnapshot && since(s.Index, s.At)
	})
	killed := slices.ContainsFunc(j.notes.Faults, func(f history.Fault) bool {
		return f.Confirmed && slices.Contains(f.Impact.Killed, receiver) && since(f.Index, f.InForce)
	})
	// A poll may notice a term only after the first snapshot of that term.
	elected := slices.ContainsFunc(j.notes.Claims, func(c history.Observed[history.Claim]) bool {
		return c.Node == sent.Node && c.What.Source == "log" && since(c.Index, c.At)
	})
	return installed || killed || elected
}

// describeWork begins a sentence that says what did not happen.
func describeWork(u history.Unfinished) (failure string, known bool) {
	switch u.Work {
	case history.CatchUpWork:
		return prose.Quote(u.Node) + " did not catch up", true
	case history.ReplacementWork:
		return "the replacement of " + prose.Quote(u.Node) + " did not complete", true
	case history.ExpiryWork:
		return "a lease did not expire", true
	case history.LockWork:
		return "a free lock was not granted", true
	}
	return prose.Quote(u.Work) + " was left unfinished", false
}
