package harness

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
)

// Injection is the injection of one fault. It provides the means to bring the fault about, collects evidence that the
// fault has an effect, and keeps a stack of functions that undo it. Each of these functions is pushed before the
// action that it undoes, so that an action that fails halfway is undone too.
//
// Most kinds of deeds keep nodes in a state ([Injection.Hold]) or impair links ([Injection.Impair]). These two
// methods take care of overlapping faults, of undoing and of evidence. Any other kind of deed calls
// [Injection.OnHeal] first, then acts, and then reports the effect that it has observed with [Injection.Saw].
type Injection struct {
	cluster *Cluster

	mu       sync.Mutex
	heals    []func(context.Context) error
	evidence map[string]any
	deed     int  // the number of the deed that is being done, from 0
	acted    bool // some deed did something, or may have
	idle     bool // some deed is known to have done nothing
	lesser   string
}

// NewInjection returns an injection into the cluster that has done nothing yet.
func (c *Cluster) NewInjection() *Injection {
	return &Injection{cluster: c, evidence: map[string]any{}}
}

// Node returns a node to act on.
func (in *Injection) Node(name string) Node { return in.cluster.Node(name) }

// Fleet returns the fleet that the cluster is on.
func (in *Injection) Fleet() Fleet { return in.cluster.fleet }

// Target returns the target that the cluster is of.
func (in *Injection) Target() Target { return in.cluster.target }

// SetMembers records who is a member of the cluster from now on: those that are not are neither waited for nor aimed
// at. A deed that changes the membership calls it once the cluster has agreed to the change.
func (in *Injection) SetMembers(nodes ...string) error { return in.cluster.setMembers(nodes) }

// Members returns who is a member of the cluster now.
func (in *Injection) Members() []string { return in.cluster.Members() }

// OnHeal pushes an undoing. It is called once, and must bear that although the deed failed.
func (in *Injection) OnHeal(undo func(context.Context) error) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.heals = append(in.heals, undo)
}

// Saw adds to the evidence that the fault acts. What was seen is written as JSON. A fault without evidence is not
// confirmed.
func (in *Injection) Saw(what string, seen any) {
	in.mu.Lock()
	in.acted = true
	in.mu.Unlock()
	in.note(what, seen)
}

// CameTo records that the fault is a lesser one than its name promises, such as a kill: it counts, but a run in which
// all faults of a family do proves nothing about that family.
func (in *Injection) CameTo(lesser string) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.lesser = lesser
}

// DidNot adds evidence that a deed did nothing. It is also used if no node confirms that the deed was done, and the
// cluster loses nothing in either case.
func (in *Injection) DidNot(what string, seen any) {
	in.mu.Lock()
	in.idle = true
	in.mu.Unlock()
	in.note(what, seen)
}

// note adds to the evidence, each deed's under names of its own.
func (in *Injection) note(what string, seen any) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.deed > 0 {
		what = fmt.Sprintf("%s_%d", what, in.deed+1)
	}
	in.evidence[what] = seen
}

// next says that the next deed of the fault is done from here on.
func (in *Injection) next(deed int) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.deed = deed
}

// Heal undoes everything, last in first out, whatever of it fails. A second call has nothing left
// to undo.
func (in *Injection) Heal(ctx context.Context) error {
	in.mu.Lock()
	heals := in.heals
	in.heals = nil
	in.mu.Unlock()
	var errs []error
	for _, undo := range slices.Backward(heals) {
		errs = append(errs, undo(ctx))
	}
	return errors.Join(errs...)
}

// Evidence returns what was seen of the fault, as JSON.
func (in *Injection) Evidence() (json.RawMessage, error) {
	in.mu.Lock()
	defer in.mu.Unlock()
	return json.Marshal(in.evidence)
}

// DidNothing reports whether the fault is known to have done nothing at all.
func (in *Injection) DidNothing() bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.idle && !in.acted
}

// Hold holds nodes in a state until the fault is healed. If all of them were in it already, or had no process, the
// fault did not happen.
func (in *Injection) Hold(ctx context.Context, s State, nodes ...string) error {
	held := nodes
	in.OnHeal(func(ctx context.Context) error { return in.cluster.leave(ctx, s, held) })
	hit, err := in.cluster.enter(ctx, s, nodes)
	held = without(nodes, hit.idle)
	in.note(s.Name, hit.nodes)
	if err == nil {
		if down := without(nodes, slices.Concat(hit.nodes, hit.idle)); len(down) > 0 {
			in.note("already_down", down)
		}
		if len(hit.idle) > 0 {
			in.note("nothing_done", hit.idle)
		}
	}
	in.mu.Lock()
	if len(hit.nodes) == 0 && hit.sure {
		in.idle = true
	} else {
		in.acted = true
	}
	in.mu.Unlock()
	if err == nil && len(hit.nodes) == 0 {
		if s.Serves {
			return fmt.Errorf("%v were all in that state already: %s", nodes, s.Name)
		}
		return fmt.Errorf("%v were all %w", nodes, ErrDownAlready)
	}
	return err
}
