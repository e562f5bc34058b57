package liveness

import (
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// judgeLeaderships extends the valid result of a recovery: while each member in turn leads, the cluster must commit a
// write, and every member must apply it.
func judgeLeaderships(h *history.History, recovered checking.Result) checking.Result {
	notes := h.Notes()
	for _, turn := range notes.Leaderships {
		l, leader := turn.What, prose.Quote(turn.Node)
		var why, variant string
		switch {
		case !l.Led: // no protocol promises that a transfer succeeds
			return checking.Unknownf(
				"the healed cluster was not tested with %s as its leader, which it did not become in %s: %s; "+
					"look at the node logs", leader, prose.Seconds(l.Elapsed), prose.Quote(l.Why)).Because(checkutil.OutageReason(h))
		case !l.Wrote:
			variant, why = "leader-cannot-write", fmt.Sprintf("the healed cluster accepts no writes when %s leads", leader)
		case l.Unread:
			return checking.Unknownf("%s did not answer the final reads as leader in %s, so its state was not read: %s",
				leader, prose.Seconds(l.Elapsed), prose.Quote(l.Why)).Because(checkutil.OutageReason(h))
		case len(l.Behind) > 0:
			variant = history.CatchUpWork
			why = fmt.Sprintf("%s did not catch up with the leader %s", quotedList(l.Behind), leader)
		default:
			continue
		}
		why += fmt.Sprintf(": after %s with no partition and all members up, %s",
			prose.Seconds(l.Elapsed), prose.Quote(l.Why))
		if l.Advancing {
			return checking.Unknownf("%s, but %s", why, stillAdvancing).Because(checking.TestedTooLittle)
		}
		nodes := append(slices.Clone(l.Behind), turn.Node)
		if doubt := leadershipExcuse(h, turn, nodes); doubt != "" {
			return checking.Unknownf("%s, but %s", why, doubt).Because(checkutil.OutageReason(h))
		}
		return checking.Result{Verdict: checking.Invalid, Why: why, Ops: []int{turn.Index}, Findings: []checking.Finding{{
			Anomaly: checking.Anomaly{Name: checking.NoRecovery, Why: why}, Variant: variant, Nodes: nodes,
			From: turn.At - l.Elapsed, At: turn.At,
		}}}
	}
	if n := len(notes.Leaderships); n > 0 {
		recovered.Why += fmt.Sprintf("; %s led in turn, and all applied each leader's write", prose.Count(n, "member"))
	}
	return recovered
}

// leadershipExcuse says why a failed turn that involves the given nodes is no violation, or returns "".
func leadershipExcuse(h *history.History, turn history.Observed[history.Leadership], nodes []string) string {
	notes := h.Notes()
	if bound := excuse.RecoverWithin(notes); turn.What.Elapsed < bound {
		return fmt.Sprintf("that is less than --recover-timeout (%s)", bound)
	}
	for _, node := range nodes {
		if cause := excuse.For(h).Cause(node, excuse.OutsideFault, excuse.LostSyncedData); cause != "" {
			return prose.Printable(cause)
		}
	}
	if excuse.NodesRan(turn.What.CPUWait) { // the load, which may have starved it, is over
		return ""
	}
	return checkutil.NoCPU(h, lastHeal(notes))
}
