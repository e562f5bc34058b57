package described

import (
	"errors"

	"github.com/sunder-dev/sunder/harness/target"
)

// Raft is the format of the Raft messages on the members' first port. See docs/reference/checking.md#rafts-rules.
type Raft struct {
	// Protocol is "hashicorp/raft" for that library's "NetworkTransport", or "etcd/rafthttp".
	Protocol string `yaml:"protocol"`
	// Prefix is the bytes that a Raft connection begins with, if the port is shared with other protocols.
	Prefix string `yaml:"prefix"`
	// NoSync is true if members do not sync their logs, or keep them outside their data directories.
	NoSync bool `yaml:"no_sync"`
	// AllVote is true if all nodes are voters from the start. Only then are quorums checked.
	AllVote bool `yaml:"all_vote"`
}

func (d *Description) raftWire() target.RaftWire {
	if d.Raft == nil {
		return target.RaftWire{}
	}
	return target.RaftWire{
		Protocol: target.RaftProtocol(d.Raft.Protocol), Prefix: d.Raft.Prefix, NoSync: d.Raft.NoSync || d.Volatile,
		AllVote: d.Raft.AllVote,
	}
}

func (d *Description) checkRaft() (field string, err error) {
	if d.Raft == nil {
		return "", nil
	}
	if d.Maelstrom != "" {
		return "raft", errors.New("a program for Maelstrom sends no packets of its own")
	}
	return "raft", d.raftWire().Validate()
}

// RaftWire implements [target.Tappable]. It is used only if the description has the field raft.
func (t *Target) RaftWire() target.RaftWire { return t.description.raftWire() }

// Unchecked implements [target.UncheckedReporter]. Members that elect a leader with terms, and without the help of
// other roles, probably use Raft.
func (t *Target) Unchecked() []string {
	d := &t.description
	hasLeader := d.hasStatus() || d.claim != nil || t.OnlyLeaderServes()
	if d.Raft != nil || !hasLeader || d.SingleLeader || len(d.Roles) > 0 {
		return nil
	}
	return []string{"Raft's rules, because the target file has no field raft to read the members' messages"}
}
