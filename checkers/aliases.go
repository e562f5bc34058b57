package checkers

import (
	"encoding/json"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/consistency"
	"github.com/sunder-dev/sunder/checkers/coordination"
	"github.com/sunder-dev/sunder/checkers/liveness"
	"github.com/sunder-dev/sunder/checkers/raftrules"
	"github.com/sunder-dev/sunder/harness/history"
)

// This file keeps the released names whose declarations are in the packages below. New code uses those packages.

// Types of package [checking].
type (
	Anomaly    = checking.Anomaly
	Attachment = checking.Attachment
	Checker    = checking.Checker
	Entry      = checking.Entry
	Evidence   = checking.Evidence
	Finding    = checking.Finding
	LivePart   = checking.LivePart
	Options    = checking.Options
	Result     = checking.Result
	Timeline   = checking.Timeline
	TimelineOp = checking.TimelineOp
	Verdict    = checking.Verdict
)

// Constants of package [checking].
const (
	BrokenLease       = checking.BrokenLease
	BrokenWatch       = checking.BrokenWatch
	ConflictingReads  = checking.ConflictingReads
	DirtyRead         = checking.DirtyRead
	DivergedLog       = checking.DivergedLog
	DivergedState     = checking.DivergedState
	DoubleHolder      = checking.DoubleHolder
	DoubleLeader      = checking.DoubleLeader
	DoubleVote        = checking.DoubleVote
	DuplicateElement  = checking.DuplicateElement
	DuplicateToken    = checking.DuplicateToken
	ExceededThreshold = checking.ExceededThreshold
	FailedElement     = checking.FailedElement
	ForgottenEntry    = checking.ForgottenEntry
	ForgottenTerm     = checking.ForgottenTerm
	IndexRegression   = checking.IndexRegression
	Invalid           = checking.Invalid
	KindText          = checking.KindText
	KindTimeline      = checking.KindTimeline
	LeadersAtOnce     = checking.LeadersAtOnce
	LiveCalls         = checking.LiveCalls
	LiveNotes         = checking.LiveNotes
	LiveWhole         = checking.LiveWhole
	LostElement       = checking.LostElement
	LostUpdate        = checking.LostUpdate
	LostWrite         = checking.LostWrite
	LowerToken        = checking.LowerToken
	MissedWakeup      = checking.MissedWakeup
	MissingQuorum     = checking.MissingQuorum
	NoConvergence     = checking.NoConvergence
	NoRecovery        = checking.NoRecovery
	NoRestart         = checking.NoRestart
	NonMonotonicRead  = checking.NonMonotonicRead
	NotLinearizable   = checking.NotLinearizable
	NotLive           = checking.NotLive
	NotSequential     = checking.NotSequential
	OldTermCommit     = checking.OldTermCommit
	Panic             = checking.Panic
	PhantomElement    = checking.PhantomElement
	PhantomValue      = checking.PhantomValue
	ReadInversion     = checking.ReadInversion
	RejectedWrite     = checking.RejectedWrite
	RepeatedWrite     = checking.RepeatedWrite
	RevertedValue     = checking.RevertedValue
	StaleCompare      = checking.StaleCompare
	StaleElement      = checking.StaleElement
	StaleOrLost       = checking.StaleOrLost
	StaleRead         = checking.StaleRead
	StaleToken        = checking.StaleToken
	StaleVote         = checking.StaleVote
	StuckUpgrade      = checking.StuckUpgrade
	Unclassified      = checking.Unclassified
	Unknown           = checking.Unknown
	UnsavedVote       = checking.UnsavedVote
	UnsyncedAck       = checking.UnsyncedAck
	Valid             = checking.Valid
	WrongAnswer       = checking.WrongAnswer
)

// Decode calls [checking.Decode].
func Decode[T any](data json.RawMessage) (T, error) { return checking.Decode[T](data) }

// Defaults calls [checking.DefaultOptions].
func Defaults() Options { return checking.DefaultOptions() }

// Worst calls [checking.Worst].
func Worst(results []Result) Verdict { return checking.Worst(results) }

// Types of package [consistency].
type (
	Cycle     = consistency.Cycle
	CycleEdge = consistency.CycleEdge
)

// Constants of package [consistency].
const (
	KindCycle = consistency.KindCycle
)

// Types of package [coordination].
type (
	Claim        = coordination.Claim
	Ending       = coordination.TenureEnd
	GuardedWrite = coordination.GuardedWrite
	Overlap      = coordination.Overlap
	Tenure       = coordination.Tenure
	Tenures      = coordination.Tenures
)

// Constants of package [coordination].
const (
	KindClaims  = coordination.KindClaims
	KindTenures = coordination.KindTenures
	NotHeardOf  = coordination.Unobserved
	Refused     = coordination.Refused
	Released    = coordination.Released
	Told        = coordination.Notified
)

// Elections calls [coordination.Elections].
func Elections(notes *history.Notes) (won []history.Said[history.Claim]) {
	return coordination.Elections(notes)
}

// Types of package [raftrules].
type (
	Exchange    = raftrules.Exchange
	SentMessage = raftrules.SentMessage
	Sighting    = raftrules.ObservedState
)

// Constants of package [raftrules].
const (
	KindMessages = raftrules.KindMessages
	KindStates   = raftrules.KindStates
)

// Types of package [liveness].
type (
	Availability = liveness.Availability
	Counts       = liveness.Counts
	Exit         = liveness.Exit
	Failover     = liveness.Failover
	Spread       = liveness.Distribution
)

// Constants of package [liveness].
const (
	DefaultMinRate       = liveness.DefaultMinRate
	DefaultRecoverWithin = liveness.DefaultRecoverWithin
	KindAlarms           = liveness.KindAlarms
	KindAvailability     = liveness.KindAvailability
	KindCounts           = liveness.KindCounts
	KindExits            = liveness.KindExits
)

// CheckThreshold calls [liveness.CheckThreshold].
func CheckThreshold(text string) error { return liveness.CheckThreshold(text) }

// Failovers calls [liveness.Failovers].
func Failovers(h *history.History) (all []Failover) { return liveness.Failovers(h) }

// NewLeader calls [liveness.NewLeader].
func NewLeader(all []history.Said[history.Claim], f history.Fault, taken []string) (time.Duration, bool) {
	return liveness.NewLeader(all, f, taken)
}

// Starved calls [liveness.Starved].
func Starved(h *history.History) string { return liveness.Starved(h) }
