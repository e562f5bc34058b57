package fault

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/internal/lists"
)

// Impact says what a fault does to the cluster, such as which nodes are down. It is recorded in the history, so that
// checkers and reports can reason about faults that they do not know.
type Impact = history.Impact

// ActionKind defines one kind of fault action.
type ActionKind struct {
	About string
	// Needs are the capabilities that the fleet must have, and Asks those that the target must have.
	Needs, Asks []capability.Name
	// OnLinks says that the action applies to links instead of nodes.
	OnLinks bool
	// Settings is the type of the action's settings, for the reference. It may be nil.
	Settings reflect.Type
	// Operation says that the action is a single request, such as a leadership transfer. It has no impact on the
	// cluster's ability to serve, and there is nothing to undo.
	Operation bool
	// Maintenance says that the action is orderly, such as a graceful restart, so that reports do not count it as a
	// failure. Operation implies it, unless the impact is Held.
	Maintenance bool
	// Waits says that the action has no effect until some event, and that Do returns at that event. Its fault enters
	// the history only then, so that checkers excuse nothing while it waits. A [Director] can withdraw it meanwhile, by
	// healing it. If the event does not come, a director's fault ends without a trace. If it comes before the withdrawal,
	// the fault stays until it is healed again.
	Waits bool
	// Impact returns the impact of an action while it is in effect. It must be pure, and refuse unknown settings.
	Impact func(d Action) (Impact, error)
	// Do carries out the action through in, which undoes it when the fault is healed. Do returns nil once the effect
	// has been observed. After an error the fault is unconfirmed, but it is still healed.
	Do func(ctx context.Context, in *Injection, d Action) error
}

// ActionKinds are the kinds of fault actions that a run knows, by name.
type ActionKinds map[string]ActionKind

// Check returns an error if a fault has unknown actions, invalid settings, or nodes other than the given ones.
func (k ActionKinds) Check(f Fault, nodes []string) error {
	_, err := k.Impact(f, nodes)
	return err
}

// Needs returns the capabilities that the actions of a fault need.
func (k ActionKinds) Needs(f Fault) (needs []capability.Name) {
	for _, d := range f.Deeds {
		needs = append(append(needs, k[d.Kind].Needs...), k[d.Kind].Asks...)
	}
	return needs
}

// Impact validates a fault and adds up the impact of its actions.
func (k ActionKinds) Impact(f Fault, nodes []string) (sum Impact, err error) {
	if f.Name() == history.FHeal {
		return sum, fmt.Errorf("a fault cannot be called %q", history.FHeal)
	}
	if len(f.Deeds) == 0 {
		return sum, errors.New(`a fault needs at least one action in "deeds"`)
	}
	if f.Family == "" {
		return sum, errors.New(`a fault needs a "family"`)
	}
	for _, d := range f.Deeds {
		kind, ok := k[d.Kind]
		if !ok {
			return sum, fmt.Errorf("fault %s: unknown action %q; choose from %s",
				f.Name(), d.Kind, strings.Join(slices.Sorted(maps.Keys(k)), ", "))
		}
		if unknown := lists.Without(slices.Concat(d.Nodes, f.Nodes, control.Endpoints(d.Links)), nodes...); len(unknown) > 0 {
			return sum, fmt.Errorf("fault %s: %q is not a node of this cluster, which has %v", f.Name(), unknown[0], nodes)
		}
		for _, l := range d.Links {
			if l.From == l.To {
				return sum, fmt.Errorf("fault %s: there is no link %v", f.Name(), l)
			}
		}
		impact, err := kind.Impact(d)
		if err != nil {
			return sum, fmt.Errorf("fault %s: %s: %w", f.Name(), d.Kind, err)
		}
		if len(impact.Erased) == 0 && (slices.Contains(kind.Needs, capability.NodeWipe) ||
			slices.Contains(kind.Needs, capability.NodeRot)) {
			impact.Erased = impact.Down
		}
		sum = sum.And(withOutage(impact, kind.Needs))
	}
	return sum, nil
}

// withOutage infers from the capabilities that an action needs whether its nodes are killed, paused or unplugged. It
// changes nothing if the action says so itself.
func withOutage(t Impact, needs []capability.Name) Impact {
	switch {
	case len(t.Killed)+len(t.Paused)+len(t.Unplugged) > 0:
	case slices.Contains(needs, capability.NodeKill):
		t.Killed = t.Down
		if len(t.Unsynced) == 0 && slices.Contains(needs, capability.NodeDisk) {
			t.Unsynced = t.Down
		}
	case slices.Contains(needs, capability.NodePause):
		t.Paused = t.Down
	case slices.Contains(needs, capability.NodeUnplug):
		t.Unplugged = t.Down
	}
	return t
}
