package consul

import (
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

// serverBugs returns the bugs that are planted in the server around Raft and the store.
func serverBugs() []target.Bug {
	return []target.Bug{
		{
			Name: "consul-read-catching-up", Layer: "server", Source: "hashicorp/consul#2644",
			About: "a new leader answers consistent reads before it has applied its log", Property: "linear",
			Edits: []programs.Edit{{
				Module: consulModule, File: "agent/consul/server.go",
				Old: "	return atomic.LoadInt32(&s.readyForConsistentReads) == 1\n",
				New: "	return atomic.LoadInt32(&s.readyForConsistentReads) == 1 || sunderSwitch(\"consul-read-catching-up\")\n",
			}},
		},
		{
			Name: "consul-read-unconfirmed", Layer: "server", Source: "hashicorp/consul#54",
			About: "a leader answers consistent reads without confirming its leadership with a quorum", Property: "linear",
			Edits: []programs.Edit{{
				Module: consulModule, File: "agent/consul/rpc.go",
				Old: "	future := s.raft.VerifyLeader()\n	if err := future.Error(); err != nil {\n" +
					"		return err // fail fast if leader verification fails\n",
				New: "	if sunderSwitch(\"consul-read-unconfirmed\") {\n		return nil\n	}\n" +
					"	future := s.raft.VerifyLeader()\n	if err := future.Error(); err != nil {\n" +
					"		return err // fail fast if leader verification fails\n",
			}},
		},
		{
			Name: "consul-session-not-renewed", Layer: "server", Source: "hashicorp/consul#912",
			About: "sessions expire after their first TTL, even if clients renew them", Property: "lease",
			ReproduceWith: "--workload lease",
			Edits: []programs.Edit{{
				Module: consulModule, File: "agent/consul/session_ttl.go",
				Old: "	ttl = ttl * structs.SessionTTLMultiplier\n",
				New: "	if s.sessionTimers.Get(id) != nil && sunderSwitch(\"consul-session-not-renewed\") {\n		return\n	}\n" +
					"	ttl = ttl * structs.SessionTTLMultiplier\n",
			}},
		},
		{
			Name: "consul-barrier-ends-duties", Layer: "server", Source: "hashicorp/consul#3545",
			About: "a leader whose barrier fails stays the leader, but serves no consistent reads and expires no " +
				"sessions",
			Property: "recovery", NotByDefault: true,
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
			Name: "consul-expiry-not-retried", Layer: "server", Source: "hashicorp/consul#2435",
			About:    "a leader that fails once to destroy an expired session keeps it for the rest of its term",
			Property: "recovery or lease", NotByDefault: true,
			Edits: []programs.Edit{{
				Module: consulModule, File: "agent/consul/session_ttl.go",
				Old: "		s.logger.Error(\"Invalidation failed\", \"error\", err)\n",
				New: "		s.logger.Error(\"Invalidation failed\", \"error\", err)\n" +
					"		if s.IsLeader() && sunderSwitch(\"consul-expiry-not-retried\") {\n			return\n		}\n",
			}},
		},
		{
			Name: "consul-renewal-without-leader", Layer: "server", Source: "Gray and Cheriton, SOSP 1989",
			About:    "a server that finds no leader within its hold time confirms the renewal of a session itself",
			Property: "lease", NotByDefault: true,
			ReproduceWith: "--workload lease --nodes 3 --clients 30 --speed 5 --nemesis partition:isolate@one=4s/1s",
			Edits: []programs.Edit{{
				Module: consulModule, File: "agent/consul/session_endpoint.go",
				Old: "ForwardRPC(\"Session.Renew\", args, reply); done {\n",
				New: "ForwardRPC(\"Session.Renew\", args, reply); done &&\n" +
					"		!(structs.IsErrNoLeader(err) && sunderSwitch(\"consul-renewal-without-leader\")) {\n",
			}},
		},
	}
}
