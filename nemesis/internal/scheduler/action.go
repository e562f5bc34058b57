package scheduler

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// An action is a fault that a scenario applies to nodes. No delay exceeds [maxDelay].
type action int

const (
	crash       action = iota // kill them, or cut their power
	crashInside               // crash them at failpoints, if they have any; this may take a second
	checkpoint                // make them take a snapshot, from which some servers then restart
	suspend                   // pause them
	freeze                    // hold some of their goroutines
	handOver                  // make them transfer the leadership
	largeEntry                // make them replicate an entry that fills a message
	slowSyncs                 // delay each of their syncs by a part of an election timeout
	hang                      // block their syncs, or pause them if their disks cannot be slow
	cutAway                   // cut the links between them and the others
	mute                      // cut their outgoing links
	deafen                    // cut their incoming links
	holdOne                   // hold one connection of each link between them and the leader
	holdAll                   // hold the links among them
	lagIn                     // delay their incoming links by several election timeouts
	lagOut                    // delay their outgoing links by several election timeouts
	slowIn                    // delay their incoming links by most of an election timeout, more than a heartbeat
	slowDown                  // delay all links by a fraction of an election timeout, to act between messages
	compact                   // make them compact the store
	defragment                // make them defragment their database
	replace                   // remove one from the cluster, and add it again
	remove                    // likewise, but while it runs
	alarm                     // raise the quota alarm through one
	shutDown                  // stop them gracefully
	idle                      // pause all clients
	holdInside                // hold a goroutine of one in the code of an operation; see [overlaps]
	isolate                   // like cutAway for one node, but always a plain partition
	kill                      // like crash, but never a power failure
	oneError                  // fail one disk call of one, or reset one of its connections; it returns on delivery
	largeState                // store ballast through one, so that snapshots are large
	onlyDeletes               // pause all clients of a store with revisions, except for their deletions
	onlyWatches               // likewise, except for their watches
	powerOff                  // like crash, but a power failure wherever that is possible
	slowClock                 // make their timeouts several times as long
	refuse                    // like cutAway, but the links refuse connections wherever that is possible
	backlog                   // send them hundreds of requests at once
)

// refusedOneIn is how many cuts a search has for each that refuses connections.
const refusedOneIn = 4

