package fault

import (
	"context"
	"encoding/json"

	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// Injection is the injection of one fault. It provides the means to apply the fault, collects evidence of its effect,
// and keeps a stack of functions that undo it. Each of these is pushed before the action that it undoes, so that an
// action that fails halfway is undone too.
//
// Most fault actions hold nodes in a state ([Injection.Hold]) or impair links ([Injection.Impair]). These two methods
// take care of overlapping faults, of undoing and of evidence. Any other action calls [Injection.OnHeal] first, then
// acts, and then reports the observed effect with [Injection.Saw].
type Injection control.Injection

func (in *Injection) impl() *control.Injection { return (*control.Injection)(in) }

// ErrAlreadyDown is returned by [Injection.Hold] if other faults have already taken all of the nodes down.
var ErrAlreadyDown = control.ErrAlreadyDown

// ErrNoConnection is the error of [Injection.Impair] if it should hold or reset a connection, but found none in use.
var ErrNoConnection = control.ErrNoConnection

// Node returns a node to act on.
func (in *Injection) Node(name string) node.Node { return in.impl().Node(name) }

// Fleet returns the fleet that runs the cluster.
func (in *Injection) Fleet() node.Fleet { return in.impl().Fleet() }

// Target returns the system under test.
func (in *Injection) Target() target.Target { return in.impl().Target() }

// Members returns the current members of the cluster.
func (in *Injection) Members() []string { return in.impl().Members() }

// Member returns a node as the other members know it.
func (in *Injection) Member(name string) node.Member { return in.impl().Member(name) }

// Hold holds nodes in a state until the fault is healed. It fails if that changes none of the nodes, because they are
// in the state already or have no process.
func (in *Injection) Hold(ctx context.Context, s node.State, nodes ...string) error {
	return in.impl().Hold(ctx, s, nodes...)
}

// Stop shuts nodes down gracefully until the fault is healed. It kills those that take too long, as a service manager
// does.
func (in *Injection) Stop(ctx context.Context, nodes ...string) error {
	return in.impl().Stop(ctx, nodes...)
}

// RestartIfExits says that the action gives a node's current process a reason to exit. If it does, even after the heal,
// the node is restarted. The exit is still recorded, and the checkers judge it by the action's impact.
func (in *Injection) RestartIfExits(name string) { in.impl().RestartIfExits(name) }

// Impair impairs links until the fault is healed, in addition to the impairments of other faults. It returns once the
// effect is confirmed on every link that has a sender: by the fleet's counters or, for a delay, by measurement. A held
// or reset connection is confirmed on at least one link.
func (in *Injection) Impair(ctx context.Context, i node.Impairment, links ...node.Link) error {
	return in.impl().Impair(ctx, i, links...)
}

// Flap repeatedly cuts and restores links, all together, until the fault is healed. It returns once every link that
// has a sender has dropped some traffic.
func (in *Injection) Flap(ctx context.Context, f node.Flap, links ...node.Link) error {
	return in.impl().Flap(ctx, f, links...)
}

// Replace kills a node and removes it from the cluster, as operators do with a dead machine. When the fault is healed,
// the node rejoins with an empty disk as a new member. Only one node is replaced at a time. The remaining members must
// be a majority of all nodes, and one of them must run the version that was launched.
func (in *Injection) Replace(ctx context.Context, name string) error {
	return in.impl().Replace(ctx, name)
}

// ReplaceRunning is like [Injection.Replace], but removes the node while it runs, and kills it shortly afterwards.
func (in *Injection) ReplaceRunning(ctx context.Context, name string) error {
	return in.impl().ReplaceRunning(ctx, name)
}

// RunVersion restarts nodes with another version of the server until the fault is healed, and returns once they report
// that version. At least one member keeps the launched version, because a fully upgraded cluster may reject older
// members.
func (in *Injection) RunVersion(ctx context.Context, version string, nodes ...string) error {
	return in.impl().RunVersion(ctx, version, nodes...)
}

// Upgrade restarts a member with another version for the rest of the run, as one step of a rolling upgrade or
// downgrade. It returns once the member runs that version.
func (in *Injection) Upgrade(ctx context.Context, version, node string) error {
	return in.impl().Upgrade(ctx, version, node)
}

// PauseClients keeps the clients from beginning calls until the fault is healed, and waits briefly for the calls in
// flight. Canaries go on reading, and open watches stay open.
func (in *Injection) PauseClients(ctx context.Context) { in.impl().PauseClients(ctx) }

// RestrictClients lets the clients begin only calls of the operation f, such as "delete", until the fault is healed or
// another one restricts them. The clients of a workload without that operation pause.
func (in *Injection) RestrictClients(f string) { in.impl().RestrictClients(f) }

// Pin adds a setting to the current action in the run's schedule. An action that decides something while it runs, such
// as the failpoint at which it stops a node, pins the result so that a replay does the same.
func (in *Injection) Pin(setting string, value json.RawMessage) { in.impl().Pin(setting, value) }

// OnHeal registers a function that undoes an action. It runs once, even if the action failed.
func (in *Injection) OnHeal(undo func(context.Context) error) { in.impl().OnHeal(undo) }

// Heal calls all undo functions in reverse order, even if some fail. A second call does nothing.
func (in *Injection) Heal(ctx context.Context) error { return in.impl().Heal(ctx) }

// Saw records evidence of the fault's effect under a key. The value is stored as JSON. A fault without evidence is not
// confirmed.
func (in *Injection) Saw(what string, seen any) { in.impl().Saw(what, seen) }

// DidNot records evidence that an action had no effect. Also use it for a harmless action whose effect no node
// confirms.
func (in *Injection) DidNot(what string, seen any) { in.impl().DidNot(what, seen) }

// CameTo records that the fault degraded to a simpler one, such as a plain kill. It still counts as a fault, but a run
// in which all faults of a family degraded has not tested that family.
func (in *Injection) CameTo(lesser string) { in.impl().CameTo(lesser) }

// OnlyAcknowledged records that the fault is a request whose effect was not observed. Reports do not call it confirmed.
func (in *Injection) OnlyAcknowledged() { in.impl().OnlyAcknowledged() }

// Ended records that the effect of an action is over before its heal. It is ignored if the fault has other actions.
func (in *Injection) Ended() { in.impl().Ended() }

// Evidence returns the recorded evidence as a JSON object.
func (in *Injection) Evidence() (json.RawMessage, error) {
	summary, err := in.impl().Summary()
	return summary.Evidence, err
}

// DidNothing reports whether the fault certainly had no effect.
func (in *Injection) DidNothing() bool {
	summary, _ := in.impl().Summary() // the error concerns only the JSON
	return summary.Nothing
}
