package etcd

import (
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

// heldOutBugs returns the bugs that measure how well the defaults find unknown bugs. Do not tune checkers, scenarios or
// settings on them.
func heldOutBugs() []target.Bug {
	return []target.Bug{
		{
			Name: "etcd-step-down-clears-vote", Layer: "raft", Source: "microsoft/CCF#8094", HeldOut: true,
			About:    "forgets its vote when it becomes a follower within the same term",
			Property: "leader or linear or state or log",
			Edits: []programs.Edit{{
				Module: raftModule, File: "raft.go",
				Old: "	r.step = stepFollower\n	r.reset(term)\n",
				New: "	r.step = stepFollower\n	r.reset(term)\n" +
					"	if r.state != StateFollower && r.Vote != None && sunderSwitch(\"etcd-step-down-clears-vote\") {\n" +
					"		r.Vote = None\n	}\n",
			}},
		},
	}
}