// fault returns the fault that applies the action to nodes, or nil if it would hit none.
func (a action) fault(c Catalogue, r *rand.Rand, v fault.View, nodes []string) *fault.Fault {
	timeouts := func(low, high float64) time.Duration {
		return min(max(time.Duration(random.LogUniform(r, low, high)*float64(electionTimeout(v))), minDelay), maxDelay)
	}
	if a == slowDown {
		return slowAll(v, timeouts(0.1, 0.3))
	}
	if len(nodes) == 0 {
		return nil
	}
	// A short cut loses no message: TCP sends it again at the heal, even for a process that has been killed since. Only a
	// refusal makes sure that a member misses something, so a search has both kinds.
	switch canRefuse := c.supports(v, "refuse"); {
	case a == refuse && !canRefuse:
		a = cutAway
	case a == cutAway && canRefuse && r.IntN(refusedOneIn) == 0:
		a = refuse
	}

	others := selector.Without(selector.Servers(v), nodes) // a leader may hold its lease in the nodes of a role
	links := slices.DeleteFunc(selector.Between(nodes, others), func(l node.Link) bool {
		return a != cutAway && slices.Contains(nodes, l.From) != (a == mute || a == lagOut)
	})
	inject := func(family, variant string) *fault.Fault {
		return c.Families[family].New(variant, strings.Join(nodes, selector.Separator)).Next(r, v)
	}
	switch a {
	case crashInside:
		killOneIn := 2
		if v.Adapt { // most crashes of a service come before a sync, where a mere kill loses nothing
			killOneIn = 4
		}
		if c.supports(v, "failpoint-power") && r.IntN(killOneIn) < killOneIn-1 {
			return inject("failpoint-power", "")
		}
		if c.supports(v, "failpoint") {
			return inject("failpoint", "crash")
		}
		fallthrough
	case crash:
		if r.IntN(2) == 0 && c.supports(v, "power") {
			return inject("power", "")
		}
		fallthrough
	case kill:
		return plainFault("kill", selector.Up(v, nodes))
	case powerOff:
		switch {
		case !c.supports(v, "power"):
			return kill.fault(c, r, v, nodes)
		case slices.Contains(v.Can, capability.NodeFileNames):
			return inject("power", "metadata")
		}
		return inject("power", "lost")
	case slowClock:
		with, _ := json.Marshal(map[string]float64{"rate": slowRate}) // cannot fail
		return &fault.Fault{
			Family: "clock", Variant: "slow", Nodes: nodes,
			Deeds: []fault.Action{{Kind: "bend-clock", Nodes: nodes, With: with}},
		}
	case isolate:
		return isolation(v, nodes[0])
	case checkpoint:
		return plainFault("snapshot", selector.Up(v, nodes))
	case hang:
		if c.supports(v, "slow-disk") {
			return inject("slow-disk", "stalled")
		}
		return suspend.fault(c, r, v, nodes)
	case slowSyncs:
		with, _ := json.Marshal(map[string]fault.Duration{"by": fault.Duration(timeouts(0.4, 0.5))}) // cannot fail
		return &fault.Fault{
			Family: "slow-disk", Variant: "slow", Nodes: nodes,
			Deeds: []fault.Action{{Kind: "slow-syncs", Nodes: nodes, With: with}},
		}
	case handOver:
		return plainFault("move-leader", selector.Up(v, nodes))
	case largeEntry:
		return plainFault("large-entry", selector.Up(v, nodes))
	case backlog:
		return plainFault("backlog", selector.Up(v, nodes))
	case refuse:
		links = selector.Between(nodes, others)
		return &fault.Fault{Family: "refuse", Nodes: nodes, Deeds: []fault.Action{{Kind: "refuse", Links: links}}}
	case compact, defragment, replace, remove, alarm, shutDown, idle, largeState:
		family := map[action]string{
			compact: "compact", defragment: "defragment", replace: "replace", alarm: "quota", shutDown: "restart",
			remove: "remove", idle: "idle", largeState: "large-state",
		}[a]
		if !c.supports(v, family) {
			return nil
		}
		return inject(family, "")
	case oneError:
		if family, variant, ok := c.chooseError(r, v, nodes); ok {
			return inject(family, variant)
		}
		return nil
	case onlyDeletes:
		return idleExcept(v, "delete")
	case onlyWatches:
		return idleExcept(v, "watch")
	case holdOne:
		if !c.supports(v, "hold-connection") {
			return nil
		}
		return inject("hold-connection", "")
	case holdAll:
		return holdAmong(selector.Up(v, nodes))
	case freeze:
		return inject("freeze", "")
	case suspend:
		return plainFault("pause", selector.Up(v, nodes))
	case lagIn, lagOut:
		return delayLinks(nodes, links, timeouts(2.5, 5))
	case slowIn:
		return delayLinks(nodes, links, timeouts(0.6, 0.9))
	}
	f := &fault.Fault{
		Family: "partition", Variant: "one-way", Nodes: nodes, Deeds: []fault.Action{{Kind: "cut", Links: links}},
	}
	if a == cutAway {
		f.Variant = "halves"
	}
	if c.supports(v, "hold") && r.IntN(3) == 0 { // the heal then delivers messages of earlier terms
		f.Family, f.Deeds[0].Kind = "hold", "hold"
	}
	return f
}

// idleExcept returns a fault that lets clients call only one operation, or nil for a store without revisions.
func idleExcept(v fault.View, f string) *fault.Fault {
	if !slices.Contains(v.Can, capability.MVCC) {
		return nil
	}
	with, _ := json.Marshal(map[string]string{"except": f}) // strings always marshal
	return &fault.Fault{Family: "idle", Deeds: []fault.Action{{Kind: "pause-clients", With: with}}}
}

// plainFault returns a fault whose one action has the family's name and no settings, or nil if there are no nodes.
func plainFault(family string, nodes []string) *fault.Fault {
	if len(nodes) == 0 {
		return nil
	}
	return &fault.Fault{Family: family, Nodes: nodes, Deeds: []fault.Action{{Kind: family, Nodes: nodes}}}
}
