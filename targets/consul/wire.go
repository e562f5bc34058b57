package consul

import (
	"strings"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
)

// rpcRaft is the first byte of a Raft connection to the server port (agent/pool/conn.go).
const rpcRaft = "\x01"

// RaftWire implements [harness.Tappable].
func (t *Target) RaftWire() harness.RaftWire {
	w := harness.RaftWire{Protocol: harness.HashicorpRaft, Prefix: rpcRaft, AllVote: !t.ownFile}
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

var _ harness.TraitReporter = (*Target)(nil)

// Traits implements [harness.TraitReporter].
func (t *Target) Traits() map[history.Trait]bool {
	return map[history.Trait]bool{
		history.SessionTimers: true, history.ChangesVoters: !t.RaftWire().AllVote,
		history.ShortTimeouts: t.shortensTimeouts(),
	}
}
