package consul

import (
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/precondition"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/internal/libraries"
)

// UpstreamBugs implements [target.UpstreamBugLister].
func (t *Target) UpstreamBugs() ([]target.UpstreamBug, []string) {
	bolt := strings.Contains(strings.Join(t.Flags, " "), `"boltdb"`)
	bugs := slices.DeleteFunc(slices.Clone(upstreamBugs), func(b target.UpstreamBug) bool {
		switch b.Ref {
		case "consul/regained-leadership", libraries.LateConfirmation: // weaker reads may be stale anyway
			return t.Consistency != Consistent
		case "consul/sealed-segment":
			return bolt
		}
		return false
	})
	return bugs, append([]string{t.version}, t.Others...)
}

// lastSeen is the newest release that has shown the bugs below.
const lastSeen = "v1.22.7"

// upstreamBugs are the known bugs of Consul's releases that sunder can observe. If one has no upstream issue, Ref
// names it in docs/project/findings.md. That page also has the measurements from which the bounds follow.
var upstreamBugs = slices.Concat(libraries.HashicorpRaftBugs, []target.UpstreamBug{
	{
		Ref: "consul/sealed-segment", About: "a server that crashes at the end of a log segment cannot append",
		Link:  "docs/project/findings.md#a-crash-at-the-end-of-a-log-segment-stops-a-server",
		Since: "v1.15.0", LastSeen: lastSeen,
		Narrow: true, When: precondition.SealedSegment, Signatures: libraries.CannotAppend,
	},
	{
		Ref: "consul/parent-tombstone", About: "a blocking query on a prefix does not wake when a shorter one is deleted",
		LastSeen: lastSeen, Narrow: true, Trigger: "delete-above-listing", Harm: history.WrongAnswer,
		Signatures: []string{"tree/index-regression/after-parent-delete"},
	},
	{
		Ref: "consul/rate-handler-race", About: "a starting server sets a field of its rate limiter without a lock",
		LastSeen: lastSeen, Narrow: true,
		Signatures: []string{"log/panic/warning-data-race/rate-handler-allow-and-rate-handler-register"},
	},
	{
		// It is not narrow: tolerating it would hide every other stale read.
		Ref:      "consul/regained-leadership",
		About:    "a server that regains leadership can answer consistent reads from old state",
		LastSeen: lastSeen, MinNodes: 2,
		Signatures: []string{"linear/stale-read", "linear/reverted-value", "linear/conflicting-reads"},
	},
	{
		// It is not narrow: any other outage exceeds the same threshold.
		Ref: "hashicorp/raft#503", About: "a leader whose disk hangs is never replaced",
		Link:     "docs/project/findings.md#a-leader-with-a-hung-disk-is-never-replaced",
		LastSeen: lastSeen, MinNodes: 3, Signatures: []string{"threshold/exceeded-threshold/downtime"},
	},
	{
		Ref: "consul/failed-transfer", About: "a new leader whose transfer fails refuses consistent reads for a minute",
		Link:     "docs/project/findings.md#a-failed-transfer-costs-a-new-leader-a-minute",
		LastSeen: lastSeen, MinNodes: 2,
		Narrow: true, When: precondition.FailedBarrier, Signatures: []string{"recovery/no-recovery/member-hangs"},
	},
	{
		Ref: "consul#6852", About: "a server deadlocks after many changes of leader", LastSeen: lastSeen, MinNodes: 2,
		Link:   "docs/project/findings.md#a-server-deadlocks-after-many-changes-of-leader",
		Narrow: true, When: precondition.FullNotifications,
		Signatures: []string{"recovery/no-recovery/member-behind", "recovery/no-recovery/member-hangs"},
	},
}, sessionBugs)
