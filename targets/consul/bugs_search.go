package consul

import (
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

// searchBugs returns bugs whose harm passes by itself or needs a narrow window. The search is tuned on them, and they
// are not part of the benchmark.
func searchBugs() []target.Bug {
	return []target.Bug{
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
			Name: "consul-wait-outlives-store", Layer: "store", Source: "hashicorp/consul#2675",
			About:    "a blocking query sleeps until its timeout if its server installs a snapshot meanwhile",
			Property: "wakeup", NotByDefault: true,
			Edits: []programs.Edit{{
				Module: consulModule, File: "agent/blockingquery/blockingquery.go",
				Old: "		// exit if the state store has been abandoned\n		select {\n		case <-store.AbandonCh():\n",
				New: "		// exit if the state store has been abandoned\n		select {\n		case <-store.AbandonCh():\n" +
					"			if sunderSwitch(\"consul-wait-outlives-store\") {\n				<-ctx.Done()\n			}\n",
			}},
		},
		{
			Name: "consul-follower-counted-twice", Layer: "raft", Source: "Ongaro's thesis 6.2, 6.4",
			About:    "a leader that confirms its leadership counts each follower twice, so two of five servers suffice",
			Property: "linear", NotByDefault: true,
			Edits: []programs.Edit{
				{
					Module: raftModule, File: "raft.go",
					Old: "	if contacted < quorum {\n",
					New: "	if contacted < quorum && (2*contacted-1 < quorum || !sunderSwitch(\"consul-follower-counted-twice\")) {\n",
				},
				{
					Module: raftModule, File: "future.go",
					Old: "		v.votes++\n",
					New: "		v.votes++\n" +
						"		if v.votes < v.quorumSize && 2*v.votes-1 >= v.quorumSize &&\n" +
						"			sunderSwitch(\"consul-follower-counted-twice\") {\n" +
						"			v.votes = v.quorumSize\n		}\n",
				},
			},
		},
	}
}
