package streams

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/internal/lists"
	"github.com/sunder-dev/sunder/harness/internal/observe"
	"github.com/sunder-dev/sunder/harness/internal/panics"
	"github.com/sunder-dev/sunder/harness/target"
)

// Each part of a run has its own stream of random numbers, so that one part does not change the choices of another.
// Those of the clients begin at 2<<32.
const (
	randomStreams     = 1 << 32
	randomSchedule    = 3 << 32
	randomInteractive = 4 << 32
)

// Env is what the fault streams of a run share.
type Env struct {
	Cluster   *control.Cluster
	Ledger    *Ledger
	Record    observe.Recorder
	Events    *observe.Events
	Observer  *observe.Observer
	Comparer  *observe.Comparer
	Guard     *panics.Guard
	Seed      uint64
	Upgrading bool // see harness.Test.Upgrades
	Slow      bool // faults are the user's commands, or stop nodes gracefully
	// Avoid has the triggers of known bugs that faults leave out. Provoke says from when they aim at some instead.
	Avoid   []string
	Provoke map[string]time.Duration

	// StopFaults ends all streams. EndLoad also ends the load.
	StopFaults, EndLoad context.CancelFunc
	// FailedFast reports whether a finding has ended the load.
	FailedFast func() bool
	// Rush sends most clients to a node; see [fault.Move].Rush.
	Rush func(node string)
	// Probe asks members for each kind of call, for as long as undisturbed is true; see [fault.Move].Probe.
	Probe func(members []string, undisturbed func() bool)
	// CompleteView adds the test's settings, such as timing and speed, to the view of a [fault.Director].
	CompleteView func(*fault.View)
	// WarmUp waits until the cluster is ready for its first fault.
	WarmUp func(context.Context)
}

func (e *Env) capabilities() []capability.Name {
	can := target.CapabilitiesOn(e.Cluster.Fleet.Can(), e.Cluster.Target)
	if e.Upgrading {
		can = lists.Without(can, capability.MixVersions) // its heal would undo the upgrade
	}
	if !e.Events.Tapped.Load() {
		return lists.Without(can, capability.LinkTap)
	}
	return can
}

// view asks the nodes for their status, and returns the view of a [fault.Nemesis].
func (e *Env) view(ctx context.Context) fault.View {
	v := observe.View(ctx, e.Cluster)
	v.Can = e.capabilities()
	v.Avoid, v.Provoke = e.triggers()
	return v
}

// triggers returns the triggers of known bugs that faults now avoid, and those that they now provoke.
func (e *Env) triggers() (avoid, provoke []string) {
	for trigger, from := range e.Provoke {
		if time.Since(e.Ledger.Began) >= from {
			provoke = append(provoke, trigger)
		}
	}
	slices.Sort(provoke)
	return lists.Filter(e.Avoid, func(trigger string) bool { return !slices.Contains(provoke, trigger) }), provoke
}

// Group has the running fault streams of a test.
type Group struct {
	env     *Env
	streams []*faultStream
	// all counts the streams that run, and unfinished those for which the time limit must wait.
	all, unfinished sync.WaitGroup
}

// Start runs fault streams, and some rounds of a schedule with the given kinds of actions, until ctx ends. The schedule
// may be nil. A fault that has just begun may be held for longer, unless the context of the whole run ends too.
func (e *Env) Start(
	ctx, whole context.Context, specs []fault.Stream, schedule *fault.Schedule, rounds int, kinds fault.ActionKinds,
) *Group {
	g := &Group{env: e}
	for i, spec := range specs {
		g.unfinished.Add(1)
		g.add(randomStreams+uint64(i), func(s *faultStream) {
			mayEnd := sync.OnceFunc(g.unfinished.Done)
			defer mayEnd()
			switch {
			case spec.Series != nil:
				seriesDriver{stream: s, spec: spec}.run(ctx)
			case spec.Direct != nil:
				(&directedDriver{stream: s, spec: spec}).run(ctx, whole, mayEnd)
			default:
				mayEnd()
				periodicDriver{stream: s, spec: spec, index: i}.run(ctx, whole)
			}
		})
	}
	for i, d := range scheduledDrivers(schedule, rounds, kinds) {
		g.add(randomSchedule+uint64(i), func(s *faultStream) {
			d.stream = s
			d.run(ctx, whole)
		})
	}
	return g
}

// Serve adds an interactive stream, which accepts commands until ctx ends.
func (g *Group) Serve(ctx context.Context, d *InteractiveDriver) {
	g.add(randomInteractive, func(s *faultStream) { d.run(ctx, s) })
}

func (g *Group) add(random uint64, drive func(*faultStream)) {
	s := &faultStream{env: g.env, faults: g.env.Ledger.newAccount(), rand: rand.New(rand.NewPCG(g.env.Seed, random))}
	g.streams = append(g.streams, s)
	g.env.Guard.Spawn(&g.all, "the nemesis", func() {
		defer s.healRemaining()
		drive(s)
	})
}

// AwaitUnfinished waits for the streams that may outlast the time limit: those with a series or a [fault.Finisher].
func (g *Group) AwaitUnfinished() { g.unfinished.Wait() }

// Wait waits until all streams have ended and healed their faults, and returns the errors of the heals.
func (g *Group) Wait() (err error) {
	g.all.Wait()
	for _, s := range g.streams {
		err = errors.Join(err, s.faults.healErrs)
	}
	return err
}
