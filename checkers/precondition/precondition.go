// Package precondition names the evidence that a known bug can require; see [history.KnownBug].When.
// docs/reference/excuses.md says what each one needs of a history.
//
// To add one, declare it with a function that returns the nodes and the periods in which it holds, as snapshots.go
// does. Any checker's finding can then require it, in a target's list of bugs or in an accept file.
package precondition

import (
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/harness/history"
)

// These need more than a node and a time, so the checkers that find their anomalies decide them.
var (
	DeposedRevoke       = excuse.DeposedRevoke.Precondition()
	StalledRevoke       = excuse.StalledRevoke.Precondition()
	QueuedRevoke        = excuse.QueuedRevoke.Precondition()
	LatePromotion       = excuse.LatePromotion.Precondition()
	DeposedRenewal      = excuse.DeposedRenewal.Precondition()
	RetriedExpiry       = excuse.RetriedExpiry.Precondition()
	LeftoverTimer       = excuse.LeftoverTimer.Precondition()
	LateRenewal         = excuse.LateRenewal.Precondition()
	ExpiryDuringRenewal = excuse.ExpiryDuringRenewal.Precondition()
	ReusedLeaseID       = excuse.ReusedLeaseID.Precondition()
	FastRefusal         = excuse.FastRefusal.Precondition()
	OutdatedSnapshot    = excuse.OutdatedSnapshot.Precondition()
)

// LateAnswers requires that a deposed leader may be receiving messages from before the election of its successor.
var LateAnswers = excuse.DeclarePrecondition(excuse.LateAnswers, excuse.Rule{
	Name:     "late-answers",
	Checkers: []string{"linear"},
	Event:    "a link to a leader is slow or cut when its successor is elected",
	Anomaly:  "a stale read (variant after-late-answers)",
	Node:     "any",
	Period:   "until the old leader has learned of the election; for a cut link, only from its heal on",
	Why:      "hashicorp/raft takes any answer of a follower for the confirmation of all reads that wait for one.",
})

// All returns every precondition.
func All() (all []history.Precondition) {
	for _, r := range excuse.Table {
		if r.Effect == excuse.Attributed {
			all = append(all, r.Precondition())
		}
	}
	return all
}
