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
	About:     "raise the alarm for an exceeded storage quota, so that the cluster refuses writes; or only clear it",
	Variants:  []string{clearVariant},
	Selectors: singleNode,
	Explicit:  true,
	Deeds: fault.ActionKinds{"clear-alarms": clearAlarms, "quota-alarm": nodeAction(fault.ActionKind{
		About: "raise the storage quota alarm through one member",
		Asks:  []capability.Name{capability.QuotaAlarm},
	}, func(nodes []string, _ noSettings) (history.Impact, error) {
		return history.Impact{ReadOnly: true}, exactlyOne(nodes)
	}, raiseQuotaAlarm)},
}, func(r *rand.Rand, v fault.View, variant, sel string) *fault.Fault {
	sel = random.Or(r, sel, singleNode)
	hit := reachable(r, v, sel)
	hit = hit[:min(1, len(hit))]
	if variant == clearVariant {
		times := min(max(int(v.LogKept), minClears), maxClears)
		return nodeFault("quota", variant, sel, hit, "clear-alarms", clearSettings{Times: times + r.IntN(minClears)})
	}
	return nodeFault("quota", "", sel, hit, "quota-alarm", nil)
})

// clearVariant clears an alarm that is not raised. It is chosen only by name.
const clearVariant = "clear"

// The number of requests is enough for a snapshot, within these bounds.
const minClears, maxClears = 50, 1000

type clearSettings struct {
	Times int `json:"times"` // the number of requests
}

// clearAlarms appends entries to the log that change nothing, as a monitor does on an idle cluster.
var clearAlarms = nodeAction(fault.ActionKind{
	About: "clear an alarm that is not raised, many times", Asks: []capability.Name{capability.QuotaAlarm},
	Operation: true,
}, func(nodes []string, s clearSettings) (history.Impact, error) {
	if s.Times < 1 {
		return history.Impact{}, fmt.Errorf(`"times" must be at least 1, got %d`, s.Times)
	}
	return history.Impact{}, exactlyOne(nodes)
}, func(ctx context.Context, in *fault.Injection, nodes []string, s clearSettings) error {
	target, ok := in.Target().(target.QuotaAlarmer)
	if !ok {
		return errNoAlarm
	}
	ctx, cancel := context.WithTimeout(ctx, operationTimeout)
	defer cancel()
	node, id := in.Node(nodes[0]), alarmIDs.Add(1)
	for done := range s.Times {
		err := target.SetQuotaAlarm(ctx, node, id, false)
		if err != nil && done == 0 {
			in.DidNot("cleared", 0)
			return fmt.Errorf("clear an alarm through %s: %w", node.Name(), err)
		}
		if err != nil {
			break
		}
		in.Saw("cleared", done+1)
	}
	return nil
})

var errNoAlarm = fmt.Errorf("the target has no quota alarm: %w", capability.ErrUnsupported)

// alarmIDs gives each fault an alarm of its own, so that overlapping faults heal independently.
var alarmIDs atomic.Uint64

func raiseQuotaAlarm(ctx context.Context, in *fault.Injection, nodes []string, _ noSettings) error {
	target, ok := in.Target().(target.QuotaAlarmer)
	if !ok {
		return errNoAlarm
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
