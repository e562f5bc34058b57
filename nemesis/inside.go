package nemesis

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/wait"
)

const (
	// operationWait is how long an operation has to reach an armed failpoint, beyond the time that it needs to begin.
	operationWait = 600 * time.Millisecond
	// remainderWait is how long a traced operation may go on after its release.
	remainderWait = 200 * time.Millisecond
)

// holdInOperation holds a goroutine of a node in the operation that other faults cause while the trap is set.
func (c *pointChooser) holdInOperation(ctx context.Context, in *fault.Injection, name string, s freezeSettings) error {
	n, ok := in.Node(name).(node.FailpointSetter)
	if !ok {
		return unsupported("stop nodes at failpoints")
	}
	if s.Fail {
		in.RestartIfExits(name)
	}
	holding, release := context.WithCancel(context.WithoutCancel(ctx)) // a trap lasts as long as its context
	tracing := false
	in.OnHeal(func(ctx context.Context) error {
		release()
		if tracing && wait.Sleep(ctx, remainderWait) {
			c.endTrace(ctx, n, s)
		}
		return nil
	})

	patience := operationWait + time.Duration(s.Delay)
	catching, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	defer context.AfterFunc(catching, release)()
	points, err := awaitFailpoints(catching, n)
	if err == nil {
		err = requireStatements(points, s.Caught[name]...)
	}
	if err != nil {
		in.DidNot("did_not_stand", err.Error())
		return err
	}
	trap := trapAt(s, renamed(points, s.Caught[name]...))
	if len(trap.wanted) == 0 {
		trap = c.choose(points, s, patience)
	}
	caught, err := spring(holding, n, trap.Trap)
	if err != nil {
		release()
		if trap.Trace > 0 {
			c.endTrace(ctx, n, s)
		}
		c.recordAttempt(in.DidNot, s, trap, "")
		in.DidNot("did_not_stand", err.Error())
		return err
	}

	tracing = trap.Trace > 0
	limitHold(holding, in, release)
	var sources pointSources
	sources.learn(name, points)
	recordHeld(in, map[string][]string{name: {caught}}, &sources)
	c.recordAttempt(in.Saw, s, trap, caught)
	return nil
}

// awaitFailpoints lists the failpoints of a process, which may be starting.
func awaitFailpoints(ctx context.Context, n node.FailpointSetter) ([]failpoint.Point, error) {
	const retryInterval = 2 * time.Millisecond // it passes its first failpoints soon
	points, err := n.Failpoints(ctx)
	for err != nil && !errors.Is(err, capability.ErrUnsupported) && wait.Sleep(ctx, retryInterval) {
		points, err = n.Failpoints(ctx)
	}
	return points, err
}

// spring sets a trap until ctx ends, and returns where it has caught a goroutine.
func spring(ctx context.Context, n node.FailpointSetter, trap failpoint.Trap) (caught string, err error) {
	awaitHit, err := n.SetTrap(ctx, trap)
	if err != nil {
		return "", err
	}
	return awaitHit()
}

// endTrace learns what a trace has seen, and ends it by beginning another one that has no duration.
func (c *pointChooser) endTrace(ctx context.Context, n node.FailpointSetter, s freezeSettings) {
	ctx, cancel := context.WithTimeout(ctx, pointWait)
	defer cancel()
	points, err := n.Failpoints(ctx)
	if err != nil { // the process has ended, and the trace with it
		return
	}
	c.learn(s, points)
	if awaitHit, err := n.SetTrap(ctx, failpoint.Trap{Trace: time.Nanosecond}); err == nil {
		cancel()
		_, _ = awaitHit() // it has no failpoint to catch at
	}
}

// insideEvidence is the evidence of a hold whose operation has known functions.
type insideEvidence struct {
	// Inside is the operation, if a goroutine was caught in it.
	Inside string `json:"inside"`
	// Missed has the failpoints at which the trap was meant to catch, if it caught at none of them.
	Missed []string `json:"missed"`
	// Passes has, by operation, the failpoints that traces have shown since the last hold. Most of an operation runs
	// only after its hold is healed, and a heal has no evidence.
	Passes map[string][]string `json:"passes"`
}

// recordAttempt counts an attempt, and notes its [insideEvidence].
func (c *pointChooser) recordAttempt(note func(string, any), s freezeSettings, trap placedTrap, caught string) {
	if s.Inside == "" {
		return
	}
	if caught != "" {
		note("inside", s.During)
	}
	var missed []string
	if len(trap.wanted) > 0 && !slices.Contains(trap.wanted, caught) {
		missed = trap.wanted
		note("missed", missed)
	}
	if learned := c.count(s, caught, missed); len(learned) > 0 {
		note("passes", learned)
	}
}
