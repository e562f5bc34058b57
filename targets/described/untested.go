package described

import (
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/target"
)

// Unchecked implements [target.UncheckedReporter] with what the file leaves out, and the fields that would add it.
// Members that elect a leader with terms, and without the help of other roles, probably use Raft.
func (t *Target) Unchecked() (gaps []string) {
	d := &t.description
	can := t.Can()
	lacks := func(c capability.Name) bool { return !slices.Contains(can, c) }
	hasKeys := !lacks(capability.KV) && d.Maelstrom == ""
	usesRaft := d.library() != "" || !lacks(capability.Leader) && !d.SingleLeader && len(d.Roles) == 0
	hasRequests := usesRaft && d.Maelstrom == ""

	var missing []string
	note := func(left bool, what string) {
		if left {
			missing = append(missing, what)
		}
	}
	note(hasKeys && lacks(capability.CAS), "compare-and-set (cas)")
	note(hasKeys && lacks(capability.Delete) && t.Promise() == target.Linearizable, "deletes (delete)")
	note(hasRequests && !d.hasStatus(), "the members' views of the leader (status)")
	note(hasRequests && lacks(capability.MoveLeader), "leadership transfers (transfer)")
	note(hasRequests && lacks(capability.SaveSnapshot), "snapshots on request (snapshot)")
	note(hasRequests && d.LogKept == 0, "snapshots sent to followers (log_kept)")
	note(hasRequests && lacks(capability.ReplaceMember), "changes of members (add, remove)")
	note(hasRequests && d.Majority == nil && !t.MajorityServes(), "a bare majority (majority)")
	note(usesRaft && d.library() == "", "Raft's messages (raft)")
	note(d.Raft == nil && d.tapped() && !d.Volatile, "syncs of Raft's log (raft)")
	note(d.tapped() && !d.allVote(), "the quorums of elections and commits (raft.all_vote)")
	if missing != nil {
		gaps = append(gaps, strings.Join(missing, ", ")+"; the target file lacks the fields in parentheses")
	}
	if d.library() != "" && !d.tapped() {
		gaps = append(gaps, "Raft's rules of votes, commits and syncs, because the members have their own transport")
	}
	return gaps
}

// neededFields has the fields that give a capability. A driver has operations of the same names.
var neededFields = map[capability.Name]string{
	capability.CAS:           opCAS,
	capability.Delete:        opDelete,
	capability.MoveLeader:    requestTransfer,
	capability.SaveSnapshot:  requestSnapshot,
	capability.ReplaceMember: requestAdd + ", and " + requestRemove + " too",
}

// Advice implements [target.Adviser].
func (t *Target) Advice(c capability.Name) string {
	d := &t.description
	switch {
	case c == capability.NodeKill && d.Volatile:
		return "its file says that it is volatile"
	case (c == capability.NodeWipe || c == capability.NodeRot) && d.preparesOnce():
		return "the commands of prepare run only once, so a member cannot replace its data"
	case slices.Contains(t.Can(), c):
		return ""
	case c == capability.Clock && d.Build != nil:
		return "its file turns clocks off"
	case c == capability.Failpoints || c == capability.Clock:
		return "that needs a Go program, and the field build in its file"
	case c == capability.RaftMessages:
		return "its file does not have the field raft"
	case c == capability.Leader:
		return "its file has neither status nor claim, which identify the leader, nor serves: leader"
	case neededFields[c] != "" && d.Driver.calls():
		return "its driver does not list the operation " + neededFields[c]
	case neededFields[c] != "" && d.Maelstrom == "":
		return "its file lacks the request " + neededFields[c]
	}
	for _, op := range driverOperations {
		if slices.Contains(op.can, c) && d.Driver.calls() {
			return "its driver does not list the operation " + op.name
		}
	}
	return ""
}
