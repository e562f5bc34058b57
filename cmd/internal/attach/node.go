package attach

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness"
)

// A node is a member of the running cluster. Its faults are the file's commands.
type node struct {
	fleet *fleet
	name  string
	id    string // as the member reported it at the start

	mu     sync.Mutex
	exited chan struct{} // sunder learns only of the exits that it causes
}

func (n *node) Name() string { return n.name }

// Addr returns the client address for every port, because the others are unknown.
func (n *node) Addr(string) string { return n.fleet.file.Nodes[n.name].addr }

func (n *node) Exited() <-chan struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.exited
}

func (n *node) end() {
	n.mu.Lock()
	defer n.mu.Unlock()
	select {
	case <-n.exited:
	default:
		close(n.exited)
	}
}

func (n *node) Kill(ctx context.Context) error {
	if err := n.inject(ctx, kill); err != nil {
		return err
	}
	n.end()
	return n.fleet.mayBeGone(entry{Fault: pause, Node: n.name})
}

func (n *node) Start(ctx context.Context) error {
	n.mu.Lock()
	n.exited = make(chan struct{})
	n.mu.Unlock()
	return errors.Join(n.heal(ctx, kill), n.heal(ctx, pause)) // a pause ends with its process
}

func (n *node) Pause(ctx context.Context) error  { return n.inject(ctx, pause) }
func (n *node) Resume(ctx context.Context) error { return n.heal(ctx, pause) }

func (e entry) same(other entry) bool { return e.Fault == other.Fault && e.Node == other.Node }

// commands returns the journal entry of a fault at this node, and its command do.
func (n *node) commands(name string) (e entry, do []string) {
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
func (n *node) inject(ctx context.Context, name string) error {
	f, shell := n.fleet, n.fleet.tenant.shell
	e, do := n.commands(name)
	if len(do) == 0 {
		return fmt.Errorf("the file has no commands for %s: %w: %w", name, harness.ErrUnsupported, harness.ErrDidNothing)
	}
	if slices.ContainsFunc(f.active(), e.same) {
		return nil
	}
	acts, err := shell.acts(ctx, e.Check)
	if acts {
		err = errors.New("check succeeds before do has run")
	}
	if err == nil {
		err = f.admit(ctx, e)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", err, harness.ErrDidNothing)
	}
	if err := shell.run(ctx, do); err != nil {
		if ctx.Err() == nil { // a command that was cut short may well have acted
			err = errors.Join(err, f.mayBeGone(e))
		}
		return err
	}
	return shell.await(ctx, e.Check, true)
}

// admit writes a fault to the journal, unless the voters have changed or a majority of them would then be faulty. That
// includes members that do not answer for reasons of their own.
func (f *fleet) admit(ctx context.Context, e entry) error {
	faulty := map[string]bool{e.Node: true}
	for _, n := range f.nodes {
		if n.name == e.Node || slices.ContainsFunc(f.active(), func(e entry) bool { return e.Node == n.name }) {
			continue
		}
		asking, cancel := context.WithTimeout(ctx, callTimeout)
		err := retry(asking, func(ctx context.Context) error { return f.votes(ctx, n) }) // it may be restarting
		cancel()
		if errors.Is(err, errVoters) {
			return err
		}
		if err != nil {
			faulty[n.name] = true
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.unrenewed != nil {
		return f.unrenewed
	}
	for _, open := range f.journal.Open {
		faulty[open.Node] = true
	}
	if !f.file.AllowMajority && len(f.nodes)-len(faulty) <= len(f.nodes)/2 {
		return fmt.Errorf("%d of %d members would be faulty, and the file does not say allow_majority", len(faulty),
			len(f.nodes))
	}
	f.journal.Open = append(f.journal.Open, e)
	return f.journal.save()
}

// heal undoes a fault. After the last one, it waits until the node serves and votes: if that fails, the run ends.
func (n *node) heal(ctx context.Context, name string) error {
	f := n.fleet
	active := f.active()
	i := slices.IndexFunc(active, entry{Fault: name, Node: n.name}.same)
	if i < 0 {
		return nil
	}
	if err := f.undo(ctx, active[i]); err != nil {
		return err
	}
	err := retry(ctx, func(ctx context.Context) error {
		if len(f.active()) > 0 {
			return nil
		}
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		return f.votes(ctx, n)
	})
	if err != nil {
		return fmt.Errorf("it has not recovered from %s: %w", name, err)
	}
	return nil
}

// follow copies the output of the command for logs until ctx ends. The command may end with the node's process.
func (n *node) follow(ctx context.Context, args []string, log io.Writer) {
	for {
		err := n.fleet.tenant.shell.stream(ctx, args, func(line string) { fmt.Fprintln(log, line) })
		if ctx.Err() != nil {
			return
		}
		fmt.Fprintf(log, "sunder: the command for logs has ended (%v), and is started again\n", err)
		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Second):
		}
	}
}
