package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// Maintenance operations that an operator requests from running members. They are designed to be harmless, so they have
// no impact on availability.
var (
	moveLeader = operation("move-leader", "transfer leadership to another member", capability.MoveLeader)
	defragment = operation("defragment", "defragment the database of members", capability.Defragment)
	snapshot   = operation("snapshot", "take a snapshot of a member's state and discard it", capability.SaveSnapshot)
	compact    = operation("compact", "compact the store, keeping only the newest version of each key", capability.Compact)
	largeEntry = operation("large-entry", "replicate a very large request that changes nothing", capability.LargeEntry)
	backlog    = operation("backlog", "send hundreds of requests at once that change nothing", capability.SmallEntry)
)

// backlogSize is several times the number of entries that servers commonly send, store or apply in one batch.
const backlogSize = 400

// These limit one request to a member.
const (
	operationTimeout = 5 * time.Second
	quorumTimeout    = 2 * time.Second
	statusTimeout    = 500 * time.Millisecond
)

// operation returns the family that requests a maintenance operation.
func operation(name, about string, call capability.Name) Family {
	selectors, transfer := anyNodes, call == capability.MoveLeader
	kind := nodeAction(fault.ActionKind{
		About: about, Asks: []capability.Name{call}, Operation: true,
	}, func(_ []string, s operationSettings) (history.Impact, error) {
		if s.To != "" && !transfer {
			return history.Impact{}, errors.New(`only a transfer has a receiver, "to"`)
		}
		return history.Impact{Past: call == capability.Compact, Transfer: transfer}, nil
	}, func(ctx context.Context, in *fault.Injection, nodes []string, s operationSettings) error {
		return operate(ctx, in, call, nodes, s.To)
	})
	if transfer { // only the leader can transfer leadership
		selectors = []string{selector.Leader}
	} else {
		kind.Settings = reflect.TypeFor[noSettings]()
	}
	return newFamily(Family{
		About: about, Selectors: selectors, Rare: true, Explicit: call == capability.SmallEntry,
		Deeds: fault.ActionKinds{name: kind},
	}, func(r *rand.Rand, v fault.View, _, sel string) *fault.Fault {
		if transfer && len(v.Nodes) < 2 {
			return nil
		}
		if transfer && selector.Named(sel) == nil {
			sel = selector.Leader
		}
		sel = random.Or(r, sel, selectors)
		return nodeFault(name, "", sel, reachable(r, v, sel), name, nil)
	})
}

type operationSettings struct {
	// To names the receiver of a transfer. Without it, or if the target cannot name one, the target chooses.
	To string `json:"to,omitempty"`
}

// operate sends the request to each node in turn. The fault counts only if at least one node has tried the operation,
// with or without success. An unconfirmed request is harmless even if it took effect.
func operate(ctx context.Context, in *fault.Injection, call capability.Name, nodes []string, to string) error {
	system, ok := in.Target().(target.Operator)
	if !ok {
		return fmt.Errorf("the target has no maintenance operations: %w", capability.ErrUnsupported)
	}
	request := func(ctx context.Context, n node.Node) error { return system.Operate(ctx, n, call) }
	if mover, ok := system.(target.LeaderMover); ok && to != "" {
		if !slices.Contains(in.Members(), to) {
			err := fmt.Errorf("the receiver %q is not a member", to)
			in.DidNot("refused", err.Error())
			return err
		}
		request = func(ctx context.Context, n node.Node) error { return mover.MoveLeaderTo(ctx, n, in.Member(to)) }
	}
	if call == capability.SmallEntry {
		request = concurrently(backlogSize, request)
	}
	timeout := operationTimeout
	if call != capability.Defragment && call != capability.SaveSnapshot { // the others are quick, or lack a quorum
		timeout = quorumTimeout
	}
	if to != "" { // the receiver may be unable to take over
		timeout = quorumTimeout / 2
	}

	outcomes, acted := make(map[string]string), false
	for _, n := range nodes {
		asking, cancel := context.WithTimeout(ctx, timeout)
		exited := in.Node(n).Exited()
		ran := !isClosed(exited, 0)
		err := request(asking, in.Node(n))
		refused := errors.Is(err, target.ErrNotApplied)
		switch {
		case err == nil:
			outcomes[n], acted = "done", true
		case ran && (!refused || call == capability.SaveSnapshot) && isClosed(exited, exitNotice):
			// A replay needs the request that a crash has interrupted. A snapshot has no effect, however far it got.
			outcomes[n], acted = "interrupted: "+err.Error(), true
		case refused:
			outcomes[n] = "refused: " + err.Error()
		case answers(ctx, in, n):
			outcomes[n], acted = "began and failed: "+err.Error(), true
		default:
			outcomes[n] = "in doubt: " + err.Error()
		}
		cancel()
	}
	if !acted {
		in.DidNot("outcome", outcomes)
		return fmt.Errorf("no node confirmed the operation: %v", outcomes)
	}
	if _, relays := system.(target.RequestRelay); relays {
		in.OnlyAcknowledged()
	}
	in.Saw("outcome", outcomes)
	return nil
}

// concurrently returns a request that makes another one many times at once. It is refused only if all of them are.
func concurrently(times int, request func(context.Context, node.Node) error) func(context.Context, node.Node) error {
	return func(ctx context.Context, n node.Node) error {
		errs := make([]error, times)
		var requests sync.WaitGroup
		for i := range errs {
			requests.Go(func() { errs[i] = request(ctx, n) })
		}
		requests.Wait()

		accepted := slices.IndexFunc(errs, func(err error) bool { return !errors.Is(err, target.ErrNotApplied) })
		return errs[max(0, accepted)]
	}
}

// answers reports whether a member runs and can be reached. A request that it has not refused has then begun there.
func answers(ctx context.Context, in *fault.Injection, name string) bool {
	reporter, ok := in.Target().(target.StatusReporter)
	if !ok {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	_, err := reporter.Status(ctx, in.Node(name))
	return err == nil
}

// exitNotice is how long a fleet may take to report the exit of a process whose connections have broken.
const exitNotice = 100 * time.Millisecond

// isClosed reports whether a channel is closed now, or within some time.
func isClosed(c <-chan struct{}, within time.Duration) bool {
	select {
	case <-c:
	case <-time.After(within):
	}
	select {
	case <-c:
		return true
	default:
		return false
	}
}
