package node

import (
	"github.com/sunder-dev/sunder/targets/kvhttp"
	"github.com/sunder-dev/sunder/targets/raft/core"
)

// Request is the body of a write or a compare-and-set.
//
// Deprecated: Use [kvhttp.Request].
type Request = kvhttp.Request

// Reply is the body of a response.
//
// Deprecated: Use [kvhttp.Reply].
type Reply = kvhttp.Reply

// Bugs returns the first twelve bugs that could be planted in a node. It does not grow.
//
// Deprecated: Use Bugs of package raft, which has all of them.
func Bugs() []core.Bug {
	return []core.Bug{
		core.QuorumMinusOne, core.ForgetVote, core.TwoVotes, core.VoteStaleLog, core.CommitOldTerm,
		core.StaleRead, core.LeaseRead, core.NoStepDown,
		AckBeforeFsync, AckBeforeCommit, CASUnchecked, ApplyTwice,
	}
}
