package attach

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis"
)

// external is the nemesis of a run whose faults something else injects.
const external = "external"

// operations are the built-in families that are requests to a member, and need no commands.
var operations = []string{"move-leader", "compact", "defragment", "snapshot"}

// reserved are the names that a file's faults cannot have.
var reserved = append(
	[]string{external, "none", "random-faults", "watch", "swarm", "mix", "deep", history.FHeal}, operations...)

// families returns the faults that a run can name: those of the file, and the operations.
func (f *File) families() nemesis.Families {
	builtin, all := nemesis.Default(), nemesis.Families{}
	for _, name := range operations {
		all[name] = builtin[name]
	}
	selectors := []string{"one", "leader", "minority"}
	if f.AllowMajority {
		selectors = append(selectors, "majority", "all")
	}
	offered := append(slices.Clip(selectors), "follower") // never chosen at random
	for name := range f.Faults {
		kinds := builtin[name].Deeds // those of kill and pause call the node's methods
		if name != kill && name != pause {
			kinds = fault.ActionKinds{name: f.action(name)}
		}
		all[name] = nemesis.Family{Selectors: offered, Deeds: kinds, New: func(_, selector string) fault.Nemesis {
			return chooser{name, selector, selectors, builtin[kill]}
		}}
	}
	return all
}

// faultNames returns the names in a value of --nemesis, without their variants, selectors and timing.
func faultNames(spec string) (names []string) {
	for item := range strings.SplitSeq(strings.ReplaceAll(spec, "+", ","), ",") {
		names = append(names, item[:strings.IndexAny(item+":", ":@=")])
	}
	return names
}

// A chooser chooses the nodes of a fault as kill does.
type chooser struct {
	name, selector string
	selectors      []string
	kill           nemesis.Family
}

func (c chooser) Next(r *rand.Rand, v fault.View) *fault.Fault {
	if c.selector == "" {
		c.selector = c.selectors[r.IntN(len(c.selectors))]
	}
	f := c.kill.New("", c.selector).Next(r, v)
	if f != nil {
		f.Family, f.Deeds[0].Kind = c.name, c.name
	}
	return f
}

// action returns the fault action that runs the commands of a fault.
func (f *File) action(name string) fault.ActionKind {
	impact := f.Faults[name].Impact
	state := node.State{
		Name: name, Serves: impact != down,
		Enter: func(ctx context.Context, n node.Node) error { return n.(*attachedNode).inject(ctx, name) },
		Leave: func(ctx context.Context, n node.Node) error { return n.(*attachedNode).heal(ctx, name) },
	}
	return fault.ActionKind{
		Impact: func(d fault.Action) (history.Impact, error) {
			if len(d.Nodes) == 0 || len(d.Links)+len(d.With) > 0 {
				return history.Impact{}, errors.New("the action needs nodes, and nothing else")
			}
			switch links := f.linksOf(d.Nodes); impact {
			case down:
				return history.Impact{Down: d.Nodes}, nil
			case degraded:
				return history.Impact{Lossy: links, Slow: links}, nil
			default:
				return history.Impact{Cut: links}, nil
			}
		},
		Do: func(ctx context.Context, in *fault.Injection, d fault.Action) error {
			return in.Hold(ctx, state, d.Nodes...)
		},
	}
}

// linksOf returns all links to and from some nodes.
func (f *File) linksOf(nodes []string) (links []node.Link) {
	for _, from := range f.names() {
		for _, to := range f.names() {
			if from != to && (slices.Contains(nodes, from) || slices.Contains(nodes, to)) {
				links = append(links, node.Link{From: from, To: to})
			}
		}
	}
	return links
}
