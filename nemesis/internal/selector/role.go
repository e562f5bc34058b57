package selector

import (
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/fault"
)

// InRole lists the selectors that can follow the name of a role, as in "etcd.majority".
var InRole = []string{One, Minority, Majority, All}

var roleNode = regexp.MustCompile(`^([a-z][a-z0-9_]*)-[1-9][0-9]*$`)

// roleOf returns the role of a node, or "" for members and clients; see target.NodeRole.NodeNames.
func roleOf(node string) string {
	if found := roleNode.FindStringSubmatch(node); found != nil {
		return found[1]
	}
	return ""
}

// ofRoles returns the running nodes of all roles.
func ofRoles(v fault.View) []string {
	return slices.DeleteFunc(slices.Clone(v.Companions), func(n string) bool { return roleOf(n) == "" })
}

// Servers returns the members and the running nodes of all roles.
func Servers(v fault.View) []string { return slices.Concat(v.Nodes, ofRoles(v)) }

// OfRole applies a selector of [InRole] to the running nodes of a role. It returns a selector that lists the chosen
// nodes, or "" if none runs.
func OfRole(r *rand.Rand, v fault.View, role, sel string) string {
	nodes := slices.DeleteFunc(ofRoles(v), func(n string) bool { return roleOf(n) != role })
	if len(nodes) == 0 {
		return ""
	}
	return strings.Join(Nodes(r, fault.View{Nodes: nodes}, sel), Separator)
}
