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

// operationWait is how long an operation has to reach an armed failpoint, beyond the time that it needs to begin.
const operationWait = 600 * time.Millisecond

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
	in.OnHeal(func(context.Context) error {
		release()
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
	caught, err := trapOnce(holding, n, trap.Trap)
	if err != nil {
		c.recordAttempt(in.DidNot, s, trap, "")
		in.DidNot("did_not_stand", err.Error())
		return err
	}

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

// insideEvidence is the evidence of a hold whose operation has known functions.
type insideEvidence struct {
	// Inside is the operation, if a goroutine was caught in it.
	Inside string `json:"inside"`
	// Missed has the failpoints at which the trap was meant to catch, if it caught at none of them.
	Missed []string `json:"missed"`
	// Passes has, by operation, failpoints that it was seen to pass. Only earlier releases recorded those.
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
	c.count(s, caught, missed)
}
