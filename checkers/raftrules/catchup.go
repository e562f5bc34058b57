package raftrules

import (
	"fmt"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// probingProtocol is the protocol whose leader sends an append whenever a lagging follower answers a heartbeat.
// hashicorp/raft instead retries on a timer that backs off to ten seconds, whatever the heartbeats show.
const probingProtocol = "etcd/rafthttp"

// checkCatchUp checks that a leader resends until a follower has caught up (Raft, section 5.5).
//
// The wait is counted in heartbeats, so a slow machine lengthens it. It proves nothing soon after a fault: answers may
// not arrive, and the connection for appends may stay silent while that for heartbeats works.
func (r *raftRules) checkCatchUp(wait wireNote) {
	w := wait.What
	leaders := r.leaderOf[w.Term]
	if r.tap.Protocol != probingProtocol || len(leaders) != 1 || leaders[0].Node != w.To || w.Term < r.highest ||
		!r.tapComplete(wait) || r.excuses.Excuses(wait.Index, wait.Node, w.Asked, wait.At, excuse.RecentFault) {
		return
	}
	r.report(checking.NeglectedFollower, "", fmt.Sprintf(
		"%s lacked committed entries up to %d and answered %d or more heartbeats in a row from %s to %s, but %s, the "+
			"leader of term %d, sent it neither entries nor a snapshot", prose.Quote(wait.Node), w.Commit,
		history.WaitAnswers, prose.Seconds(w.Asked), prose.Seconds(w.Sent), prose.Quote(w.To), w.Term), wait, leaders[0])
}
