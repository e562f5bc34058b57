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
	LatePromotion       = excuse.LatePromotion.Precondition()
	DeposedRenewal      = excuse.DeposedRenewal.Precondition()
	RetriedExpiry       = excuse.RetriedExpiry.Precondition()
	LateRenewal         = excuse.LateRenewal.Precondition()
	ExpiryDuringRenewal = excuse.ExpiryDuringRenewal.Precondition()
	ReusedLeaseID       = excuse.ReusedLeaseID.Precondition()
	RacingHeartbeat     = excuse.RacingHeartbeat.Precondition()
	RacingCandidacy     = excuse.RacingCandidacy.Precondition()
	OutdatedSnapshot    = excuse.OutdatedSnapshot.Precondition()
)

// All returns every precondition.
func All() (all []history.Precondition) {
	for _, r := range excuse.Table {
		if r.Effect == excuse.Attributed {
			all = append(all, r.Precondition())
		}
	}
	return all
}
