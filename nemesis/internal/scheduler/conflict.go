package scheduler

import (
	"slices"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// keepsQuorum reports whether clients still reach a quorum if f joins the active faults.
func (c Catalogue) keepsQuorum(v fault.View, f *fault.Fault) bool {
	impact := c.impact(f.Deeds...)
	for _, other := range v.Active {
		impact = impact.And(c.impact(other.Fault.Deeds...))
	}
	return impact.Served(v.Nodes)
}

// onlyOperations reports whether a fault consists only of operations, which leave nothing to heal.
func (c Catalogue) onlyOperations(f *fault.Fault) bool {
	return !slices.ContainsFunc(f.Deeds, func(d fault.Action) bool { return !c.Actions[d.Kind].Operation })
}

// redundant reports whether an active fault of the same family already hits the same nodes.
func redundant(v fault.View, f *fault.Fault) bool {
	return slices.ContainsFunc(v.Active, func(other fault.Active) bool {
		return other.Fault.Selector != everyLink && other.Fault.Family == f.Family && slices.Equal(other.Fault.Nodes, f.Nodes)
	})
}

// races reports whether f would interfere with a fault that is being injected or healed. A process cannot be paused
// while it is killed or started, a delay cannot be measured while another one changes, and nothing can be observed on
// the links of a node that is being unplugged.
func (c Catalogue) races(v fault.View, f *fault.Fault) bool {
	return slices.ContainsFunc(v.Active, func(other fault.Active) bool {
		return other.Changing && c.anyPair(f, &other.Fault, func(a, b effect) bool {
			return a.sharesNode(b) || a.delays && b.delays || a.unplugsLinkOf(b) || b.unplugsLinkOf(a)
		})
	})
}

// pausesSlowDisk reports whether f would pause a node with a slow disk. A process that is blocked on its disk stops
// only after the call returns.
func (c Catalogue) pausesSlowDisk(v fault.View, f *fault.Fault) bool {
	return slices.ContainsFunc(v.Active, func(other fault.Active) bool {
		return c.anyPair(f, &other.Fault, func(a, b effect) bool { return a.pauses && b.slowsDisk && a.sharesNode(b) })
	})
}

// anyPair reports whether an action of f and an action of g satisfy match.
func (c Catalogue) anyPair(f, g *fault.Fault, match func(a, b effect) bool) bool {
	return slices.ContainsFunc(c.effects(f), func(a effect) bool {
		return slices.ContainsFunc(c.effects(g), func(b effect) bool { return match(a, b) })
	})
}

func (e effect) sharesNode(other effect) bool {
	return slices.ContainsFunc(e.Nodes, func(n string) bool { return slices.Contains(other.Nodes, n) })
}

func (e effect) unplugsLinkOf(other effect) bool {
	return e.unplugs && slices.ContainsFunc(other.Links, func(l node.Link) bool {
		return slices.Contains(e.Nodes, l.From) || slices.Contains(e.Nodes, l.To)
	})
}

// observable reports whether the effect of f on links can be confirmed. A cut link shows no further loss or delay,
// and a delay cannot be measured on a throttled or flapping link. Nor may f mask a fault that is not yet confirmed.
// A stalled link may show nothing either, because it is held as a whole if it has no connection.
func (c Catalogue) observable(v fault.View, f *fault.Fault) bool {
	cut, jittery, stalled := make(map[node.Link]bool), make(map[node.Link]bool), make(map[node.Link]bool)
	apply := func(f *fault.Fault) {
		for _, e := range c.effects(f) {
			for _, l := range e.Links {
				cut[l], jittery[l] = cut[l] || e.cuts, jittery[l] || e.jitters
				stalled[l] = stalled[l] || e.stalls
			}
			if e.unplugs {
				for _, l := range selector.Around(v, e.Nodes) {
					cut[l] = true
				}
			}
		}
	}
	masked := func(e effect) bool {
		open := slices.DeleteFunc(slices.Clone(e.Links), func(l node.Link) bool { return cut[l] })
		return e.delays && slices.ContainsFunc(open, func(l node.Link) bool { return jittery[l] }) ||
			len(e.Links) > 0 && !selector.InUse(v, slices.DeleteFunc(open, func(l node.Link) bool { return stalled[l] }))
	}
	for _, other := range v.Active {
		apply(&other.Fault)
	}
	if slices.ContainsFunc(c.effects(f), masked) {
		return false
	}
	apply(f)
	return !slices.ContainsFunc(v.Active, func(other fault.Active) bool {
		return other.Changing &&
			slices.ContainsFunc(c.effects(&other.Fault), func(e effect) bool { return !e.cuts && !e.stalls && masked(e) })
	})
}
