package selector

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
)

// A Path selects links by their ends. Each end is [Leader], [Follower], [One] or a list of nodes. An empty end stands
// for all other servers.
type Path struct {
	From, To string
	Both     bool // also the opposite direction
}

// PathForms shows how a path is written in a sentence.
const PathForms = `"between leader and follower", "from n1 to n2", "from leader" or "to leader"`

// The words of a path are joined by hyphens, because a shell would take "n1>n2" for a redirection.
var (
	pathStart = regexp.MustCompile(`^(between|from|to)(-|$)`)
	pathWords = regexp.MustCompile(`^(?:between-(.+)-and-(.+)|from-(.+)-to-(.+)|from-(.+)|to-(.+))$`)
)

// IsPath reports whether sel is meant as a [Path], even if it is malformed.
func IsPath(sel string) bool {
	return pathStart.MatchString(sel) && Named(sel) == nil // a role may be called "from"
}

// ParsePath parses "between-A-and-B", "from-A-to-B", "from-A" or "to-B".
func ParsePath(sel string) (Path, error) {
	words := pathWords.FindStringSubmatch(sel)
	if words == nil {
		return Path{}, fmt.Errorf("links are written like %s", PathForms)
	}
	p := Path{From: words[1] + words[3] + words[5], To: words[2] + words[4] + words[6], Both: words[1] != ""}
	for _, end := range []string{p.From, p.To} {
		if Named(end) == nil && !slices.Contains([]string{"", Leader, Follower, One}, end) {
			return p, fmt.Errorf("the end of a link is leader, follower, one or a list of nodes, got %q; "+
				"links are written like %s", end, PathForms)
		}
	}
	sharesNode := len(Without(Named(p.From), Named(p.To))) < len(Named(p.From))
	if sharesNode || p.From == Leader && p.To == Leader {
		return p, fmt.Errorf("a link joins two different nodes, got %s and %s", p.From, p.To)
	}
	return p, nil
}

// Links returns the nodes that the path names, and its links. It returns neither if an end matches no node, or if both
// ends match the same one.
func (p Path) Links(r *rand.Rand, v fault.View) (nodes []string, links []node.Link) {
	// The end with fewer choices comes first, so that the other cannot take its node.
	var from, to []string
	if freedom(p.From) <= freedom(p.To) {
		from = end(r, v, p.From, nil)
		to = end(r, v, p.To, from)
	} else {
		to = end(r, v, p.To, nil)
		from = end(r, v, p.From, to)
	}
	if len(from) == 0 || len(to) == 0 {
		return nil, nil
	}

	if p.From != "" {
		nodes = append(nodes, from...)
	}
	if p.To != "" {
		nodes = append(nodes, to...)
	}
	return nodes, slices.DeleteFunc(Between(from, to), func(l node.Link) bool {
		return !p.Both && !slices.Contains(from, l.From)
	})
}

// freedom ranks the end of a path by how many nodes can match it.
func freedom(sel string) int { return slices.Index([]string{Follower, One, ""}, sel) }

// end returns the nodes at one end of a path, given those at the other.
func end(r *rand.Rand, v fault.View, sel string, taken []string) []string {
	switch sel {
	case "":
		return Without(Servers(v), taken)
	case Follower:
		return oneOf(r, Without(Followers(v), taken))
	case One:
		return oneOf(r, Without(v.Nodes, taken))
	}
	return Without(Nodes(r, v, sel), taken)
}
