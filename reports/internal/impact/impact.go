// Package impact describes the effect of a fault on nodes, so that the sentences and the pictures of a report agree.
package impact

import (
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// Nodes returns all nodes that a fault affects in any way, sorted.
func Nodes(t history.Impact) []string {
	nodes := slices.Concat(t.Down, t.Stranded, t.Disk, t.Clock, t.Frozen, t.Version)
	for _, l := range slices.Concat(t.Cut, t.Lossy, t.Slow, t.Garbled) {
		nodes = append(nodes, l.From, l.To)
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// Peers returns the other ends of a node's links, whatever their direction, sorted.
func Peers(links []history.Link, node string) (peers []string) {
	for _, l := range links {
		switch node {
		case l.From:
			peers = append(peers, l.To)
		case l.To:
			peers = append(peers, l.From)
		}
	}
	slices.Sort(peers)
	return slices.Compact(peers)
}

// Isolated returns the nodes that have the most peers among some links, sorted. For the links of a partition, these are
// the smaller side.
func Isolated(links []history.Link) (nodes []string) {
	most := 0
	for _, n := range Nodes(history.Impact{Cut: links}) {
		switch peers := len(Peers(links, n)); {
		case n == history.Clients:
		case peers > most:
			nodes, most = []string{n}, peers
		case peers == most:
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// State says how a node is down: "killed", "without power", "paused", "unplugged" or, if that is not known, "down".
func State(t history.Impact, node string) string {
	switch {
	case slices.Contains(t.Unsynced, node):
		return "without power"
	case slices.Contains(t.Killed, node):
		return "killed"
	case slices.Contains(t.Paused, node):
		return "paused"
	case slices.Contains(t.Unplugged, node):
		return "unplugged"
	}
	return "down"
}

// Until returns when a fault ended, or [history.Never]. A pause ends when its heal begins, because the node may answer
// from then on. A stall may end by itself.
func Until(f history.Fault) time.Duration {
	endsAtHealing := len(f.Impact.Paused) > 0 || f.Early > 0
	if endsAtHealing && f.Healed != history.Never && f.Healing > f.InForce {
		return f.Healing
	}
	return f.Healed
}
