package trap

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
)

// Killed is the state of a node without a process.
var Killed = node.State{
	Name: "killed", Ends: true,
	Enter: func(ctx context.Context, n node.Node) error { return n.Kill(ctx) },
	Leave: func(ctx context.Context, n node.Node) error { return n.Start(ctx) },
}

// CrashAt kills nodes while they are stopped at failpoints.
func CrashAt(ctx context.Context, in *fault.Injection, nodes []string, s StopSettings) error {
	const untilKilled = pointWait + time.Second // covers the wait for the other nodes
	st := newStop(in, nodes, s, failpoint.Trap{Stall: time.Duration(s.For) + untilKilled})
	if missed := st.catchAll(ctx); missed != nil {
		if err := st.settleForKill(missed); err != nil {
			return err
		}
		return in.Hold(ctx, Killed, nodes...)
	}
	wait.Sleep(ctx, time.Duration(s.For))
	if err := in.Hold(ctx, Killed, nodes...); !errors.Is(err, fault.ErrAlreadyDown) {
		return err
	}
	return nil // another fault has killed them at the failpoint
}

// StopAt stops nodes at failpoints, and returns when they resume.
func StopAt(ctx context.Context, in *fault.Injection, nodes []string, s StopSettings) error {
	if err := newStop(in, nodes, s, failpoint.Trap{Stall: time.Duration(s.For)}).catchAll(ctx); err != nil {
		return err
	}
	wait.Sleep(ctx, time.Duration(s.For))
	return nil
}

// FailAt makes failpoints return an error. The nodes count as killed from the start, because the error may end them.
func FailAt(ctx context.Context, in *fault.Injection, nodes []string, s StopSettings) error {
	st := newStop(in, nodes, s, failpoint.Trap{Fail: true})
	waiting, giveUp := context.WithCancel(ctx)
	defer giveUp()
	failed := Killed
	failed.Enter = func(ctx context.Context, n node.Node) error {
		if st.catchOne(waiting, n, giveUp) {
			wait.Sleep(ctx, time.Duration(s.For))
		}
		return Killed.Enter(ctx, n)
	}
	if err := in.Hold(ctx, failed, nodes...); err != nil {
		return err
	}
	return st.settleForKill(st.record())
}

// A stop catches the nodes of one action, and collects the evidence.
type stop struct {
	StopSettings
	in     *fault.Injection
	nodes  []string
	effect failpoint.Trap // has no places, because they are chosen for each node
	panic  atomic.Pointer[string]

	mu      sync.Mutex
	catches []catch
	missed  map[string]string // by node, why it reached no failpoint
	errs    []error
}

func newStop(in *fault.Injection, nodes []string, s StopSettings, effect failpoint.Trap) *stop {
	return &stop{StopSettings: s, in: in, nodes: nodes, effect: effect, missed: map[string]string{}}
}

// catchAll returns once every node is caught or has timed out. It fails only if none is caught, because a node that has
// just started, or is blocked by another fault, may reach no failpoint in time.
func (st *stop) catchAll(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var group sync.WaitGroup
	for _, name := range st.nodes {
		group.Go(func() {
			defer st.keepPanic()
			st.catchOne(ctx, st.in.Node(name), cancel)
		})
	}
	st.join(&group)
	return st.record()
}

// keepPanic is deferred in the goroutines that call a target or a fleet, where a panic would end the program.
func (st *stop) keepPanic() {
	if p := recover(); p != nil {
		st.panic.CompareAndSwap(nil, new(fmt.Sprintf("%v\n%s", p, debug.Stack())))
	}
}

// join waits for the goroutines and re-raises their first panic in the caller, so that the run shuts down cleanly.
func (st *stop) join(group *sync.WaitGroup) {
	group.Wait()
	if p := st.panic.Load(); p != nil {
		panic(*p)
	}
}

// catchOne reports whether a node was caught in time. If so, it calls giveUp after pointWait, because the other nodes
// may never reach a failpoint that only leaders pass.
func (st *stop) catchOne(ctx context.Context, n node.Node, giveUp context.CancelFunc) bool {
	c, err := st.await(ctx, n)
	st.mu.Lock()
	defer st.mu.Unlock()
	if err != nil {
		st.missed[n.Name()] = err.Error()
		st.errs = append(st.errs, fmt.Errorf("%s: %w", n.Name(), err))
		return false
	}
	st.catches = append(st.catches, c)
	time.AfterFunc(pointWait, giveUp)
	return true
}

// await sets a trap in a node, and returns its catch.
func (st *stop) await(ctx context.Context, n node.Node) (catch, error) {
	limit, beforeRequests := pointWait, time.Duration(0)
	if st.Point != "" {
		limit, beforeRequests = namedWait, pointWait
	}
	var requests sync.WaitGroup
	defer st.join(&requests)
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	srv, err := open(ctx, n, st.Point, st.Caught[n.Name()])
	if err != nil {
		return catch{}, err
	}
	r := rand.New(rand.NewPCG(st.Seed, uint64(slices.Index(st.nodes, n.Name()))))
	t, err := forStop(r, srv, st.StopSettings, st.effect)
	if err != nil {
		return catch{}, err
	}
	awaitHit, err := srv.SetTrap(ctx, t)
	if err != nil {
		return catch{}, err
	}

	requests.Go(func() {
		defer st.keepPanic()
		wait.Sleep(ctx, beforeRequests)
		st.request(ctx, n)
	})
	return srv.catchOf(awaitHit)
}

// request asks for the maintenance that leads a node into code which the load does not reach.
func (st *stop) request(ctx context.Context, n node.Node) {
	operator, ok := st.in.Target().(target.Operator)
	for _, maintenance := range st.During {
		if ok && ctx.Err() == nil {
			_ = operator.Operate(ctx, n, maintenance) // a caught node never responds; the catch is the evidence
		}
	}
}

// record adds the catches to the evidence. It fails if there are none.
func (st *stop) record() error {
	if len(st.missed) > 0 {
		st.in.DidNot(noCatchEvidence, st.missed)
	}
	if len(st.catches) == 0 {
		return errors.Join(st.errs...)
	}

	byNode := map[string]string{}
	for _, c := range st.catches {
		byNode[c.node] = c.place.Name
	}
	st.in.Saw("stood_at", byNode)
	recordSources(st.in, st.catches)
	if st.Point == "" {
		pin(st.in, caughtSetting, byNode)
	}
	return nil
}

// settleForKill downgrades a fault that caught no node to a plain kill. It returns missed instead if the fault named a
// failpoint, if its statement is gone, or if failpoints are unsupported.
func (st *stop) settleForKill(missed error) error {
	if missed == nil || st.Point != "" || isPermanent(missed) {
		return missed
	}
	st.in.CameTo("the nodes were killed before they had reached a failpoint")
	return nil
}
