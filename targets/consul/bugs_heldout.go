package consul

import (
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

// heldOutBugs returns the bugs that measure how well the defaults find unknown bugs. Do not tune checkers, scenarios or
// settings on them.
func heldOutBugs() []target.Bug {
	return []target.Bug{
		{
			Name: "consul-pre-vote-counted", Layer: "raft", Source: "canonical/raft#196", HeldOut: true,
			About: "a candidate counts pre-votes that arrive late as votes", Property: "leader or linear or state",
			Edits: []programs.Edit{
				{
					Module: raftModule, File: "raft.go",
					Old: "	preVoteRefusedVotes := 0\n",
					New: "	preVoteRefusedVotes := 0\n	lateCh, late := prevoteCh, 0\n",
				},
				{
					Module: raftModule, File: "raft.go",
					Old: "			if grantedVotes >= votesNeeded {\n",
					New: "			for len(lateCh) > 0 {\n				if (<-lateCh).Granted {\n					late++\n				}\n			}\n" +
						"			if grantedVotes >= votesNeeded ||\n" +
						"				grantedVotes+late >= votesNeeded && sunderSwitch(\"consul-pre-vote-counted\") {\n",
				},
			},
		},
		{
			Name: "consul-restore-resets-index", Layer: "store", Source: "hashicorp/consul#8474", HeldOut: true,
			About:    "keys that are restored from a snapshot get the snapshot's index instead of their own",
			Property: "state or tree or linear",
			Edits: []programs.Edit{{
				Module: consulModule, File: "agent/consul/fsm/snapshot_ce.go",
				Old: "	if err := restore.KVS(&req); err != nil {\n",
				New: "	if req.CreateIndex != header.LastIndex && sunderSwitch(\"consul-restore-resets-index\") {\n" +
					"		req.CreateIndex, req.ModifyIndex = header.LastIndex, header.LastIndex\n	}\n" +
					"	if err := restore.KVS(&req); err != nil {\n",
			}},
		},
	}
}
