package nemesis

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// The sets of target selectors that families offer.
var (
	anyNodes         = []string{selector.One, selector.Leader, selector.Minority, selector.Majority, selector.All}
	anyNodesOrHolder = append(slices.Clone(anyNodes), selector.Holder)
	atMostMinority   = []string{selector.One, selector.Leader, selector.Minority}
	singleNode       = []string{selector.One, selector.Leader}
)

// A chooser returns the next fault, or nil if the view allows none. It randomizes an empty variant or selector.
type chooser func(r *rand.Rand, v fault.View, variant, sel string) *fault.Fault

// nemesis is a [Family].New.
func (choose chooser) nemesis(variant, sel string) fault.Nemesis {
	return nemesisFunc(func(r *rand.Rand, v fault.View) *fault.Fault { return choose(r, v, variant, sel) })
}

// newFamily completes f with a function that chooses its faults. A family that can hit any one node can also hit a
// follower. The sets above lack that selector, because it is never chosen at random.
func newFamily(f Family, choose chooser) Family {
	if i := slices.Index(f.Selectors, selector.Leader); i >= 0 && slices.Contains(f.Selectors, selector.One) {
		f.Selectors = slices.Insert(slices.Clone(f.Selectors), i+1, selector.Follower)
	}
	f.New = choose.nemesis
	return f
}

// nodeFamily completes a family whose faults apply its only action to the selected nodes that are up. The function
// settings returns the action's settings, and is nil if there are none.
func nodeFamily(name string, f Family, settings func(r *rand.Rand, variant string) any) Family {
	kind := slices.Collect(maps.Keys(f.Deeds))[0]
	return newFamily(f, func(r *rand.Rand, v fault.View, variant, sel string) *fault.Fault {
		if f.Variants != nil {
			variant = random.Or(r, variant, f.Variants)
		}
		sel = selector.Choose(r, v, sel, f.Selectors)
		var with any
		if settings != nil {
			with = settings(r, variant)
		}
		return nodeFault(name, variant, sel, running(r, v, sel), kind, with)
	})
}

// linkFamily completes a family whose faults apply its only action to all links of the selected nodes, with fixed
// settings for each variant.
func linkFamily[S any](name string, f Family, settings map[string]S) Family {
	kind := slices.Collect(maps.Keys(f.Deeds))[0]
	f.Selectors = anyNodesOrHolder
	return newFamily(f, func(r *rand.Rand, v fault.View, variant, sel string) *fault.Fault {
		sel, variant = selector.Choose(r, v, sel, f.Selectors), random.Or(r, variant, f.Variants)
		return linkFault(v, name, variant, sel, selector.Nodes(r, v, sel), kind, settings[variant])
	})
}

// running returns the selected nodes that are up.
func running(r *rand.Rand, v fault.View, sel string) []string {
	return selector.Up(v, selector.Nodes(r, v, sel))
}

// reachable returns the selected nodes that are up and that clients can reach.
func reachable(r *rand.Rand, v fault.View, sel string) []string {
	return selector.Without(running(r, v, sel), v.Stranded)
}

// nodeFault returns a fault of one action on nodes, or nil if there are no nodes. The settings may be nil.
func nodeFault(family, variant, sel string, nodes []string, kind string, settings any) *fault.Fault {
	if len(nodes) == 0 {
		return nil
	}
	d := fault.Action{Kind: kind, Nodes: nodes}
	if settings != nil {
		d.With, _ = json.Marshal(settings) // plain data always marshals
	}
	return &fault.Fault{Family: family, Variant: variant, Selector: sel, Nodes: nodes, Deeds: []fault.Action{d}}
}

// linkFault returns a fault of one action on all links of nodes, or nil if none of the links is in use.
func linkFault(v fault.View, family, variant, sel string, nodes []string, kind string, settings any) *fault.Fault {
	links := selector.Around(v, nodes)
	if !selector.InUse(v, links) {
		return nil
	}
	f := nodeFault(family, variant, sel, nodes, kind, settings)
	f.Deeds[0].Nodes, f.Deeds[0].Links = nil, links
	return f
}

// noSettings is the settings type of an action that has none.
type noSettings = struct{}

// nodeAction completes an action on nodes whose settings have type S. The function impact also validates them.
func nodeAction[S any](
	kind fault.ActionKind, impact func(nodes []string, s S) (history.Impact, error),
	do func(ctx context.Context, in *fault.Injection, nodes []string, s S) error,
) fault.ActionKind {
	parse := func(d fault.Action) (S, error) {
		s, err := fault.Settings[S](d)
		if err == nil && (len(d.Nodes) == 0 || len(d.Links) > 0) {
			err = errors.New("the action needs at least one node, and no links")
		}
		return s, err
	}
	kind.Settings = reflect.TypeFor[S]()
	kind.Impact = func(d fault.Action) (history.Impact, error) {
		s, err := parse(d)
		if err != nil {
			return history.Impact{}, err
		}
		return impact(d.Nodes, s)
	}
	kind.Do = func(ctx context.Context, in *fault.Injection, d fault.Action) error {
		s, err := parse(d)
		if err != nil {
			return err
		}
		return do(ctx, in, d.Nodes, s)
	}
	return kind
}

// down is the impact of an action that only stops nodes from serving.
func down[S any](nodes []string, _ S) (history.Impact, error) {
	return history.Impact{Down: nodes}, nil
}

func exactlyOne(nodes []string) error {
	if len(nodes) != 1 {
		return fmt.Errorf("the action needs exactly one node, got %d", len(nodes))
	}
	return nil
}

// holdAction returns an action that keeps nodes in a state in which they do not serve.
func holdAction(about string, need capability.Name, s node.State) fault.ActionKind {
	return nodeAction(fault.ActionKind{About: about, Needs: []capability.Name{need}}, down,
		func(ctx context.Context, in *fault.Injection, nodes []string, _ noSettings) error {
			return in.Hold(ctx, s, nodes...)
		})
}

var errNeedsLinks = errors.New("the action needs at least one link, and no nodes")

// linkAction returns an action that impairs links. The function how validates the settings and converts them.
func linkAction[S any](
	about string, need capability.Name, impact func([]node.Link) history.Impact,
	how func(S) (node.Impairment, error),
) fault.ActionKind {
	parse := func(d fault.Action) (node.Impairment, error) {
		settings, err := fault.Settings[S](d)
		if err != nil {
			return node.Impairment{}, err
		}
		if len(d.Links) == 0 || len(d.Nodes) > 0 {
			return node.Impairment{}, errNeedsLinks
		}
		return how(settings)
	}
	return fault.ActionKind{
		About:    about,
		Needs:    []capability.Name{need},
		OnLinks:  true,
		Settings: reflect.TypeFor[S](),
		Impact: func(d fault.Action) (history.Impact, error) {
			_, err := parse(d)
			return impact(d.Links), err
		},
		Do: func(ctx context.Context, in *fault.Injection, d fault.Action) error {
			i, err := parse(d)
			if err != nil {
				return err
			}
			return in.Impair(ctx, i, d.Links...)
		},
	}
}

// unsupported is the error for a node that lacks an optional interface.
func unsupported(feature string) error {
	return fmt.Errorf("this fleet cannot %s: %w", feature, capability.ErrUnsupported)
}
