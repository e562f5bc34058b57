package nemesis

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
)

// quota raises the alarm by which a cluster refuses writes once its storage quota is exceeded. The alarm is replicated
// state: members that disagree on it, for example after a restart or a snapshot, apply different writes.
//
// Clearing the alarm needs a quorum. The random scheduler cannot promise one in time, so the fault must be named.
var quota = newFamily(Family{
	About:    "raise the alarm for an exceeded storage quota, so that the cluster refuses writes",
	Aims:     singleNode,
	Explicit: true,
	Deeds: fault.ActionKinds{"quota-alarm": nodeAction(fault.ActionKind{
		About: "raise the storage quota alarm through one member",
		Asks:  []capability.Name{capability.QuotaAlarm},
	}, func(nodes []string, _ noSettings) (history.Impact, error) {
		return history.Impact{ReadOnly: true}, exactlyOne(nodes)
	}, raiseQuotaAlarm)},
}, func(r *rand.Rand, v fault.View, _, sel string) *fault.Fault {
	sel = random.Or(r, sel, singleNode)
	hit := reachable(r, v, sel)
	return nodeFault("quota", "", sel, hit[:min(1, len(hit))], "quota-alarm", nil)
})

// alarmIDs gives each fault an alarm of its own, so that overlapping faults heal independently.
var alarmIDs atomic.Uint64

func raiseQuotaAlarm(ctx context.Context, in *fault.Injection, nodes []string, _ noSettings) error {
	target, ok := in.Target().(target.QuotaAlarmer)
	if !ok {
		return fmt.Errorf("the target has no quota alarm: %w", capability.ErrUnsupported)
	}
	node, id := in.Node(nodes[0]), alarmIDs.Add(1)
	// Clear the alarm through the same member, which orders a raise that is still in flight before the clear.
	in.OnHeal(func(ctx context.Context) error {
		return retry(ctx, func(ctx context.Context) error { return target.SetQuotaAlarm(ctx, node, id, false) })
	})
	ctx, cancel := context.WithTimeout(ctx, operationTimeout)
	defer cancel()
	err := retry(ctx, func(ctx context.Context) error { return target.SetQuotaAlarm(ctx, node, id, true) })
	if err != nil {
		return fmt.Errorf("raise the quota alarm through %s: %w", node.Name(), err)
	}
	in.Saw("alarm", id)
	return nil
}

// retry repeats an idempotent request until it succeeds or ctx ends.
func retry(ctx context.Context, request func(context.Context) error) error {
	const attemptTimeout, pause = 2 * time.Second, 100 * time.Millisecond
	return wait.Retry(ctx, pause, func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
		defer cancel()
		return request(ctx)
	})
}
