package harness

import (
	"context"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/features"
	"github.com/sunder-dev/sunder/harness/internal/lists"
	"github.com/sunder-dev/sunder/harness/internal/observe"
)

// easedRate is the load during a long probe, in calls per second. It leaves two processors mostly idle.
const easedRate = 150

// majorityServes reports whether a run holds its cluster to the promise of a target.MajorityServer. The nodes of an
// attached cluster may not be all of its members.
func (t *Test) majorityServes() bool {
	return features.MajorityServes(t.Target) && !t.About.Attached && !t.About.ExternalFaults
}

// probe asks healthy members for each kind of call, waits for their leader's [backlog] and for their waiting clients,
// and records the outcome. It gives up if undisturbed turns false, or one of them exits.
//
// If a whole cluster is stuck, the load ends, because the next election or restart would cure it before its stacks are
// taken. A majority that is stuck may have an excuse that only the checker knows, so the run then goes on.
func (p *loadPhase) probe(ctx context.Context, members []string, undisturbed func() bool) {
	t, env := p.test, &p.faults
	// A replacement that its heal could not finish leaves a member down until the last heal.
	members = lists.Without(members, slices.Concat(env.Cluster.Exited(), env.Cluster.Replaced())...)
	size := len(env.Cluster.Members())
	if !t.majorityServes() || 2*len(members) <= size {
		return
	}
	noneExited := func() bool {
		return !slices.ContainsFunc(env.Cluster.Exited(), func(node string) bool { return slices.Contains(members, node) })
	}
	healthy := func() bool { return noneExited() && undisturbed() }
	patience := history.ServeWithin(t.RecoverTimeout, features.Timing(t.Target))

	// A full load keeps all members waiting for a processor, so one that is stuck could not be told from a starved one.
	endEasing := p.clients.Ease(patience/10, max(easedRate, 2*t.MinRate))
	defer endEasing()

	began := time.Now()
	reign, _ := env.Observer.Reign(members) // its followers then catch up while the calls are made
	awaitWaiters := p.clients.WakeWaiters(members)
	result, ok := p.clients.Probe(ctx, members, patience, healthy)
	if !ok {
		return
	}
	if len(result.Unanswered) == 0 {
		result.Unfinished = p.awaitBacklog(ctx, members, reign, patience, healthy)
	}
	failed := len(result.Unanswered) > 0 || result.Unfinished != nil
	if !failed {
		awaitWaiters(ctx)
	}

	endsLoad := failed && len(members) == size
	result.Elapsed = time.Since(began)
	result.EndedLoad = endsLoad && time.Since(env.Ledger.Began) < t.TimeLimit
	env.Record.Note(history.FProbe, observe.Encode(result))

	// A slow member gets no further faults either, but the checks after the load may yet find it stuck.
	onlySlow := result.Unfinished != nil && result.Unfinished.Advancing
	if failed && !onlySlow {
		env.Observer.RecordLiveHang(ctx, env.Cluster, members, t.Dir)
		if endsLoad {
			p.status.stuck.Store(true)
		}
	}
	if endsLoad {
		env.EndLoad()
	}
}
