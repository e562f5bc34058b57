package nemesis

import (
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness"
)

// action is what a scenario does to nodes. No delay exceeds [mostDelay].
type action int

const (
	crash       action = iota // kill them, or cut their power
	crashInside               // crash them at failpoints, if they have any; that may take a second
	checkpoint                // ask them for a snapshot, which some servers then restart from
	suspend                   // pause them
	cutAway                   // cut the links between them and the others
	mute                      // ... from them to the others
	deafen                    // ... from the others to them
	lagIn                     // delay the links to them by several election timeouts
	lagOut                    // ... from them
	slowIn                    // delay the links to them by most of one, which is longer than a heartbeat interval
	slowDown                  // delay all links by a small part of one, which leaves time to act between messages
)

// fault returns a fault that does the action to nodes; nil if there is none to do it to.
func (a action) fault(families Families, r *rand.Rand, v harness.View, nodes []string) *harness.Fault {
	timeouts := func(low, high float64) time.Duration {
		return min(max(time.Duration(logUniform(r, low, high)*float64(electionOf(v))), leastDelay), mostDelay)
	}
	if a == slowDown {
		return slowAll(v, timeouts(0.1, 0.3))
	}
	if len(nodes) == 0 {
		return nil
	}
	links := slices.DeleteFunc(between(nodes, without(v.Nodes, nodes)), func(l harness.Link) bool {
		return a != cutAway && slices.Contains(nodes, l.From) != (a == mute || a == lagOut)
	})
	switch a {
	case crashInside:
		if families.able(v, "failpoint-power") && r.IntN(2) == 0 {
			return failpointPower.New("", strings.Join(nodes, nodeSeparator)).Next(r, v)
		}
		if families.able(v, "failpoint") {
			return failpoints.New(crashShape, strings.Join(nodes, nodeSeparator)).Next(r, v)
		}
		fallthrough
	case crash:
		if r.IntN(2) == 0 && families.able(v, "power") {
			return power.New("", strings.Join(nodes, nodeSeparator)).Next(r, v)
		}
		return hitNodes("kill", "", up(v, nodes))
	case checkpoint:
		return hitNodes("snapshot", "", up(v, nodes))
	case suspend:
		return hitNodes("pause", "", up(v, nodes))
	case lagIn, lagOut:
		return delayLinks(nodes, links, timeouts(2.5, 5))
	case slowIn:
		return delayLinks(nodes, links, timeouts(0.6, 0.9))
	}
	shape := oneWay
	if a == cutAway {
		shape = halves
	}
	return &harness.Fault{
		Family: "partition", Shape: shape, Nodes: nodes, Deeds: []harness.Deed{{Kind: "cut", Links: links}},
	}
}
