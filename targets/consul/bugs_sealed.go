package consul

import (
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

// sealedBugs returns the bugs of the benchmark that --bugs sealed selects.
func sealedBugs() []target.Bug {
	return []target.Bug{
		{
			Name: "consul-leader-loops-overlap", Layer: "server", Source: "hashicorp/consul#2896",
			About: "a server that leads again starts its duties before the old ones have ended, whose end then " +
				"stops them",
			Property: "recovery or log or lease", NotByDefault: true,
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
			Name: "consul-snapshot-left-unread", Layer: "raft", Source: "hashicorp/raft#215",
			About: "rejects a snapshot without reading it, so the sender of a large one never gets the answer " +
				"and retries",
			Property: "recovery", NotByDefault: true,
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
			Property: "log or recovery or state or linear", NotByDefault: true,
			Edits: []programs.Edit{{
				Module: raftModule, File: "file_snapshot.go",
				Old: "f.noSync,\n",
				New: "f.noSync || sunderSwitch(\"consul-snapshot-not-synced\"),\n",
			}},
		},
	}
}
