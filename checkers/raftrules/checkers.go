package raftrules

import (
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
)

// Checkers returns the checkers of this package, by name.
func Checkers() map[string]checking.Entry {
	return map[string]checking.Entry{
		"wire": {
			About: "the Raft messages between members follow the rules of elections, replication and durability", Members: 2,
			Live: checking.LiveNotes,
			New:  func(o checking.Options, _ string) checking.Checker { return wire{o} },
			Facts: checking.Facts{
				Subject:  checking.RaftRules,
				Internal: true,
				Anomalies: []string{
					checking.DivergedLog, checking.DoubleLeader, checking.DoubleVote, checking.ForgottenEntry,
					checking.ForgottenTerm, checking.MissingQuorum, checking.NeglectedFollower, checking.OldTermCommit,
					checking.StaleVote, checking.UnsyncedAck,
				},
				Variants: []string{"election", "commit", "entry", "vote", "skipped-term", "new-candidate", "follower"},
				Needs: []checking.Need{
					{Signature: "wire/unsynced-acknowledgement", Instrument: checking.SyncTap},
					{Signature: "wire/forgotten-entry", HiddenBy: []string{excuse.NoSync.Name}},
					{Signature: "wire/forgotten-term", HiddenBy: []string{excuse.NoSync.Name}},
					{Signature: "wire/double-vote", HiddenBy: []string{excuse.NoSync.Name}},
					{Signature: "wire/missing-quorum", HiddenBy: []string{
						excuse.UnknownVoters.Name, excuse.JoiningVoters.Name, excuse.OwnCluster.Name,
					}},
				},
			},
		},
		"stored": {
			About: "on the members' disks, votes are durable and unique, terms never decrease, and logs match",
			Live:  checking.LiveNotes,
			New:   func(o checking.Options, _ string) checking.Checker { return stored{o} },
			Facts: checking.Facts{
				Subject:  checking.RaftRules,
				Internal: true,
				Anomalies: []string{
					checking.DivergedLog, checking.DoubleVote, checking.ForgottenTerm, checking.MisloadedState,
					checking.UnsavedVote,
				},
				Variants: []string{"term", "log", "beyond-snapshot"},
				Needs: []checking.Need{
					{Signature: "stored/unsaved-vote", HiddenBy: []string{excuse.UnknownVoters.Name}},
				},
			},
		},
		"state": {
			About: "nodes that applied the same log index are in the same state", Members: 2,
			Live: checking.LiveNotes,
			New:  func(o checking.Options, _ string) checking.Checker { return state{o} },
			Facts: checking.Facts{
				Subject:      checking.EqualReplicas,
				Internal:     true,
				Anomalies:    []string{checking.DivergedState},
				OpenVariants: true,
			},
		},
		"monotonic": {
			About: "a node's term never decreases, unless its disk was lost",
			New:   func(o checking.Options, _ string) checking.Checker { return monotonic{o} },
			Facts: checking.Facts{
				Subject:   checking.MonotonicTerms,
				Internal:  true,
				Anomalies: []string{checking.ForgottenTerm},
			},
		},
	}
}
