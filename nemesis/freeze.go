package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
	"github.com/sunder-dev/sunder/nemesis/internal/scheduler"
)

// newFreeze returns the family for one run, which continues from what earlier runs have tried.
//
// A freeze holds goroutines that have just been woken, while the rest of their process continues. Whatever they had
// checked before may be false when they resume, such as that their node leads. Unlike a stall at a failpoint, it lasts
// until it is healed, so other faults can take place meanwhile.
func newFreeze(tried Tried) Family {
	chooser := newPointChooser(tried)
	return newFamily(Family{
		About: "hold a few goroutines of a server between a wake-up and their next step, until the heal",
		Aims:  anyNodes,
		Rare:  true,
		Deeds: fault.ActionKinds{"freeze": nodeAction(fault.ActionKind{
			About: "hold the next goroutines that return from a select statement, or one in the code of an operation",
			Needs: []capability.Name{capability.NodeFailpoint},
			Asks:  []capability.Name{capability.Failpoints},
		}, func(nodes []string, s freezeSettings) (history.Impact, error) {
			switch {
			case s.Goroutines < 1 || s.Goroutines > maxFrozen:
				return history.Impact{}, fmt.Errorf(`"goroutines" must be from 1 to %d, got %d`, maxFrozen, s.Goroutines)
			case s.During != "" && (s.Goroutines > 1 || len(nodes) > 1):
				return history.Impact{}, errors.New(`with "during", the action holds one goroutine of one node`)
			case s.Fail && s.During == "":
				return history.Impact{}, errors.New(`"fail" needs "during"`)
			case s.Delay < 0 || s.Delay > fault.Duration(scheduler.LongestDelay):
				return history.Impact{}, fmt.Errorf(`"delay" must be from 0s to %v, got %v`,
					scheduler.LongestDelay, time.Duration(s.Delay))
			}
			if s.Fail { // these are storage errors
				return history.Impact{Frozen: nodes, Disk: nodes, Erring: nodes}, nil
			}
			return history.Impact{Frozen: nodes}, nil
		}, func(ctx context.Context, in *fault.Injection, nodes []string, s freezeSettings) error {
			if s.During != "" {
				return chooser.holdInOperation(ctx, in, nodes[0], s)
			}
			return freezeNodes(ctx, in, nodes, s)
		}), scheduler.StallAction: newStall(nil, nil)},
		hints: scheduler.Hints{Tried: tried},
	}, func(r *rand.Rand, v fault.View, _, sel string) *fault.Fault {
		if slices.Contains(v.Avoid, target.StalledGoroutines) {
			return nil
		}
		sel = random.Or(r, sel, anyNodes)
		settings := freezeSettings{Goroutines: 1 + r.IntN(maxFrozen), Draw: uint64(r.Uint32())}
		return nodeFault("freeze", "", sel, running(r, v, sel), "freeze", settings)
	})
}

// maxFrozen limits the goroutines that one fault holds in a node.
const maxFrozen = 3

type freezeSettings struct {
	// Goroutines is how many to hold, and Draw is the seed that chooses their failpoints.
	Goroutines int    `json:"goroutines"`
	Draw       uint64 `json:"draw,omitempty"`
	// During names an operation that other faults are about to cause, and Then those that they will cause while the
	// goroutine is held.
	During string   `json:"during,omitempty"`
	Then   []string `json:"then,omitempty"`
	// Inside describes the functions of that operation, as in [failpoint.Trap]. Without it, the goroutine is caught in
	// code that the load seldom passes.
	Inside string `json:"inside,omitempty"`
	// Delay is how long the operation may take to begin.
	Delay fault.Duration `json:"delay,omitempty"`
	// Outside names a package in which no goroutine is caught.
	Outside string `json:"outside,omitempty"`
	// Fail makes the code return an error when the goroutine resumes. It needs During.
	Fail bool `json:"fail,omitempty"`
	// Caught has, by node, the failpoints at which a recorded run held goroutines. A replay prefers those.
	Caught map[string][]string `json:"caught,omitempty"`
	Prefer preferred           `json:"prefer,omitempty"`
}

// getsError reports whether the goroutine meets an error when it resumes.
func (s freezeSettings) getsError() bool {
	return s.Fail || slices.Contains(s.Then, scheduler.ErrorName)
}

// names reports whether Inside has the name of a failpoint as one of its words.
func (s freezeSettings) names(point string) bool {
	return slices.Contains(strings.Split(s.Inside, "|"), strings.ToLower(point))
}

