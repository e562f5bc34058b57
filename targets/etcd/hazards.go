package etcd

import (
	"cmp"
	"strconv"

	"github.com/sunder-dev/sunder/harness/history"
)

// hazards are the settings with which etcd gives up a guarantee.
var hazards = []history.Hazard{{
	Setting: "unsafe-no-fsync", Value: "true", NeedsPowerLoss: true,
	Reason: "a power failure loses votes and acknowledged writes, and can corrupt the database",
}, {
	Setting: "force-new-cluster", Value: "true",
	Reason: "a member that restarts removes all others, and serves its own copy of the data",
}, {
	Setting: "pre-vote", Value: "false", OnlyOutages: true,
	Reason: "a member that returns from a partition deposes a healthy leader",
}, {
	Setting: "strict-reconfig-check", Value: "false", OnlyOutages: true, NeedsMemberChange: true,
	Reason: "etcd accepts a change of membership that loses the quorum",
}}

// Hazards implements [target.HazardReporter].
func (t *Target) Hazards(int) []history.Hazard {
	found := []history.Hazard{}
	for _, h := range hazards {
		value := t.setting(h.Setting)
		if v, _ := parse(t.Version); h.Setting == "pre-vote" && v.minor == 4 && t.config != nil {
			value = cmp.Or(value, "false") // the default of that version
		}
		if on, err := strconv.ParseBool(value); err == nil && strconv.FormatBool(on) == h.Value {
			found = append(found, h)
		}
	}
	number := func(name string, preset int64) int64 {
		n, _ := strconv.ParseInt(t.setting(name), 0, 64) // etcd reports anything else
		return cmp.Or(n, preset)
	}
	add := func(name string, value int64, reason string) {
		found = append(found,
			history.Hazard{Setting: name, Value: strconv.FormatInt(value, 10), Reason: reason, OnlyOutages: true})
	}
	switch election, heartbeat := number("election-timeout", electionMs), number("heartbeat-interval", heartbeatMs); {
	case election < 5*heartbeat:
		add("election-timeout", election, "etcd does not start with less than five times heartbeat-interval")
	case election < 10*heartbeat && t.config != nil: // without a file, sunder provokes elections on purpose
		add("election-timeout", election, "with less than ten times heartbeat-interval, a short delay starts an election")
	}
	if quota := number("quota-backend-bytes", 0); quota > 8<<30 || quota < 0 {
		add("quota-backend-bytes", quota, "a database beyond etcd's suggested 8 GiB makes a member slow to recover")
	}
	return found
}
