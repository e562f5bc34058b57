package nemesis

import (
	"math/rand/v2"
	"slices"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
	"github.com/sunder-dev/sunder/nemesis/internal/scheduler"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// The variants of partitions, with Jepsen's names where it has them.
const (
	// isolate cuts each selected node off from all others.
	isolate = "isolate"
	// halves splits the cluster into a minority and a majority. An even number of nodes is split equally three times in
	// four: neither half then has a quorum, which exposes a quorum size that is off by one. The leader is on the
	// smaller side if the selector is "leader", and on the larger side if it is "majority".
	halves = "halves"
	// majoritiesRing lets every node reach a majority, but no two nodes the same one.
	majoritiesRing = "majorities-ring"
	// bridge splits the cluster in two, except for one node that reaches both sides.
	bridge = "bridge"
	// oneWay cuts either the incoming or the outgoing links of the selected nodes.
	oneWay = "one-way"
	// swing turns the current minority into a majority by moving as few nodes as possible to its side. The two
	// successive majorities then barely overlap, so the first one's decisions survive only if the shared nodes remember
	// them. Without a minority, swing acts like halves. The selector "leader" puts the leader on the losing side.
	swing = "swing"
	// bySites cuts off one site: the leader's if the selector is "leader", and otherwise a random one.
	bySites = "sites"
)

var (
	partitionVariants  = []string{isolate, halves, majoritiesRing, bridge, oneWay, swing, bySites}
	partitionSelectors = selector.Without(anyNodesOrHolder, []string{selector.All})
)

var partition = newFamily(Family{
	About:     "cut links between nodes",
	Variants:  partitionVariants,
	Selectors: partitionSelectors,
	Weight:    2,
	Deeds: fault.ActionKinds{"cut": linkAction("lose all that is sent", capability.LinkCut,
		func(links []node.Link) history.Impact { return history.Impact{Cut: links} },
		func(noSettings) (node.Impairment, error) { return node.Impairment{Drop: true}, nil },
	)},
	hints: scheduler.Hints{HolderWeight: 1},
}, partitions("partition", "cut"))

// refuse is a partition in which a call to a peer fails at once. A server then runs its code for errors and retries,
// where silence would keep it waiting.
var refuse = newFamily(Family{
	About:     "partition nodes, and refuse their TCP connections instead of dropping packets",
	Variants:  partitionVariants,
	Selectors: partitionSelectors,
	Explicit:  true,
	Deeds:     fault.ActionKinds{"refuse": refuseAction()},
}, partitions("refuse", "refuse"))

func refuseAction() fault.ActionKind {
	kind := linkAction("answer TCP with resets, and lose all else that is sent", capability.LinkRefuse,
		func(links []node.Link) history.Impact { return history.Impact{Cut: links} },
		func(noSettings) (node.Impairment, error) { return node.Impairment{Drop: true, Refuse: true}, nil },
	)
	kind.Needs = append(kind.Needs, capability.LinkCut)
	return kind
}

// partitions returns the chooser of a family that applies an action to the links between the sides of a partition.
func partitions(family, kind string) chooser {
	return func(r *rand.Rand, v fault.View, variant, sel string) *fault.Fault {
		possible := partitionVariants
		if len(v.Sites) == 0 {
			possible = selector.Without(possible, []string{bySites})
		}
		if len(outvoted(v)) == 0 { // swing would act like halves
			possible = selector.Without(possible, []string{swing})
		}
		sel = selector.Choose(r, v, sel, partitionSelectors)
		if sel == selector.Holder {
			possible = []string{isolate, oneWay} // a client belongs to neither side
		}
		c := planPartition(r, v, random.Or(r, variant, possible), sel)
		if !selector.InUse(v, c.links) {
			return nil
		}
		return &fault.Fault{
			Family: family, Variant: c.variant, Selector: c.sel, Nodes: c.nodes,
			Deeds: []fault.Action{{Kind: kind, Links: c.links}},
		}
	}
}

// cuts describes a partition.
type cuts struct {
	variant, sel string
	nodes        []string // the isolated nodes, the minority, the bridge, or the nodes that change sides
	links        []node.Link
}

// planPartition decides which links to cut.
func planPartition(r *rand.Rand, v fault.View, variant, sel string) cuts {
	f := cuts{variant: variant, sel: sel}
	if sel == selector.Leader && len(v.Leaders) == 0 {
		return f
	}
	switch nodes := selector.Named(sel); {
	case sel == selector.Follower && len(selector.Followers(v)) == 0:
		return f
	case sel == selector.Follower && (variant == majoritiesRing || variant == swing || variant == bySites):
		return f // these variants choose their own nodes
	case len(nodes) > 1 && variant == bridge: // there is only one bridge node
		return f
	case nodes != nil && (variant == majoritiesRing || variant == swing): // these variants choose their own nodes
		return f
	}
	servers := selector.Servers(v) // nodes of other roles stay with the members that were not selected
	beside := sel == selector.Holder || len(selector.Without(selector.Named(sel), v.Nodes)) > 0
	if beside && variant != isolate && variant != oneWay {
		return f // only members have a side
	}
	switch variant {
	case isolate:
		f.nodes = selector.Nodes(r, v, sel)
		f.links = selector.Around(v, f.nodes)
	case halves:
		f.nodes = smallSide(r, v, sel)
		f.links = selector.Between(f.nodes, selector.Without(servers, f.nodes))
	case majoritiesRing:
		f.sel = "" // it affects all nodes equally
		f.links = ringCuts(random.Shuffled(r, v.Nodes))
	case bridge:
		if sel != selector.Leader && sel != selector.Follower && selector.Named(sel) == nil {
			sel = selector.One // there is only one bridge node
		}
		f.nodes = selector.Nodes(r, v, sel)
		rest := random.Shuffled(r, selector.Without(v.Nodes, f.nodes))
		f.links = selector.Between(rest[:len(rest)/2], rest[len(rest)/2:])
	case swing:
		losers := outvoted(v)
		if len(losers) == 0 {
			f.nodes = smallSide(r, v, sel)
			f.links = selector.Between(f.nodes, selector.Without(servers, f.nodes))
			break
		}
		f.nodes = changeSides(r, v, sel, losers)
		if winners := slices.Concat(losers, f.nodes); len(f.nodes) > 0 {
			f.links = selector.Between(winners, selector.Without(v.Nodes, winners))
		}
	case bySites:
		if len(v.Sites) == 0 || selector.Named(sel) != nil {
			return f
		}
		site := v.Sites[r.IntN(len(v.Sites))]
		for _, s := range v.Sites {
			if sel == selector.Leader && slices.Contains(s, v.Leaders[0]) {
				site = s
			}
		}
		f.nodes = slices.DeleteFunc(slices.Clone(site), func(n string) bool { return !slices.Contains(v.Nodes, n) })
		if sel != selector.Leader {
			f.sel = ""
		}
		f.links = selector.Between(f.nodes, selector.Without(servers, f.nodes))
	case oneWay:
		f.nodes = selector.Nodes(r, v, sel)
		deaf := r.IntN(2) == 0
		for _, l := range selector.Between(f.nodes, selector.Without(servers, f.nodes)) {
			if hit := slices.Contains(f.nodes, l.To); hit == deaf {
				f.links = append(f.links, l)
			}
		}
	}
	return f
}

// smallSide returns a minority of the nodes, or half of an even number. The selector "leader" includes the leader, and
// "majority" excludes it. With "follower", all of them are followers.
func smallSide(r *rand.Rand, v fault.View, sel string) []string {
	if selector.Named(sel) != nil {
		return selector.Nodes(r, v, sel)
	}
	order := random.Shuffled(r, v.Nodes)
	count := max(1, (len(order)-1)/2)
	if len(order)%2 == 0 && r.IntN(4) > 0 {
		count = len(order) / 2
	}
	if sel == selector.Follower {
		followers := random.Shuffled(r, selector.Followers(v))
		return followers[:min(count, len(followers))]
	}
	if len(v.Leaders) == 0 || (sel != selector.Leader && sel != selector.Majority) {
		return order[:count]
	}
	lead := v.Leaders[:1]
	others := selector.Without(order, lead)
	if sel == selector.Majority {
		return others[:min(count, len(others))]
	}
	return append(others[:count-1:count-1], lead...)
}

// outvoted returns the nodes that the active partitions cut off from the majority, or nil if there is no majority.
func outvoted(v fault.View) []string {
	var cut history.Impact
	for _, f := range v.Active {
		for _, d := range f.Fault.Deeds {
			if d.Kind == "cut" || d.Kind == "hold" || d.Kind == "refuse" {
				cut.Cut = append(cut.Cut, d.Links...)
			}
		}
	}
	off := slices.DeleteFunc(slices.Clone(v.Nodes), func(n string) bool { return !cut.CutOff(n, v.Nodes) })
	if len(off) > (len(v.Nodes)-1)/2 {
		return nil
	}
	return off
}

// changeSides returns the fewest nodes that form a majority together with losers. The selector "leader" excludes the
// leader, and "majority" includes it. If the selected leader is already among the losers, changeSides returns nil,
// because a new leader will be elected soon.
func changeSides(r *rand.Rand, v fault.View, sel string, losers []string) []string {
	others := random.Shuffled(r, selector.Without(v.Nodes, losers))
	if len(v.Leaders) > 0 {
		lead := v.Leaders[:1]
		switch {
		case sel == selector.Leader && slices.Contains(losers, lead[0]):
			return nil
		case sel == selector.Leader:
			others = selector.Without(others, lead)
		case sel == selector.Majority && slices.Contains(others, lead[0]):
			others = append(lead[:1:1], selector.Without(others, lead)...)
		}
	}
	return others[:len(v.Nodes)/2+1-len(losers)]
}

// ringCuts leaves each node connected to just enough of its neighbours on the ring to form a majority, and cuts the
// other links. With three nodes it cuts a single pair, which also leaves three different majorities.
func ringCuts(ring []string) []node.Link {
	n := len(ring)
	reach := (n/2 + 1) / 2 // on each side: 2*reach+1 >= n/2+1
	if n == 3 {
		return node.Link{From: ring[0], To: ring[1]}.Both()
	}
	var links []node.Link
	for i := range ring {
		for j := i + 1; j < n; j++ {
			if apart := min(j-i, n-(j-i)); apart > reach {
				links = append(links, node.Link{From: ring[i], To: ring[j]}.Both()...)
			}
		}
	}
	return links
}

// CutLinks returns a fault stream that cuts exactly the given links.
func CutLinks(links ...node.Link) fault.Stream {
	f := &fault.Fault{Family: "partition", Variant: chosenLinks, Deeds: []fault.Action{{Kind: "cut", Links: links}}}
	return fault.Stream{Name: f.Name(), Deeds: partition.Deeds, Nemesis: nemesisFunc(
		func(*rand.Rand, fault.View) *fault.Fault { return f },
	)}
}
