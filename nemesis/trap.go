package nemesis

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/bits"
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
)

const (
	// A process has pointWait to reach any failpoint, and namedWait to reach a named one.
	pointWait, namedWait = time.Second, 5 * time.Second
	// widenEvery is how often a trap doubles its number of armed failpoints.
	widenEvery = 20 * time.Millisecond
	// preferFor is how long a trap that prefers some failpoints or goroutines ignores the others.
	preferFor = 700 * time.Millisecond
	// A trap for rare failpoints arms each one later by handicap times its hits per second.
	handicap = 50 * time.Millisecond
)

// A trapper catches the nodes of one fault action at failpoints, and collects the evidence.
type trapper struct {
	in    *fault.Injection
	nodes []string
	pointSettings
	effect failpoint.Trap // has no failpoints yet: they are chosen per node

	sources pointSources

	mu             sync.Mutex
	caught, missed map[string]string // by node: the failpoint, or why none was reached
	errs           []error
	crash          atomic.Pointer[string]
}

func newTrapper(in *fault.Injection, nodes []string, s pointSettings, effect failpoint.Trap) *trapper {
	if s.Applying {
		// A state machine on disk must store an entry's effects and its index atomically (Ongaro's thesis 3.8). Only
		// one goroutine among dozens does that, and implementations have "apply" in the names of its functions.
		effect.Inside, effect.InsideFor = "apply", preferFor
	}
	return &trapper{
		in: in, nodes: nodes, pointSettings: s, effect: effect, caught: map[string]string{}, missed: map[string]string{},
	}
}

// catchAll returns once every node is caught or has timed out. It fails only if none is caught, because a node that has
// just started, or is blocked by another fault, may reach no failpoint in time.
func (t *trapper) catchAll(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var group sync.WaitGroup
	for _, name := range t.nodes {
		group.Go(func() {
			defer t.keepPanic()
			t.catch(ctx, t.in.Node(name), cancel)
		})
	}
	t.join(&group)
	return t.record()
}

// keepPanic is deferred in the goroutines that call a target or a fleet, where a panic would end the program.
func (t *trapper) keepPanic() {
	if p := recover(); p != nil {
		t.crash.CompareAndSwap(nil, new(fmt.Sprintf("%v\n%s", p, debug.Stack())))
	}
}

// join waits for the goroutines and re-raises their first panic in the caller, so that the run shuts down cleanly.
func (t *trapper) join(group *sync.WaitGroup) {
	group.Wait()
	if crash := t.crash.Load(); crash != nil {
		panic(*crash)
	}
}

// catch reports whether the node was caught in time. If so, it calls giveUp after pointWait, because the other nodes
// may never reach a failpoint that only leaders pass.
func (t *trapper) catch(ctx context.Context, n node.Node, giveUp context.CancelFunc) bool {
	at, err := t.await(ctx, n)
	t.mu.Lock()
	defer t.mu.Unlock()
	if err != nil {
		t.missed[n.Name()], t.errs = err.Error(), append(t.errs, fmt.Errorf("%s: %w", n.Name(), err))
		return false
	}
	t.caught[n.Name()] = at
	t.sources.add(n.Name(), at)
	time.AfterFunc(pointWait, giveUp)
	return true
}

// record adds to the evidence where nodes were caught. It fails if none was.
func (t *trapper) record() error {
	if len(t.missed) > 0 {
		t.in.DidNot("did_not_stand", t.missed)
	}
	if len(t.caught) == 0 {
		return errors.Join(t.errs...)
	}
	t.in.Saw("stood_at", t.caught)
	t.sources.record(t.in)
	if t.Point == "" {
		pinCaught(t.in, t.caught)
	}
	return nil
}

// settleForKill downgrades a fault that caught no node to a plain kill. It returns missed instead if the fault named a
// failpoint, if its statement is gone, or if failpoints are unsupported.
func (t *trapper) settleForKill(missed error) error {
	impossible := errors.Is(missed, errNoStatement) || errors.Is(missed, capability.ErrUnsupported)
	if missed == nil || t.Point != "" || impossible {
		return missed
	}
	t.in.CameTo("the nodes were killed before they had reached a failpoint")
	return nil
}

// await sets a trap in a node and returns the failpoint at which it fired.
func (t *trapper) await(ctx context.Context, n node.Node) (string, error) {
	node, ok := n.(node.FailpointSetter)
	if !ok {
		return "", unsupported("stop nodes at failpoints")
	}
	limit, unasked := pointWait, time.Duration(0)
	if t.Point != "" {
		limit, unasked = namedWait, pointWait
	}
	var asking sync.WaitGroup
	defer t.join(&asking)
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	points, err := node.Failpoints(ctx)
	if err == nil {
		err = requireStatements(points, t.Point, t.Caught[n.Name()])
	}
	if err != nil {
		return "", err
	}
	t.sources.learn(n.Name(), points)
	trap := t.effect
	r := rand.New(rand.NewPCG(t.Draw, uint64(slices.Index(t.nodes, n.Name()))))
	if trap.After, err = t.choose(r, points); err != nil {
		return "", err
	}
	if caught := t.Caught[n.Name()]; caught != "" {
		prefer(trap.After, renamed(points, caught)...)
	} else if t.Point == "" && prefer(trap.After, renamed(points, t.Prefer.sample(r)...)...) {
		trap.InsideFor = 0
	} else if t.Syncs {
		prefer(trap.After, beforeSyncs(points)...)
	}
	awaitHit, err := node.SetTrap(ctx, trap)
	if err != nil {
		return "", err
	}
	asking.Go(func() {
		defer t.keepPanic()
		wait.Sleep(ctx, unasked)
		t.ask(ctx, n)
	})
	return awaitHit()
}

