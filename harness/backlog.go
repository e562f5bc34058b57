package harness

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/lists"
	"github.com/sunder-dev/sunder/harness/internal/observe"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
	"github.com/sunder-dev/sunder/harness/workload"
)

// backlogPoll is the interval at which a probe looks at unfinished work again.
const backlogPoll = 20 * time.Millisecond

// A backlog is the work that a leader owes a healthy cluster: members catch up, replacements complete, expired leases
// end, and free locks are granted. Its successor would begin all of that anew, so an election hides a leader that has
// forgotten some of it. A correct leader has usually nothing overdue, and the check then takes no time.
type backlog struct {
	*loadPhase
	members []string
	reign   observe.Reign
	// began is the start of the wait. Work that falls due later is left to the next probe.
	began    time.Time
	patience time.Duration
}

// awaitBacklog waits until the leader of some healthy members has no overdue work, and returns what it has not finished
// within patience. It returns nil without a verdict if the leader changes, or undisturbed turns false. If the leader is
// still in an earlier reign, the members need only apply what it had applied then.
func (p *loadPhase) awaitBacklog(
	ctx context.Context, members []string, earlier observe.Reign, patience time.Duration, undisturbed func() bool,
) *history.Unfinished {
	_, replicatesLog := p.test.Target.(target.LeaderMover)
	reign, led := p.faults.Observer.Reign(members)
	if !replicatesLog || !led {
		return nil
	}
	if earlier.Is(reign) {
		reign = earlier
	}
	if w, ok := findWorkload[workload.LeaseReporter](p.test); ok { // a heal may have delivered a renewal just now
		patience += history.LeaseOver(w.Lease())
	}

	b := backlog{loadPhase: p, members: members, reign: reign, began: time.Now(), patience: patience}
	lastBehind := b.began
	for {
		overdue, seen := b.oldest(ctx)
		if overdue == nil || ctx.Err() != nil || !b.sameLeader() || !undisturbed() {
			return nil
		}

		// Other work may have to wait for a member, so its time begins when that has caught up.
		since := lastBehind
		if overdue.Work == history.CatchUpWork || overdue.Advancing {
			since = b.began
			lastBehind = seen
		}
		limit := patience + overdue.Delay
		if seen.Sub(since) >= limit {
			overdue.Leader = reign.Leader
			overdue.For = seen.Sub(since)
			return overdue
		}
		if time.Since(since) > 2*limit { // the clients have stopped asking for it
			return nil
		}
		wait.Sleep(ctx, backlogPoll)
	}
}

func (b backlog) sameLeader() bool {
	now, led := b.faults.Observer.Reign(b.members)
	return led && now.Is(b.reign)
}

// oldest returns some overdue work, or nil, and the last time at which it was seen to be unfinished. Each kind may
// depend on the kinds before it.
func (b backlog) oldest(ctx context.Context) (overdue *history.Unfinished, seen time.Time) {
	if behind := b.memberBehind(); behind != nil {
		return behind, time.Now()
	}

	// A server may refuse a new member while others are away, and a client may be connected to one of those. A fault may
	// also keep away the new member itself.
	cluster := b.faults.Cluster
	away := lists.Without(cluster.Nodes(), slices.Concat(b.members, cluster.Replaced())...)
	if len(away) > 0 || len(b.faults.Ledger.Names()) > 0 {
		return nil, seen
	}
	if node, err := cluster.ResumeReplacement(ctx); err != nil {
		// A server gives no vote to a new member that is behind. One that keeps up with the load is not slow.
		return &history.Unfinished{
			Work: history.ReplacementWork, Node: node, Advancing: b.catchingUp(node), Why: err.Error(),
			Delay: target.PromotionDelay(b.test.Target),
		}, time.Now()
	}
	return b.clients.Overdue(b.reign.Since, b.began)
}

// memberBehind describes a member that lacks some of what the leader had applied, or returns nil. It prefers a stuck
// member to a slow one.
func (b backlog) memberBehind() (worst *history.Unfinished) {
	for _, node := range b.members {
		applied, behind := b.faults.Observer.Behind(node, b.reign.Applied)
		if behind && (worst == nil || worst.Advancing) {
			why := fmt.Sprintf("it has applied index %d of %d", applied, b.reign.Applied)
			worst = &history.Unfinished{Work: history.CatchUpWork, Node: node, Advancing: b.catchingUp(node), Why: why}
		}
	}
	return worst
}

func (b backlog) catchingUp(node string) bool {
	return b.faults.Observer.CatchingUp(node, b.reign.Applied, b.patience)
}
