// Package libraries has the known bugs of Go libraries. Such a bug belongs to every server that contains the library.
package libraries

import (
	"github.com/sunder-dev/sunder/checkers/precondition"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
)

// HashicorpRaft is the path of that module.
const HashicorpRaft = "github.com/hashicorp/raft"

// hashicorpRaftSeen is the newest release that is known to have the bugs below.
const hashicorpRaftSeen = "v1.8.0"

// HashicorpRaftBugs are its bugs that sunder can observe.
var HashicorpRaftBugs = []target.UpstreamBug{
	laterTermAs(precondition.EntryOfLaterTerm, "wire/diverged-log", "stored/diverged-log"),
	// If the entry survives, the logs stay different. That must fail a job, and may have another cause.
	laterTermAs("", "stored/diverged-log", "wire/diverged-log",
		"log/panic/verification-checksum-failed-in-flight-corruption",
		"log/panic/verification-checksum-failed-storage-corruption"),
	{
		Ref: "consul/falling-term", About: "a heartbeat can lower the term of a server that is entering a new one",
		Library: HashicorpRaft, LastSeen: hashicorpRaftSeen, Narrow: true, AtMost: "5+2%",
		Signatures: []string{"wire/forgotten-term/skipped-term", "wire/forgotten-term/new-candidate"},
	},
	{
		Ref: "consul/outdated-snapshot", About: "a snapshot that is behind a server's log sets its members back",
		Library: HashicorpRaft, LastSeen: hashicorpRaftSeen, Narrow: true, When: precondition.OutdatedSnapshot,
		Signatures: []string{"state/diverged-state/members-after-outdated-snapshot"},
	},
	{
		Ref: "consul/outdated-snapshot", About: "such a snapshot deletes a server's later entries, and it cannot start again",
		Library: HashicorpRaft, LastSeen: hashicorpRaftSeen, MinNodes: 2,
		Signatures: []string{"log/panic/panic-log-not-found"},
	},
	{
		// It has a signature of its own, so that a run which avoids it still rules out other outages.
		Ref: "hashicorp/raft#696", About: "a transfer of the leadership never ends, and its server refuses all writes",
		Library: HashicorpRaft, LastSeen: hashicorpRaftSeen,
		Trigger: target.RepeatedTransfers, Harm: history.Outage, Narrow: true, When: precondition.RepeatedTransfers,
		Symptom: "recovery/no-recovery", Signatures: []string{"recovery/no-recovery/after-repeated-transfers"},
	},
	{
		Ref: "hashicorp/raft#612", About: "a leader sends no more entries to a follower that had a disk error",
		Link:    "docs/project/findings.md#a-follower-gets-no-entries-after-a-disk-error",
		Library: HashicorpRaft, LastSeen: hashicorpRaftSeen,
		Trigger: history.FollowerDiskErrors, Harm: history.Outage, Narrow: true, When: precondition.BlockedPipeline,
		Symptom: "recovery/no-recovery/member-behind", Signatures: []string{"recovery/no-recovery/blocked-pipeline"},
	},
	{
		Ref: "hashicorp/raft#697", About: "a deposed leader installs the same snapshot again and again",
		Link:    "docs/project/findings.md#a-deposed-leader-installs-the-same-snapshot-again-and-again",
		Library: HashicorpRaft, LastSeen: hashicorpRaftSeen, MinNodes: 2,
		Narrow: true, When: precondition.SnapshotLoop, Signatures: CannotAppend,
	},
	{
		Ref: "hashicorp/raft/stale-candidate", About: "a candidate that remembers a lost leader refuses all pre-votes",
		Link:    "docs/project/findings.md#a-candidate-of-hashicorpraft-remembers-a-lost-leader",
		Library: HashicorpRaft, Since: "v1.7.0", LastSeen: "v1.7.3",
		Narrow: true, When: precondition.StaleCandidate, Signatures: []string{"recovery/no-recovery/majority-has-no-leader"},
	},
	lateConfirmationAs("linear/stale-read"),
	lateConfirmationAs("linear/reverted-value"),
}

// laterTermAs returns the entry for some symptoms of hashicorp/raft#695. Without a precondition, it only names them.
func laterTermAs(when history.Precondition, signatures ...string) target.UpstreamBug {
	return target.UpstreamBug{
		Ref: "hashicorp/raft#695", About: "a deposed leader can store a write in its successor's term, and diverge",
		Link:    "docs/project/findings.md#a-deposed-leader-writes-in-its-successors-term",
		Library: HashicorpRaft, LastSeen: hashicorpRaftSeen, Trigger: target.StalledGoroutines, Harm: history.DataLoss,
		Narrow: when != "", When: when, Signatures: signatures,
	}
}

// CannotAppend are the signatures of a member that answers, but takes no entries.
var CannotAppend = []string{
	"recovery/no-recovery", "recovery/no-recovery/member-behind", "recovery/no-recovery/majority-cannot-write",
	"recovery/no-recovery/stuck-writes",
}

// LateConfirmation names the bug of VerifyLeader, which was first seen in Consul.
const LateConfirmation = "consul/late-confirmation"

// lateConfirmationAs returns the entry for one symptom of that bug. It has a signature of its own, so that a run which
// avoids it still rules out other stale reads.
func lateConfirmationAs(symptom string) target.UpstreamBug {
	return target.UpstreamBug{
		Ref: LateConfirmation, About: "a deposed leader can answer a consistent read with old data",
		Library: HashicorpRaft, LastSeen: hashicorpRaftSeen,
		Trigger: target.LateAnswers, Harm: history.WrongAnswer, When: precondition.LateAnswers,
		Symptom: symptom, Signatures: []string{symptom + "/after-late-answers"},
	}
}