func freezeNodes(ctx context.Context, in *fault.Injection, nodes []string, s freezeSettings) error {
	holding, release := context.WithCancel(context.WithoutCancel(ctx)) // a trap lasts as long as its context
	var traps sync.WaitGroup
	in.OnHeal(func(context.Context) error {
		release()
		traps.Wait()
		return nil
	})
	catches := make(chan catch, len(nodes)*s.Goroutines)
	var errs []error
	var sources pointSources
	for i, name := range nodes {
		waits, err := setHolds(ctx, holding, in.Node(name), rand.New(rand.NewPCG(s.Draw, uint64(i))), s, &sources)
		errs = append(errs, err)
		for _, wait := range waits {
			traps.Go(func() {
				if point, err := wait(); err == nil {
					catches <- catch{name, point}
				}
			})
		}
	}
	if err := errors.Join(errs...); errors.Is(err, capability.ErrUnsupported) {
		return err
	}
	if held := awaitCatches(ctx, catches); len(held) > 0 {
		recordHeld(in, held, &sources)
		return nil
	}
	release()
	err := errors.Join(append(errs, failpoint.ErrNotReached)...)
	in.DidNot("did_not_stand", err.Error())
	return err
}

// recordHeld adds to the evidence and the schedule, by node, the failpoints at which goroutines are held.
func recordHeld(in *fault.Injection, held map[string][]string, sources *pointSources) {
	in.Saw("held_at", held)
	pinCaught(in, held)
	for name, points := range held {
		sources.add(name, points...)
	}
	sources.record(in)
}

// A catch is a goroutine that is held at a failpoint.
type catch struct{ node, point string }

// awaitCatches returns, by node, the failpoints of the first catch and of those that follow it at once. A held
// goroutine may keep the others idle, so it does not wait for all.
func awaitCatches(ctx context.Context, catches <-chan catch) map[string][]string {
	held := map[string][]string{}
	for wait := pointWait; ; wait = widenEvery {
		select {
		case c := <-catches:
			held[c.node] = append(held[c.node], c.point)
			continue
		case <-time.After(wait):
		case <-ctx.Done():
		}
		return held
	}
}

// setHolds sets traps that hold goroutines until holding ends. Each has a random half of the failpoints after select
// statements, so that busy ones are likely but not certain.
func setHolds(
	ctx, holding context.Context, n node.Node, r *rand.Rand, s freezeSettings, sources *pointSources,
) (waits []func() (string, error), err error) {
	node, ok := n.(node.FailpointSetter)
	if !ok {
		return nil, unsupported("stop nodes at failpoints")
	}
	ctx, cancel := context.WithTimeout(ctx, pointWait)
	defer cancel()
	points, err := node.Failpoints(ctx)
	if err == nil {
		err = requireStatements(points, s.Caught[n.Name()]...)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", n.Name(), err)
	}
	sources.learn(n.Name(), slices.Clone(points))
	if slices.ContainsFunc(points, func(p failpoint.Point) bool { return p.Wakes }) { // some programs only use locks
		points = slices.DeleteFunc(points, func(p failpoint.Point) bool { return !p.Wakes })
	}
	if len(points) == 0 {
		return nil, fmt.Errorf("the server has no failpoint: %w", capability.ErrUnsupported)
	}
	for i := range s.Goroutines {
		trap := failpoint.Trap{After: map[string]time.Duration{}, Hold: true}
		for _, p := range points {
			trap.After[p.Name] = time.Duration(r.IntN(2)) * pointWait / 4
		}
		if caught := s.Caught[n.Name()]; i < len(caught) {
			prefer(trap.After, renamed(points, caught[i])...)
		} else {
			prefer(trap.After, renamed(points, s.Prefer.sample(r)...)...)
		}
		wait, err := setLasting(ctx, holding, node, trap)
		if err != nil {
			return waits, fmt.Errorf("%s: %w", n.Name(), err)
		}
		waits = append(waits, wait)
	}
	return waits, nil
}

// setLasting sets a trap that lasts until holding ends. It gives up when ctx ends, because another fault may pause the
// node before it answers.
func setLasting(
	ctx, holding context.Context, n node.FailpointSetter, trap failpoint.Trap,
) (wait func() (string, error), err error) {
	setting, abandon := context.WithCancel(holding)
	defer context.AfterFunc(ctx, abandon)()
	return n.SetTrap(setting, trap)
}