// ask requests the maintenance operations that lead a node into code which the load does not reach.
func (t *trapper) ask(ctx context.Context, n node.Node) {
	target, ok := t.in.Target().(target.Operator)
	for _, operation := range t.During {
		if ok && ctx.Err() == nil {
			_ = target.Operate(ctx, n, operation) // a caught node never responds; the trap is the evidence
		}
	}
}

// choose returns the failpoints of a trap, each with the delay after which it is armed.
func (t *trapper) choose(r *rand.Rand, points []failpoint.Point) (map[string]time.Duration, error) {
	kind := "failpoint"
	if t.effect.Fail {
		kind = "failpoint with an error"
		points = slices.DeleteFunc(slices.Clone(points), func(p failpoint.Point) bool { return !p.CanFail })
	}
	switch {
	case len(points) == 0:
		return nil, fmt.Errorf("the server has no %s: %w", kind, capability.ErrUnsupported)
	case t.Point == "" && t.Rare:
		return rareFirst(r, points), nil
	case t.Point == "":
		return widening(r, points), nil
	}
	if named := among(points, []string{t.Point}); len(named) > 0 {
		return map[string]time.Duration{named[0].Name: 0}, nil
	}
	var known []string
	for _, p := range points {
		if byAuthors(p) {
			known = append(known, p.Name)
		}
	}
	return nil, fmt.Errorf("the server has no %s named %q; its own failpoints are %s", kind, t.Point,
		cmp.Or(strings.Join(known, ", "), "none"))
}

// byAuthors reports whether the server's authors placed the failpoint, which suggests that the place matters. The names
// of generated failpoints start with their package.
func byAuthors(p failpoint.Point) bool { return !strings.Contains(p.Name, ".") }

// widening arms one failpoint and then more and more, in random order. If all were armed at once, the busiest would
// always fire. The authors' failpoints come first one time in four: a load passes only a few of them, so a larger share
// would repeat those while hundreds of others stay untried.
func widening(r *rand.Rand, points []failpoint.Point) map[string]time.Duration {
	var first, others []string
	prefer := r.IntN(4) == 0
	for _, p := range points {
		if prefer && byAuthors(p) {
			first = append(first, p.Name)
		} else {
			others = append(others, p.Name)
		}
	}
	after := make(map[string]time.Duration, len(points))
	for i, name := range slices.Concat(random.Shuffled(r, first), random.Shuffled(r, others)) {
		after[name] = time.Duration(bits.Len(uint(i+1))-1) * widenEvery
	}
	return after
}

// rareFirst gives a head start to rarely passed failpoints, such as those in elections, snapshots and maintenance. Only
// a random subset gets it, or the first failpoint of a procedure would mask all later ones.
func rareFirst(r *rand.Rand, points []failpoint.Point) map[string]time.Duration {
	after := widening(r, points)
	for _, p := range points {
		oneIn := 16
		if byAuthors(p) {
			oneIn = 3
		}
		after[p.Name] += preferFor
		if start := p.Rate * float64(handicap); r.IntN(oneIn) == 0 && start < float64(preferFor) {
			after[p.Name] = time.Duration(start).Truncate(handicap)
		}
	}
	return after
}

// beforeSyncs returns the failpoints before the syncs of the server's own module. If it leaves syncs to a storage
// engine, the result has those of the engine.
func beforeSyncs(points []failpoint.Point) []string {
	var own, all []string
	for _, p := range points {
		if !p.Syncs {
			continue
		}
		all = append(all, p.Name)
		if p.Own {
			own = append(own, p.Name)
		}
	}
	if len(own) > 0 {
		return own
	}
	return all
}

// pinCaught records in the schedule where nodes were caught.
func pinCaught[P string | []string](in *fault.Injection, byNode map[string]P) {
	value, _ := json.Marshal(byNode) // strings always marshal
	in.Pin("caught", value)
}

// prefer arms some failpoints of a trap at once, and all others only after preferFor. It does nothing, and returns
// false, if the trap has none of them, as in another version of the server.
func prefer(after map[string]time.Duration, points ...string) bool {
	if !slices.ContainsFunc(points, func(name string) bool { _, ok := after[name]; return ok }) {
		return false
	}
	for name := range after {
		if after[name] = max(after[name], preferFor); slices.Contains(points, name) {
			after[name] = 0
		}
	}
	return true
}
