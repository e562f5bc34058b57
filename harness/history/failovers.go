package history

import (
	"slices"
	"sync"
	"time"
)

// FailureKind is a way to lose a leader: "partition" or "crash".
type FailureKind string

// The failures that every default run includes.
const (
	LeaderPartition FailureKind = "partition" // the node is cut off from all other members, in both directions
	LeaderCrash     FailureKind = "crash"     // its process is killed
)

// FailoverTimeLimit is the shortest time limit with which a default run guarantees its failovers.
const FailoverTimeLimit = 30 * time.Second

// A LeaderFailure is a completed failover: the leader failed, another member was elected, and the fault was healed.
type LeaderFailure struct {
	Kind  FailureKind
	Fault int // the ID of the fault
	Node  string
	// WasLeader is false if no leader was known, so that Node stood in for one. Successor is then empty, and Elected is
	// [Never].
	WasLeader bool
	Successor string
	// At is when the fault began, and Elected when the successor was first seen to lead.
	At, Elected time.Duration
}

// LeaderFailures returns the first completed failover of each kind, in the order of time. One counts only if no other
// fault can have caused its election.
func (n *Notes) LeaderFailures() (completed []LeaderFailure) {
	for _, attempt := range n.failoverAttempts() {
		replaced := attempt.Successor != "" || !attempt.WasLeader
		if replaced && !hasKind(completed, attempt.Kind) {
			completed = append(completed, attempt)
		}
	}
	return completed
}

func hasKind(failures []LeaderFailure, kind FailureKind) bool {
	return slices.ContainsFunc(failures, func(f LeaderFailure) bool { return f.Kind == kind })
}

// failoverAttempts returns the confirmed and healed failures of a leader, with or without a successor.
func (n *Notes) failoverAttempts() (attempts []LeaderFailure) {
	sightings := n.leaderSightings()
	for _, f := range n.Faults {
		kind, node := f.singleFailure(n.MembersAt(f.Began))
		if node == "" || !f.Confirmed || f.Healed == Never {
			continue
		}

		next, _ := slices.BinarySearchFunc(sightings, f.Index, func(s Observed[uint64], i int) int { return s.Index - i })
		attempt := LeaderFailure{Kind: kind, Fault: f.ID, Node: node, WasLeader: next > 0, At: f.Began, Elected: Never}
		if attempt.WasLeader {
			if sightings[next-1].Node != node {
				continue
			}
			later := sightings[next:]
			i := slices.IndexFunc(later, func(s Observed[uint64]) bool { return s.Node != node })
			if i >= 0 && later[i].At <= f.Healing {
				attempt.Successor = later[i].Node
				attempt.Elected = later[i].At
			}
		}

		overlaps := func(other Fault) bool {
			return other.ID != f.ID && other.Began < min(attempt.Elected, f.Healing) && other.Healed > f.Began
		}
		if !slices.ContainsFunc(n.Faults, overlaps) {
			attempts = append(attempts, attempt)
		}
	}
	return attempts
}

// cutOffFollower reports whether a confirmed fault isolated one member that was not the last one seen to lead.
func (n *Notes) cutOffFollower() bool {
	sightings := n.leaderSightings()
	return slices.ContainsFunc(n.Faults, func(f Fault) bool {
		kind, node := f.singleFailure(n.MembersAt(f.Began))
		next, _ := slices.BinarySearchFunc(sightings, f.Index, func(s Observed[uint64], i int) int { return s.Index - i })
		return f.Confirmed && kind == LeaderPartition && (next == 0 || sightings[next-1].Node != node)
	})
}

// leaderSightings returns the terms in which nodes said that they led, in order, without those of deposed leaders.
func (n *Notes) leaderSightings() (current []Observed[uint64]) {
	var all []Observed[uint64]
	for _, c := range n.Claims {
		all = append(all, Observed[uint64]{c.Index, c.At, c.Node, c.What.Term})
	}
	for _, s := range n.Statuses {
		if s.What.Role == "leader" {
			all = append(all, Observed[uint64]{s.Index, s.At, s.Node, s.What.Term})
		}
	}
	slices.SortFunc(all, func(a, b Observed[uint64]) int { return a.Index - b.Index })

	for _, s := range all {
		if len(current) == 0 || s.What >= current[len(current)-1].What {
			current = append(current, s)
		}
	}
	return current
}

// singleFailure returns the one member that a fault crashes or isolates, or "" if it does something else.
func (f Fault) singleFailure(members []string) (FailureKind, string) {
	t := f.Impact
	if f.Maintenance() || len(t.Erased) > 0 {
		return "", ""
	}
	if len(t.Killed) == 1 && slices.Contains(members, t.Killed[0]) {
		return LeaderCrash, t.Killed[0]
	}

	isolated := slices.DeleteFunc(slices.Clone(members), func(node string) bool {
		return slices.ContainsFunc(members, func(other string) bool {
			cut := slices.Contains(t.Cut, Link{node, other}) && slices.Contains(t.Cut, Link{other, node})
			return other != node && !cut
		})
	})
	if len(isolated) == 1 && len(members) > 1 {
		return LeaderPartition, isolated[0]
	}
	return "", ""
}

// observeTransfers clears Acknowledged for each transfer after which another member was soon seen to lead.
func (n *Notes) observeTransfers() {
	const soon = time.Second
	sightings := sync.OnceValue(n.leaderSightings)
	for i := range n.Faults {
		f := &n.Faults[i]
		if !f.Acknowledged || !f.Impact.Transfer {
			continue
		}
		seen := sightings()
		next, _ := slices.BinarySearchFunc(seen, f.Index, func(s Observed[uint64], i int) int { return s.Index - i })
		for j := max(next, 1); j < len(seen) && seen[j].At-soon <= f.InForce; j++ {
			f.Acknowledged = f.Acknowledged && seen[j].Node == seen[j-1].Node
		}
	}
}
