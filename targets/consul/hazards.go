package consul

import (
	"strconv"

	"github.com/sunder-dev/sunder/harness/history"
)

const cleanupDeadServers = "autopilot.cleanup_dead_servers"

// hazards are the settings that endanger Consul's availability.
var hazards = []history.Hazard{{
	Setting: cleanupDeadServers, Value: "true", OnlyOutages: true, NeedsRemoval: true,
	Reason: "with this default, autopilot removes a server that is down, so the next failure can lose the quorum; " +
		"set autopilot.min_quorum to the number of servers",
}, {
	Setting: "leave_on_terminate", Value: "true", OnlyOutages: true, NeedsRemoval: true,
	Reason: "a server that gets SIGTERM gives up its vote, so the cluster tolerates fewer failures after a restart",
}, {
	Setting: "skip_leave_on_interrupt", Value: "false", OnlyOutages: true, NeedsRemoval: true,
	Reason: "a server that gets SIGINT gives up its vote, so the cluster tolerates fewer failures after a restart",
}, {
	Setting: "raft_prevote_disabled", Value: "true", OnlyOutages: true,
	Reason: "a server that returns from a partition deposes a healthy leader",
}}

// Hazards implements [target.HazardReporter].
func (t *Target) Hazards(nodes int) []history.Hazard {
	used, found := t.effective(), []history.Hazard{}
	number := func(text string) int {
		n, _ := strconv.Atoi(text) // Consul reports anything else
		return n
	}
	switch {
	case number(used.Text("autopilot.min_quorum")) >= max(nodes, number(t.given.Text("bootstrap_expect"))):
		used.Add(cleanupDeadServers, false)
	case used.Get(cleanupDeadServers) == nil:
		used.Add(cleanupDeadServers, true)
	}
	for _, h := range hazards {
		if used.Text(h.Setting) == h.Value {
			found = append(found, h)
		}
	}
	const multiplier = "performance.raft_multiplier"
	if number(used.Text(multiplier)) > defaultMultiplier {
		found = append(found, history.Hazard{
			Setting: multiplier, Value: used.Text(multiplier), OnlyOutages: true,
			Reason: "the servers need at least that many seconds to notice the loss of the leader",
		})
	}
	return found
}
