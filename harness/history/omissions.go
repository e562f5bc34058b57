package history

import (
	"fmt"
	"slices"
	"time"
)

// PlannedFailover is a failover that the run's nemesis includes if it can.
type PlannedFailover struct {
	Kind FailureKind `json:"kind"` // "partition" or "crash"
	// Obstacle says why the target, the fleet or the time limit rules it out. It is empty if none does.
	Obstacle string `json:"obstacle,omitempty"`
}

// RuledOut is a kind of fault that the nemesis would have used, but that the fleet could not provide.
type RuledOut struct {
	Faults       string   `json:"faults"`                 // such as "power failures or disk faults"
	Capabilities []string `json:"capabilities,omitempty"` // those that are missing, such as "node.disk"
	Why          string   `json:"why"`                    // the cause
	// ByChoice says that the run's options or its server are the cause, and not the machine.
	ByChoice bool `json:"by_choice,omitempty"`
}

// String returns a sentence.
func (r RuledOut) String() string { return fmt.Sprintf("No %s: %s.", r.Faults, r.Why) }

// Shortened returns a clause that says when the memory limit or a failed probe ended the load, or "" if neither did.
func (n *Notes) Shortened() string {
	var cause string
	load, loaded := n.Phase(PhaseLoad)
	switch {
	case !loaded:
		return ""
	case n.ranOutOfMemory():
		cause = fmt.Sprintf("checking more would take over %d MiB (--check-memory)", n.Machine.MemoryLimit>>20)
	case slices.ContainsFunc(n.Probes, func(p Observed[Probe]) bool { return p.What.EndedLoad }):
		cause = "the members failed a probe"
	default:
		return ""
	}
	return fmt.Sprintf("the load ended early, after %v, because %s", (load.To - load.From).Round(time.Second), cause)
}

func (n *Notes) ranOutOfMemory() bool { return n.Machine != nil && n.Machine.MemoryLimit != 0 }

// Omissions says what the run did not do and why, in one sentence each: the rest of a shortened load, the planned
// faults that were not completed, and the kinds of fault that were ruled out.
func (n *Notes) Omissions() (sentences []string) {
	if n.Test == nil {
		return nil
	}

	if why := n.Shortened(); why != "" {
		if n.ranOutOfMemory() {
			why += " (the least of --check-memory, two thirds of GOMEMLIMIT, and half of the machine or container)"
		}
		sentences = append(sentences, "No full-length test: "+why+".")
	}
	completed := n.LeaderFailures()
	for _, planned := range n.Test.Failovers {
		if !hasKind(completed, planned.Kind) {
			sentences = append(sentences, fmt.Sprintf("No leader %s test: %s.", planned.Kind, n.whyOmitted(planned)))
		}
	}
	if n.Test.FollowerCut && !n.cutOffFollower() {
		sentences = append(sentences, "No follower partition test: "+n.whyOmitted(PlannedFailover{})+".")
	}
	for _, r := range n.Test.RuledOut {
		sentences = append(sentences, r.String())
	}
	return sentences
}

func (n *Notes) whyOmitted(planned PlannedFailover) string {
	_, finished := n.Phase(PhaseEnd)
	failedFast := n.Test.FailFast && len(n.Findings) > 0
	switch {
	case planned.Obstacle != "":
		return planned.Obstacle
	case failedFast || !finished || n.Shortened() != "":
		return "the run ended early"
	case planned.Kind == "":
		return "the time ran out"
	case hasKind(n.failoverAttempts(), planned.Kind):
		return "it was tried, but no other member was elected in time"
	}
	return "the time ran out before a steady leader could be hit"
}
