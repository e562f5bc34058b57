package nemesis

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/wait"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
	"github.com/sunder-dev/sunder/nemesis/internal/scheduler"
)

// operationWait is how long an operation has to reach an armed failpoint, beyond the time that it needs to begin.
const operationWait = time.Second

// A pointChooser chooses where to hold operations. It counts the catches of its run, on top of those of earlier runs.
type pointChooser struct {
	mu    sync.Mutex
	tried Tried
}

// holdInOperation holds a goroutine of a node in the operation that other faults cause while the trap is set.
func (c *pointChooser) holdInOperation(ctx context.Context, in *fault.Injection, name string, s freezeSettings) error {
	n, ok := in.Node(name).(node.FailpointSetter)
	if !ok {
		return unsupported("stop nodes at failpoints")
	}
	holding, release := context.WithCancel(context.WithoutCancel(ctx)) // a trap lasts as long as its context
	in.OnHeal(func(context.Context) error {
		release()
		return nil
	})
	ctx, cancel := context.WithTimeout(ctx, operationWait+time.Duration(s.Delay))
	defer cancel()
	defer context.AfterFunc(ctx, release)()
	point, all, err := c.catch(ctx, holding, n, s, append(s.Caught[name], "")[0])
	c.mu.Lock()
	c.tried.add(s, point)
	c.mu.Unlock()
	if err != nil {
		release()
		in.DidNot("did_not_stand", err.Error())
		return err
	}
	timer := time.AfterFunc(scheduler.LongestHold, release)
	context.AfterFunc(holding, func() { timer.Stop() })
	var sources pointSources
	sources.learn(name, all)
	recordHeld(in, map[string][]string{name: {point}}, &sources)
	return nil
}

// catch sets the trap, at the pinned failpoint if there is one. It returns where it has caught a goroutine, and all
// failpoints of the node.
func (c *pointChooser) catch(
	ctx, holding context.Context, n node.FailpointSetter, s freezeSettings, pinned string,
) (caught string, points []failpoint.Point, err error) {
	const retryInterval = 2 * time.Millisecond // a process that is starting passes its first failpoints soon
	points, err = n.Failpoints(ctx)
	for err != nil && !errors.Is(err, capability.ErrUnsupported) && wait.Sleep(ctx, retryInterval) {
		points, err = n.Failpoints(ctx)
	}
	if err != nil {
		return "", nil, err
	}
	names := []string{pinned}
	if pinned == "" {
		names = c.choose(rand.New(rand.NewPCG(s.Draw, 0)), points, s)
	}
	trap := failpoint.Trap{After: map[string]time.Duration{}, Hold: true}
	for _, name := range names {
		trap.After[name] = 0
	}
	awaitHit, err := n.SetTrap(holding, trap)
	if err != nil {
		return "", nil, err
	}
	caught, err = awaitHit()
	return caught, points, err
}

// choose returns the failpoints to arm. Nothing says in advance which ones an operation passes, so it explores: it arms
// rare ones at which this operation was never caught. That works less and less often, and it then also arms the known
// ones that have met the next operation least often.
func (c *pointChooser) choose(r *rand.Rand, points []failpoint.Point, s freezeSettings) (armed []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if s.During != scheduler.Load {
		points = rare(points)
	}
	if s.Outside != "" {
		points = slices.DeleteFunc(slices.Clone(points), func(p failpoint.Point) bool {
			return strings.HasPrefix(p.Name, s.Outside+".")
		})
	}
	wanted := s.Prefer.sample(r)
	for _, p := range points {
		if slices.Contains(wanted, p.Name) {
			armed = append(armed, p.Name)
		}
	}
	if len(armed) > 0 {
		return armed
	}
	counts := c.tried[s.During]
	var known []string
	// The first armed failpoint of a procedure masks all later ones, so some attempts arm only a few.
	oneIn := 1 << r.IntN(4)
	for _, p := range points {
		switch {
		case counts[p.Name] != nil:
			known = append(known, p.Name)
		case r.IntN(oneIn*(1+4*c.caughtIn(p.Name))) == 0 || byAuthors(p) && r.IntN(2) == 0:
			armed = append(armed, p.Name)
		}
	}
	const missWeight, hedge = 3, 3
	if r.IntN(1+len(known)+missWeight*sum(counts[""])) <= len(known) {
		return armed
	}
	known = random.Shuffled(r, known)
	then := append(s.Then, "")[max(0, len(s.Then)-1)]
	slices.SortStableFunc(known, func(a, b string) int { return cmp.Compare(counts[a][then], counts[b][then]) })
	return append(armed, known[:min(len(known), hedge)]...) // an operation does not pass all of them each time
}

// caughtIn counts the operations in which a failpoint has caught a goroutine. One that has done so elsewhere is
// probably in code that runs now and then anyway, such as a timer's.
func (c *pointChooser) caughtIn(point string) (operations int) {
	for _, counts := range c.tried {
		if counts[point] != nil {
			operations++
		}
	}
	return operations
}

func sum(counts map[string]int) (all int) {
	for _, n := range counts {
		all += n
	}
	return all
}

// rare returns the failpoints that a process has passed at most a few times, or that it passes seldom.
func rare(points []failpoint.Point) []failpoint.Point {
	const few, seldom = 3.5, 0.2
	// Rates are averages since the start, and every process passes some failpoint only once, when it starts.
	once := 1.0
	for _, p := range points {
		if p.Rate > 0 {
			once = min(once, p.Rate)
		}
	}
	return slices.DeleteFunc(slices.Clone(points), func(p failpoint.Point) bool { return p.Rate > max(few*once, seldom) })
}
