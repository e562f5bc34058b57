package harness

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"
)

// Injection is the injection of one fault. It provides the means to apply the fault, collects evidence of its effect,
// and keeps a stack of functions that undo it. Each of these is pushed before the action that it undoes, so that an
// action that fails halfway is undone too.
//
// Most fault actions hold nodes in a state ([Injection.Hold]) or impair links ([Injection.Impair]). These two methods
// take care of overlapping faults, of undoing and of evidence. Any other action calls [Injection.OnHeal] first, then
// acts, and then reports the observed effect with [Injection.Saw].
type Injection struct {
	cluster  *Cluster
	evidence evidence

	mu   sync.Mutex
	undo []func(context.Context) error
}

// NewInjection returns an injection into the cluster that has done nothing yet.
func (c *Cluster) NewInjection() *Injection {
	return &Injection{cluster: c, evidence: evidence{facts: map[string]any{}}}
}

// Node returns a node to act on.
func (in *Injection) Node(name string) Node { return in.cluster.Node(name) }

// Fleet returns the fleet that runs the cluster.
func (in *Injection) Fleet() Fleet { return in.cluster.nodes.fleet }

// Target returns the system under test.
func (in *Injection) Target() Target { return in.cluster.nodes.target }

// SetMembers records the members of the cluster. The run does not wait for other nodes, and faults do not select them.
// An action that changes the membership calls it once the cluster has agreed to the change.
func (in *Injection) SetMembers(nodes ...string) error {
	return in.cluster.nodes.members.update(func([]string) []string { return nodes })
}

// Members returns the current members of the cluster.
func (in *Injection) Members() []string { return in.cluster.Members() }

// OnHeal registers a function that undoes an action. It runs once, even if the action failed.
func (in *Injection) OnHeal(undo func(context.Context) error) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.undo = append(in.undo, undo)
}

// Heal calls all undo functions in reverse order, even if some fail. A second call does nothing.
func (in *Injection) Heal(ctx context.Context) error {
	in.mu.Lock()
	stack := in.undo
	in.undo = nil
	in.mu.Unlock()
	var errs []error
	for _, undo := range slices.Backward(stack) {
		errs = append(errs, undo(ctx))
	}
	return errors.Join(errs...)
}

// Saw records evidence of the fault's effect under a key. The value is stored as JSON. A fault without evidence is not
// confirmed.
func (in *Injection) Saw(what string, seen any) { in.evidence.noteEffect(what, seen, true) }

// DidNot records evidence that an action had no effect. Also use it for a harmless action whose effect no node
// confirms.
func (in *Injection) DidNot(what string, seen any) { in.evidence.noteEffect(what, seen, false) }

// CameTo records that the fault degraded to a simpler one, such as a plain kill. It still counts as a fault, but a run
// in which all faults of a family degraded has not tested that family.
func (in *Injection) CameTo(lesser string) { in.evidence.degrade(lesser) }

// Evidence returns the recorded evidence as a JSON object.
func (in *Injection) Evidence() (json.RawMessage, error) {
	summary, err := in.evidence.summary()
	return summary.Evidence, err
}

// DidNothing reports whether the fault certainly had no effect.
func (in *Injection) DidNothing() bool {
	summary, _ := in.evidence.summary() // the error concerns only the JSON
	return summary.Nothing
}
