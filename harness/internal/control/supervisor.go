package control

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/internal/nodelog"
	"github.com/sunder-dev/sunder/harness/node"
)

// drainTimeout limits the wait for the last output of an exited process.
const drainTimeout = 2 * time.Second

// nodeAction is an action on one node, such as [node.State].Enter.
type nodeAction = func(context.Context, node.Node) error

// startNode and killNode are the plain actions on a node.
func startNode(ctx context.Context, n node.Node) error { return n.Start(ctx) }
func killNode(ctx context.Context, n node.Node) error  { return n.Kill(ctx) }

// supervisor runs the process of one node. It combines the states that overlapping faults hold the node in, and reports
// exits that no fault caused.
type supervisor struct {
	name   string
	node   node.Node // set at launch, like output
	output io.Writer
	onExit func(node string)
	// beforeStart, if set, is called while the node has no process, just before it is restarted.
	beforeStart func(ctx context.Context)
	state       sharedState
	joiner      *joiner // nil unless the node was launched on probation

	// acting serializes the actions on the node. Callers hold it for all methods; see [nodeSet.each].
	acting sync.Mutex
	// damaged says that the node entered a state with [node.State].Repairs. If that fault was healed while another one
	// kept the node down, repair is the Leave function to restart it with.
	damaged bool
	repair  nodeAction
}

func newSupervisor(name string, onExit func(node string)) *supervisor {
	return &supervisor{name: name, onExit: onExit, state: sharedState{state: nodeState{process: &nodeProcess{}}}}
}

// watch waits in the background for the exit of the process that has just started.
func (s *supervisor) watch() {
	exited, p := s.node.Exited(), &nodeProcess{}
	s.state.update(func(n *nodeState) {
		n.process, n.exited = p, false
		p.exitExpected.Store(n.replaced()) // it may be removed or turned away, even before this point
	})
	go func() {
		<-exited
		unexpected := !p.exitExpected.Load() // read first: a fault that comes during the drain did not cause the exit
		if d, ok := s.node.(node.Drainer); ok {
			ctx, cancel := context.WithTimeout(context.Background(), drainTimeout)
			d.Drain(ctx)
			cancel()
		}
		before := s.state.update(func(n *nodeState) {
			if n.process == p {
				n.exited = unexpected
			}
		})
		if unexpected && !before.onProbation {
			s.onExit(s.name)
		}
	}()
}

func (s *supervisor) running() bool {
	select {
	case <-s.node.Exited():
		return false
	default:
		return true
	}
}

// start starts a new process, and forgets what the previous one logged.
func (s *supervisor) start(ctx context.Context, how nodeAction) error {
	if !s.running() {
		s.state.update(func(n *nodeState) {
			n.announced, n.claims = false, false
			n.rejections = nil
			n.members = 0
		})
		if tap, ok := s.output.(*nodelog.Tap); ok {
			tap.Reset()
		}
		if s.beforeStart != nil {
			s.beforeStart(ctx)
		}
	}
	if err := how(ctx, s.node); err != nil {
		return err
	}
	s.watch()
	return nil
}

// restart starts a new process and applies the states that faults hold the node in.
func (s *supervisor) restart(ctx context.Context, how nodeAction) error {
	if err := s.start(ctx, how); err != nil {
		return fmt.Errorf("restart: %w", err)
	}
	return s.reapply(ctx)
}

// reapply puts a new process into the states that faults hold the node in.
func (s *supervisor) reapply(ctx context.Context) error {
	states := make(map[string]node.State)
	for _, held := range s.state.get().holds {
		if held.OfProcess {
			states[held.Name] = held
		}
	}
	for _, name := range slices.Sorted(maps.Keys(states)) {
		if err := states[name].Enter(ctx, s.node); err != nil {
			return err
		}
	}
	return nil
}

// enter holds the node in a state for one more fault, and reports whether that changed the node.
func (s *supervisor) enter(ctx context.Context, state node.State) (changed bool, err error) {
	before := s.state.update(func(n *nodeState) {
		n.holds = append(slices.Clip(n.holds), state)
		if state.Ends {
			n.process.exitExpected.Store(true)
		}
	})
	if before.heldIn(state.Name) || before.killed() && (state.Ends || state.OfProcess) {
		return false, nil
	}
	err = state.Enter(ctx, s.node)
	s.damaged = s.damaged || state.Repairs
	if errors.Is(err, node.ErrNoEffect) {
		s.release(state)
	}
	return err == nil, err
}

// release removes one hold of a state, and returns the node's new state.
func (s *supervisor) release(state node.State) nodeState {
	s.state.update(func(n *nodeState) {
		if i := slices.IndexFunc(n.holds, func(held node.State) bool { return held.Name == state.Name }); i >= 0 {
			n.holds = slices.Concat(n.holds[:i], n.holds[i+1:])
		}
	})
	return s.state.get()
}

// leave releases the node on behalf of one fault. The node leaves the state unless another fault holds it there. If the
// node should now restart but is being replaced, leave reports that it must rejoin instead.
func (s *supervisor) leave(ctx context.Context, state node.State) (rejoin bool, err error) {
	switch now := s.release(state); {
	case now.heldIn(state.Name):
		return false, nil
	case state.Fatal:
		if err := state.Leave(ctx, s.node); err != nil || s.running() || now.unstartable() {
			return false, err
		}
		return s.bringBack(ctx, startNode)
	case state.Ends && !now.unstartable():
		if state.Repairs && !s.damaged { // another fault had killed the node first
			return s.bringBack(ctx, startNode)
		}
		return s.bringBack(ctx, state.Leave)
	case state.Repairs && s.damaged:
		s.repair = state.Leave
		return false, nil
	case state.Ends || state.OfProcess && now.killed():
		return false, nil
	}
	return false, state.Leave(ctx, s.node)
}

// bringBack restarts the node when no fault keeps it down any longer, or reports that it must rejoin instead. A pending
// repair replaces how.
func (s *supervisor) bringBack(ctx context.Context, how nodeAction) (rejoin bool, err error) {
	if s.repair != nil {
		how = s.repair
	}
	s.repair, s.damaged = nil, false
	if s.state.get().replaced() {
		return true, nil
	}
	return false, s.restart(ctx, how)
}

// revive restarts the node if it exited unexpectedly and no fault keeps it down.
func (s *supervisor) revive(ctx context.Context) error {
	if now := s.state.get(); now.unstartable() && !now.killed() { // it must still count as down
		return nil
	}
	if before := s.state.update(func(n *nodeState) { n.exited = false }); !before.exited || before.killed() {
		return nil
	}
	return s.restart(ctx, startNode)
}
