package consul

import (
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
)

// rpcRaft is the first byte of a Raft connection to the server port (agent/pool/conn.go).
const rpcRaft = "\x01"

// RaftWire implements [target.Tappable].
func (t *Target) RaftWire() target.RaftWire {
	w := target.RaftWire{Protocol: target.HashicorpRaft, Prefix: rpcRaft, AllVote: !t.ownFile}
	for _, flag := range t.Flags {
		flag = strings.ToLower(flag)
		if strings.Contains(flag, "leave") { // a server that is stopped may give up its vote
			w.AllVote = false
		}
		// These may keep the log in memory or elsewhere, or start the cluster with fewer voters.
		for _, word := range []string{"-dev", "-config", "data-dir", "data_dir", "bootstrap", "autopilot"} {
			if strings.Contains(flag, word) {
				w.NoSync, w.AllVote = true, false
			}
		}
	}
	return w
}

var _ target.TraitReporter = (*Target)(nil)

// Traits implements [target.TraitReporter].
func (t *Target) Traits() map[history.Trait]bool {
	return map[history.Trait]bool{
		history.SessionTimers: true, history.ChangesVoters: !t.RaftWire().AllVote,
		history.ShortTimeouts: t.shortensTimeouts(),
	}
}
