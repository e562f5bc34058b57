package raft

import (
	"context"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/targets/raft/internal/core"
	"github.com/sunder-dev/sunder/targets/raft/internal/node"
)

// Stored implements [target.StorageReader]. The log begins anew, with the current state, at each snapshot.
func (t *Target) Stored(_ context.Context, dataDir string) (s history.Stored, err error) {
	err = node.ScanLog(dataDir, func(hard core.HardState) {
		state := history.HardState{Term: hard.Term, Voted: hard.Vote != core.None}
		if state.Voted {
			state.For = hard.Vote.Place().String()
		}
		s.AddState(state)
	}, func(index, term uint64, change bool, data []byte) {
		var kind byte
		if change {
			kind = 1
		}
		s.AddEntry(index, term, kind, data)
	})
	if err == nil && len(s.States) == 0 {
		s.AddState(history.HardState{}) // as the node would start
	}
	return s, err
}
