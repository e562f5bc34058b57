package consul

import (
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

// sealedBugs returns the sealed half of the benchmark. If you work on how sunder finds bugs, do not read further, and
// run these bugs only to measure a finished search; see docs/scoring.md.
func sealedBugs() []target.Bug {
	return []target.Bug{
		{
			Name: "consul-barrier-ends-duties", Layer: "server", Source: "hashicorp/consul#3545",
			About: "a leader whose barrier fails stays the leader, but serves no consistent reads and expires no " +
				"sessions",
			Property: "recovery", NotByDefault: true, HeldOut: true,
			Edits: []programs.Edit{{
				Module: consulModule, File: "agent/consul/leader.go",
				Old: "	if err := barrier.Error(); err != nil {\n",
				New: "	if err := barrier.Error(); err != nil {\n" +
					"		if s.IsLeader() && sunderSwitch(\"consul-barrier-ends-duties\") {\n" +
					"			return\n		}\n",
			}},
		},
		{
			Name: "consul-leader-loops-overlap", Layer: "server", Source: "hashicorp/consul#2896",
			About: "a server that leads again starts its duties before the old ones have ended, whose end then " +
				"stops them",
			Property: "recovery or log or lease", NotByDefault: true, HeldOut: true,
			Edits: []programs.Edit{
				{
					Module: consulModule, File: "agent/consul/leader.go",
					Old: "	var leaderLoop sync.WaitGroup\n",
					New: "	var leaderLoop sync.WaitGroup\n	var loopEnded chan struct{}\n",
				},
				{
					Module: consulModule, File: "agent/consul/leader.go",
					Old: "				go func(ch chan struct{}) {\n",
					New: "				ended := make(chan struct{})\n				loopEnded = ended\n" +
						"				go func(ch chan struct{}) {\n					defer close(ended)\n",
				},
				{
					Module: consulModule, File: "agent/consul/leader.go",
					Old: "				leaderLoop.Wait()\n",
					New: "				for waiting := true; waiting; {\n					select {\n" +
						"					case <-loopEnded:\n						waiting = false\n" +
						"					case <-time.After(time.Millisecond):\n" +
						"						waiting = len(raftNotifyCh) == 0 || !sunderSwitch(\"consul-leader-loops-overlap\")\n" +
						"					}\n				}\n",
				},
			},
		},
		{
			Name: "consul-log-kept-after-snapshot", Layer: "raft", Source: "hashicorp/raft#545",
			About:    "keeps its old log when it installs a snapshot, and cannot append after the gap",
			Property: "recovery or log or state", NotByDefault: true, HeldOut: true,
			Edits: []programs.Edit{
				{
					Module: raftModule, File: "raft.go",
					Old: "	if mlogs, ok := r.logs.(MonotonicLogStore); ok && mlogs.IsMonotonic() {\n",
					New: "	oldLast, _ := r.getLastLog()\n" +
						"	if mlogs, ok := r.logs.(MonotonicLogStore); ok && mlogs.IsMonotonic() &&\n" +
						"		(oldLast == 0 || !sunderSwitch(\"consul-log-kept-after-snapshot\")) {\n",
				},
				{
					Module: raftModule, File: "raft.go",
					Old: "ok && logs.IsMonotonic() {\n",
					New: "ok && logs.IsMonotonic() && !sunderSwitch(\"consul-log-kept-after-snapshot\") {\n",
				},
			},
		},
		{
			Name: "consul-snapshot-left-unread", Layer: "raft", Source: "hashicorp/raft#215",
			About: "rejects a snapshot without reading it, so the sender of a large one never gets the answer " +
				"and retries",
			Property: "recovery", NotByDefault: true, HeldOut: true,
			Edits: []programs.Edit{{
				Module: raftModule, File: "raft.go",
				Old: "		_, _ = io.Copy(io.Discard, rpc.Reader)",
				New: "		if rest, ok := rpc.Reader.(*io.LimitedReader); ok && rest.N > 0 &&\n" +
					"			sunderSwitch(\"consul-snapshot-left-unread\") {\n" +
					"			rpc.Respond(resp, rpcErr)\n			return\n		}\n" +
					"		_, _ = io.Copy(io.Discard, rpc.Reader)",
			}},
		},
		{
			Name: "consul-snapshot-not-synced", Layer: "raft", Source: "hashicorp/raft#230",
			About:    "deletes the log behind a snapshot that is not yet on disk",
			Property: "log or recovery or state or linear", NotByDefault: true, HeldOut: true,
			Edits: []programs.Edit{{
				Module: raftModule, File: "file_snapshot.go",
				Old: "f.noSync,\n",
				New: "f.noSync || sunderSwitch(\"consul-snapshot-not-synced\"),\n",
			}},
		},
		{
			Name: "consul-transfer-never-ends", Layer: "raft", Source: "hashicorp/raft#493",
			About:    "after a transfer of the leadership has failed, the leader refuses writes for the rest of its term",
			Property: "recovery", NotByDefault: true, HeldOut: true,
			Edits: []programs.Edit{{
				Module: raftModule, File: "raft.go",
				Old: "				defer r.setLeadershipTransferInProgress(false)\n",
				New: "				defer r.setLeadershipTransferInProgress(false)\n" +
					"				defer func() {\n" +
					"					if r.getState() == Leader && r.getLeadershipTransferInProgress() &&\n" +
					"						sunderSwitch(\"consul-transfer-never-ends\") {\n" +
					"						<-leftLeaderLoop\n					}\n				}()\n",
			}},
		},
	}
}
