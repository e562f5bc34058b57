package attach

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/wait"
)

// An attachedNode is a member of the running cluster. Its faults are the file's commands.
type attachedNode struct {
	fleet *fleet
	name  string
	id    string // as the member reported it at the start

	mu     sync.Mutex
	exited chan struct{} // sunder learns only of the exits that it causes
}

func (n *attachedNode) Name() string { return n.name }

// Addr returns the client address for every port, because the others are unknown.
func (n *attachedNode) Addr(string) string { return n.fleet.file.Nodes[n.name].addr }

func (n *attachedNode) Exited() <-chan struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.exited
}

func (n *attachedNode) end() {
	n.mu.Lock()
	defer n.mu.Unlock()
	select {
	case <-n.exited:
	default:
		close(n.exited)
	}
}

func (n *attachedNode) Kill(ctx context.Context) error {
	if err := n.inject(ctx, kill); err != nil {
		return err
	}
	n.end()
	return n.fleet.noteIfGone(ctx, entry{Fault: pause, Node: n.name})
}

func (n *attachedNode) Start(ctx context.Context) error {
	n.mu.Lock()
	n.exited = make(chan struct{})
	n.mu.Unlock()
	return errors.Join(n.heal(ctx, kill), n.heal(ctx, pause)) // a pause ends with its process
}

func (n *attachedNode) Pause(ctx context.Context) error  { return n.inject(ctx, pause) }
func (n *attachedNode) Resume(ctx context.Context) error { return n.heal(ctx, pause) }

func (e entry) same(other entry) bool { return e.Fault == other.Fault && e.Node == other.Node }

// commands returns the journal entry of a fault at this node, and its command do.
func (n *attachedNode) commands(name string) (e entry, do []string) {
	file := n.fleet.file
	e = entry{Fault: name, Node: n.name}
	do, _ = file.command(file.Faults[name].Do, n.name) // Read has validated all
	e.Undo, _ = file.command(file.Faults[name].Undo, n.name)
	e.Check, _ = file.command(file.Faults[name].Check, n.name)
	return e, do
}

// active returns the faults that may be active.
func (f *fleet) active() []entry {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.journal.Open)
}

// inject runs a fault's command, and returns once its check confirms the effect.
func (n *attachedNode) inject(ctx context.Context, name string) error {
	f, shell := n.fleet, n.fleet.tenant.shell
	e, do := n.commands(name)
	if len(do) == 0 {
		return fmt.Errorf("the file has no commands for %s: %w: %w", name, capability.ErrUnsupported, node.ErrNoEffect)
	}
	if slices.ContainsFunc(f.active(), e.same) {
		return nil
	}
	active, err := shell.isActive(ctx, e.Check)
	if active {
		err = errAlreadyActive.errorf("check succeeds before do has run")
	}
	if err == nil {
		err = f.admit(ctx, e)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", err, node.ErrNoEffect)
	}
	if err := shell.run(ctx, do); err != nil {
		return err // it may have acted all the same, so the entry stays
	}
	return shell.await(ctx, e.Check, true)
}

// admit writes a fault to the journal, if [fleet.guard] allows it.
func (f *fleet) admit(ctx context.Context, e entry) error {
	return f.guard(ctx, e.Node, func() error {
		f.journal.Open = append(f.journal.Open, e)
		return f.journal.save()
	})
}

// guard calls record, with f.mu held, unless the voters have changed or a fault at the member would leave a majority of
// them faulty. That includes members that do not answer for reasons of their own.
func (f *fleet) guard(ctx context.Context, member string, record func() error) error {
	faulty, active := []string{member}, f.active()
	others, err := f.spared(faulty, active)
	if err != nil {
		return err
	}
	if len(active) > 0 && !f.file.AllowMajority {
		// An active fault may have hit the leader. A Consul server forwards the request for the voters to the leader
		// that it knows, and waits for a paused one even after the next is elected. Healthy members would then count as
		// faulty, so first wait until one of them answers. If none does, the loop below finds that too.
		_ = f.atAny(ctx, others, func(ctx context.Context, n *attachedNode) error { return f.tenant.Ready(ctx, n) })
	}
	for _, n := range others {
		asking, cancel := context.WithTimeout(ctx, callTimeout) // it may be restarting
		err := wait.Retry(asking, retryInterval, func(ctx context.Context) error { return f.checkVoter(ctx, n) })
		cancel()
		if errors.Is(err, errVoters) {
			return err
		}
		if err != nil {
			faulty = append(faulty, n.name)
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.unrenewed != nil {
		return f.unrenewed
	}
	// A node that was healed meanwhile has not been asked, so it still counts as faulty.
	if _, err := f.spared(append(faulty, f.blocked...), append(active, f.journal.Open...)); err != nil {
		return err
	}
	return record()
}

// spared returns the nodes that are neither faulty nor hit by an active fault. It fails if they are too few.
func (f *fleet) spared(faulty []string, active []entry) ([]*attachedNode, error) {
	rest := slices.DeleteFunc(slices.Clone(f.nodes), func(n *attachedNode) bool {
		return slices.Contains(faulty, n.name) || slices.ContainsFunc(active, func(e entry) bool { return e.Node == n.name })
	})
	if !f.file.AllowMajority && len(rest) <= len(f.nodes)/2 {
		return nil, errMajority.errorf("%d of %d members would be faulty, and the file does not say allow_majority",
			len(f.nodes)-len(rest), len(f.nodes))
	}
	return rest, nil
}

// heal undoes a fault. After the last one, it waits until the node serves and votes: if that fails, the run ends.
func (n *attachedNode) heal(ctx context.Context, name string) error {
	f := n.fleet
	active := f.active()
	i := slices.IndexFunc(active, entry{Fault: name, Node: n.name}.same)
	if i < 0 {
		return nil
	}
	if err := f.undo(ctx, active[i]); err != nil {
		return err
	}
	err := wait.Retry(ctx, retryInterval, func(ctx context.Context) error {
		if len(f.active()) > 0 {
			return nil
		}
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		return f.checkVoter(ctx, n)
	})
	if err != nil {
		return fmt.Errorf("it has not recovered from %s: %w", name, err)
	}
	return nil
}

// follow copies the output of the command for logs until ctx ends. The command may end with the node's process.
func (n *attachedNode) follow(ctx context.Context, args []string, log io.Writer) {
	for {
		err := n.fleet.tenant.shell.stream(ctx, args, func(line string) { fmt.Fprintln(log, line) })
		if ctx.Err() != nil {
			return
		}
		fmt.Fprintf(log, "sunder: the command for logs has ended (%v), and is started again\n", err)
		if gaps, ok := log.(node.GapRecorder); ok {
			n.recordGap(ctx, gaps)
		}
		if !wait.Sleep(ctx, time.Second) {
			return
		}
	}
}

// recordGap notes that the command for logs has ended. That is expected only of a node that is faulty, be it by an
// external fault.
func (n *attachedNode) recordGap(ctx context.Context, gaps node.GapRecorder) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()

	hit := slices.ContainsFunc(n.fleet.active(), func(e entry) bool { return e.Node == n.name })
	if hit || n.fleet.checkVoter(ctx, n) != nil {
		gaps.Missed("the command for logs ended while its member was faulty", true)
		return
	}
	gaps.Missed("the command for logs ended although the member was serving; its output is in the node's log", false)
}
