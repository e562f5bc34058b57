package control

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
)

// Injection implements fault.Injection, which describes it.
type Injection struct {
	cluster  *Cluster
	evidence evidence

	mu    sync.Mutex
	undo  []func(context.Context) error
	ended time.Time
}

// NewInjection returns an injection into the cluster that has done nothing yet.
func (c *Cluster) NewInjection() *Injection {
	return &Injection{cluster: c, evidence: evidence{facts: map[string]any{}}}
}

// Node returns a node to act on.
func (in *Injection) Node(name string) node.Node { return in.cluster.Node(name) }

// Fleet returns the fleet that runs the cluster.
func (in *Injection) Fleet() node.Fleet { return in.cluster.Fleet }

// Target returns the system under test.
func (in *Injection) Target() target.Target { return in.cluster.Target }

// Members returns the current members of the cluster.
func (in *Injection) Members() []string { return in.cluster.Members() }

// Member implements fault.Injection.Member.
func (in *Injection) Member(name string) node.Member { return in.cluster.reconfig.member(name) }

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

// Saw implements fault.Injection.Saw.
func (in *Injection) Saw(what string, seen any) { in.evidence.noteEffect(what, seen, true) }

// DidNot implements fault.Injection.DidNot.
func (in *Injection) DidNot(what string, seen any) { in.evidence.noteEffect(what, seen, false) }

// CameTo implements fault.Injection.CameTo.
func (in *Injection) CameTo(lesser string) { in.evidence.degrade(lesser) }

// OnlyAcknowledged implements fault.Injection.OnlyAcknowledged.
func (in *Injection) OnlyAcknowledged() {
	in.evidence.mu.Lock()
	defer in.evidence.mu.Unlock()
	in.evidence.acknowledged = true
}

// Ended implements fault.Injection.Ended.
func (in *Injection) Ended() {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.ended = time.Now()
}

// SinceEnded returns the time since the call of Ended, or 0 if there was none.
func (in *Injection) SinceEnded() time.Duration {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.ended.IsZero() {
		return 0
	}
	return time.Since(in.ended)
}

// Pin implements fault.Injection.Pin.
func (in *Injection) Pin(setting string, value json.RawMessage) { in.evidence.pin(setting, value) }

// PauseClients implements fault.Injection.PauseClients.
func (in *Injection) PauseClients(ctx context.Context) {
	gate := &in.cluster.Calls
	in.OnHeal(func(context.Context) error {
		gate.closed.Add(-1)
		return nil
	})
	gate.closed.Add(1)
	ctx, cancel := context.WithTimeout(ctx, callsTimeout)
	defer cancel()
	for gate.inside.Load() > 0 && wait.Sleep(ctx, time.Millisecond) {
	}
	in.Saw("calls_in_flight", gate.inside.Load())
}

// RestrictClients implements fault.Injection.RestrictClients.
func (in *Injection) RestrictClients(f string) {
	gate := &in.cluster.Calls
	in.OnHeal(func(context.Context) error {
		gate.only.CompareAndSwap(&f, nil)
		return nil
	})
	gate.only.Store(&f)
	in.Saw("only_calls", f)
}

// BeginAction attributes further evidence to the fault's action with this index.
func (in *Injection) BeginAction(i int) {
	e := &in.evidence
	e.mu.Lock()
	defer e.mu.Unlock()
	e.action = i
}

// Summary returns the evidence as the fields of a history event.
func (in *Injection) Summary() (history.FaultEvent, error) {
	e := &in.evidence
	e.mu.Lock()
	defer e.mu.Unlock()
	facts, err := json.Marshal(e.facts)
	return history.FaultEvent{
		Evidence: facts, Nothing: e.idle && !e.acted, Lesser: e.degradedTo, Acknowledged: e.acknowledged, Pinned: e.pinned,
	}, err
}

// InjectTimeout limits the injection of one fault, and each change of flapping links.
const InjectTimeout = 10 * time.Second
