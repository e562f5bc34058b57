// Package selector resolves target selectors, such as "leader" or "n1:n3", to the nodes and links that a fault hits.
package selector

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
)

// The target selectors, other than lists of nodes.
const (
	One      = "one"      // a random node
	Leader   = "leader"   // the leader with the highest term, if there is one
	Follower = "follower" // one of [Followers]; never chosen at random
	Minority = "minority" // the most nodes whose loss leaves a quorum, but at least one
	Majority = "majority" // the fewest nodes whose loss leaves no quorum
	All      = "all"
	Holder   = "holder" // a client process that holds a lock or lease, if there is one
)

// Separator joins the names in a list of nodes, as in "n1:n3".
const Separator = ":"

// clientPrefix starts the name of a client process.
const clientPrefix = 'c'

// Choose returns given, or a random one of the choices if given is empty. It chooses [Holder] only in a run with
// client processes.
func Choose(r *rand.Rand, v fault.View, given string, choices []string) string {
	if len(v.Companions) == len(ofRoles(v)) {
		choices = Without(choices, []string{Holder})
	}
	return random.Or(r, given, choices)
}

// Named returns the nodes that sel lists, or nil if it is not a list of nodes.
func Named(sel string) []string {
	nodes := strings.Split(sel, Separator)
	for _, n := range nodes {
		if roleOf(n) != "" {
			continue
		}
		if n == "" || n[0] != 'n' && n[0] != clientPrefix {
			return nil
		}
		if number, err := strconv.Atoi(n[1:]); err != nil || number < 1 {
			return nil
		}
	}
	return nodes
}

// NamesCompanion reports whether sel lists a client process or a node of a role.
func NamesCompanion(sel string) bool {
	return slices.ContainsFunc(Named(sel), func(n string) bool { return n[0] == clientPrefix || roleOf(n) != "" })
}

// Nodes returns the nodes that sel selects, in the cluster's order. It returns none if sel lists an unknown node.
func Nodes(r *rand.Rand, v fault.View, sel string) []string {
	if nodes := Named(sel); nodes != nil {
		known := slices.Concat(v.Nodes, v.Companions)
		if len(Without(nodes, known)) > 0 {
			return nil
		}
		return slices.DeleteFunc(known, func(n string) bool { return !slices.Contains(nodes, n) })
	}
	n := len(v.Nodes)
	count := 1
	switch sel {
	case Holder:
		return oneOf(r, v.Holders)
	case Follower:
		return oneOf(r, Followers(v))
	case Leader:
		return v.Leaders[:min(1, len(v.Leaders))]
	case Minority:
		count = max(1, (n-1)/2)
	case Majority:
		count = n/2 + 1
	case All:
		count = n
	}
	hit := random.Shuffled(r, v.Nodes)[:count]
	slices.SortFunc(hit, func(a, b string) int { return slices.Index(v.Nodes, a) - slices.Index(v.Nodes, b) })
	return hit
}

// oneOf returns a list with one of the nodes, or an empty one.
func oneOf(r *rand.Rand, nodes []string) []string {
	return random.Shuffled(r, nodes)[:min(1, len(nodes))]
}

// Followers returns the members that run and follow the leader, or none if there is no leader. Not every target
// reports a member's leader or role, so it returns the members with the best evidence: those that name the leader, or
// else those that answer, or else all that run.
func Followers(v fault.View) []string {
	if len(v.Leaders) == 0 {
		return nil
	}
	var loyal, answering, silent []string
	for _, n := range Without(Up(v, v.Nodes), v.Leaders) {
		switch s, answers := v.Statuses[n]; {
		case !answers:
			silent = append(silent, n)
		case slices.Contains([]string{"candidate", "pre-candidate", "learner"}, s.Role):
		case s.Leader == v.Leaders[0]:
			loyal = append(loyal, n)
		default:
			answering = append(answering, n)
		}
	}
	switch {
	case loyal != nil:
		return loyal
	case answering != nil:
		return answering
	}
	return silent
}

// Mentions reports whether sel is the selector word, or a [Path] that has it as an end.
func Mentions(sel, word string) bool {
	return sel == word || IsPath(sel) && slices.Contains(strings.Split(sel, "-"), word)
}

// Up returns those of the given nodes and client processes that are running and have a network.
func Up(v fault.View, nodes []string) []string {
	return slices.DeleteFunc(slices.Clone(nodes), func(n string) bool {
		return !slices.Contains(v.Up, n) && !slices.Contains(v.Companions, n)
	})
}

// Without returns a copy of nodes that lacks the excluded ones.
func Without(nodes, excluded []string) []string {
	return slices.DeleteFunc(slices.Clone(nodes), func(n string) bool { return slices.Contains(excluded, n) })
}

// Between returns the links between two groups of nodes, in both directions.
func Between(a, b []string) (links []node.Link) {
	for _, x := range a {
		for _, y := range b {
			links = append(links, node.Link{From: x, To: y}.Both()...)
		}
	}
	return links
}

// Around returns every link between one of the nodes and a server, without duplicates.
func Around(v fault.View, nodes []string) (links []node.Link) {
	for i, n := range nodes {
		links = append(links, Between([]string{n}, Without(Servers(v), nodes[:i+1]))...)
	}
	return links
}

// InUse reports whether any of the links has a running sender and a connected receiver. A fault on other links could
// never be observed.
func InUse(v fault.View, links []node.Link) bool {
	return slices.ContainsFunc(links, func(l node.Link) bool {
		return slices.Contains(slices.Concat(v.Up, v.Companions), l.From) && !slices.Contains(v.Unplugged, l.To)
	})
}
