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

// This file keeps the released names whose declarations are in the packages below. They will stay.

// Types of package [checking].
type (
	// Deprecated: Use [checking.Anomaly].
	Anomaly = checking.Anomaly
	// Deprecated: Use [checking.Attachment].
	Attachment = checking.Attachment
	// Deprecated: Use [checking.Checker].
	Checker = checking.Checker
	// Deprecated: Use [checking.Entry].
	Entry = checking.Entry
	// Deprecated: Use [checking.Evidence].
	Evidence = checking.Evidence
	// Deprecated: Use [checking.Finding].
	Finding = checking.Finding
	// Deprecated: Use [checking.LivePart].
	LivePart = checking.LivePart
	// Deprecated: Use [checking.Options].
	Options = checking.Options
	// Deprecated: Use [checking.Result].
	Result = checking.Result
	// Deprecated: Use [checking.Timeline].
	Timeline = checking.Timeline
	// Deprecated: Use [checking.TimelineOp].
	TimelineOp = checking.TimelineOp
	// Deprecated: Use [checking.Verdict].
	Verdict = checking.Verdict
)

// Constants of package [checking].
const (
	// Deprecated: Use [checking.BrokenLease].
	BrokenLease = checking.BrokenLease
	// Deprecated: Use [checking.BrokenWatch].
	BrokenWatch = checking.BrokenWatch
	// Deprecated: Use [checking.ConflictingReads].
	ConflictingReads = checking.ConflictingReads
	// Deprecated: Use [checking.DirtyRead].
	DirtyRead = checking.DirtyRead
	// Deprecated: Use [checking.DivergedLog].
	DivergedLog = checking.DivergedLog
	// Deprecated: Use [checking.DivergedState].
	DivergedState = checking.DivergedState
	// Deprecated: Use [checking.DoubleHolder].
	DoubleHolder = checking.DoubleHolder
	// Deprecated: Use [checking.DoubleLeader].
	DoubleLeader = checking.DoubleLeader
	// Deprecated: Use [checking.DoubleVote].
	DoubleVote = checking.DoubleVote
	// Deprecated: Use [checking.DuplicateElement].
	DuplicateElement = checking.DuplicateElement
	// Deprecated: Use [checking.DuplicateToken].
	DuplicateToken = checking.DuplicateToken
	// Deprecated: Use [checking.ExceededThreshold].
	ExceededThreshold = checking.ExceededThreshold
	// Deprecated: Use [checking.FailedElement].
	FailedElement = checking.FailedElement
	// Deprecated: Use [checking.ForgottenEntry].
	ForgottenEntry = checking.ForgottenEntry
	// Deprecated: Use [checking.ForgottenTerm].
	ForgottenTerm = checking.ForgottenTerm
	// Deprecated: Use [checking.IndexRegression].
	IndexRegression = checking.IndexRegression
	// Deprecated: Use [checking.Invalid].
	Invalid = checking.Invalid
	// Deprecated: Use [checking.KindText].
	KindText = checking.KindText
	// Deprecated: Use [checking.KindTimeline].
	KindTimeline = checking.KindTimeline
	// Deprecated: Use [checking.LeadersAtOnce].
	LeadersAtOnce = checking.LeadersAtOnce
	// Deprecated: Use [checking.LiveCalls].
	LiveCalls = checking.LiveCalls
	// Deprecated: Use [checking.LiveNotes].
	LiveNotes = checking.LiveNotes
	// Deprecated: Use [checking.LiveWhole].
	LiveWhole = checking.LiveWhole
	// Deprecated: Use [checking.LostElement].
	LostElement = checking.LostElement
	// Deprecated: Use [checking.LostUpdate].
	LostUpdate = checking.LostUpdate
	// Deprecated: Use [checking.LostWrite].
	LostWrite = checking.LostWrite
	// Deprecated: Use [checking.LowerToken].
	LowerToken = checking.LowerToken
	// Deprecated: Use [checking.MissedWakeup].
	MissedWakeup = checking.MissedWakeup
	// Deprecated: Use [checking.MissingQuorum].
	MissingQuorum = checking.MissingQuorum
	// Deprecated: Use [checking.NoConvergence].
	NoConvergence = checking.NoConvergence
	// Deprecated: Use [checking.NoRecovery].
	NoRecovery = checking.NoRecovery
	// Deprecated: Use [checking.NoRestart].
	NoRestart = checking.NoRestart
	// Deprecated: Use [checking.NonMonotonicRead].
	NonMonotonicRead = checking.NonMonotonicRead
	// Deprecated: Use [checking.NotLinearizable].
	NotLinearizable = checking.NotLinearizable
	// Deprecated: Use [checking.NotLive].
	NotLive = checking.NotLive
	// Deprecated: Use [checking.NotSequential].
	NotSequential = checking.NotSequential
	// Deprecated: Use [checking.OldTermCommit].
	OldTermCommit = checking.OldTermCommit
	// Deprecated: Use [checking.Panic].
	Panic = checking.Panic
	// Deprecated: Use [checking.PhantomElement].
	PhantomElement = checking.PhantomElement
	// Deprecated: Use [checking.PhantomValue].
	PhantomValue = checking.PhantomValue
	// Deprecated: Use [checking.ReadInversion].
	ReadInversion = checking.ReadInversion
	// Deprecated: Use [checking.RejectedWrite].
	RejectedWrite = checking.RejectedWrite
	// Deprecated: Use [checking.RepeatedWrite].
	RepeatedWrite = checking.RepeatedWrite
	// Deprecated: Use [checking.RevertedValue].
	RevertedValue = checking.RevertedValue
	// Deprecated: Use [checking.StaleCompare].
	StaleCompare = checking.StaleCompare
	// Deprecated: Use [checking.StaleElement].
	StaleElement = checking.StaleElement
	// Deprecated: Use [checking.StaleOrLost].
	StaleOrLost = checking.StaleOrLost
	// Deprecated: Use [checking.StaleRead].
	StaleRead = checking.StaleRead
	// Deprecated: Use [checking.StaleToken].
	StaleToken = checking.StaleToken
	// Deprecated: Use [checking.StaleVote].
	StaleVote = checking.StaleVote
	// Deprecated: Use [checking.StuckUpgrade].
	StuckUpgrade = checking.StuckUpgrade
	// Deprecated: Use [checking.Unclassified].
	Unclassified = checking.Unclassified
	// Deprecated: Use [checking.Unknown].
	Unknown = checking.Unknown
	// Deprecated: Use [checking.UnsavedVote].
	UnsavedVote = checking.UnsavedVote
	// Deprecated: Use [checking.UnsyncedAck].
	UnsyncedAck = checking.UnsyncedAck
	// Deprecated: Use [checking.Valid].
	Valid = checking.Valid
	// Deprecated: Use [checking.WrongAnswer].
	WrongAnswer = checking.WrongAnswer
)

// Decode calls [checking.Decode].
//
// Deprecated: Use [checking.Decode].
func Decode[T any](data json.RawMessage) (T, error) { return checking.Decode[T](data) }

// Defaults calls [checking.DefaultOptions].
//
// Deprecated: Use [checking.DefaultOptions].
func Defaults() checking.Options { return checking.DefaultOptions() }

// Worst calls [checking.Worst].
//
// Deprecated: Use [checking.Worst].
func Worst(results []checking.Result) checking.Verdict { return checking.Worst(results) }

// Types of package [consistency].
type (
	// Deprecated: Use [consistency.Cycle].
	Cycle = consistency.Cycle
	// Deprecated: Use [consistency.CycleEdge].
	CycleEdge = consistency.CycleEdge
)

// Constants of package [consistency].
const (
	// Deprecated: Use [consistency.KindCycle].
	KindCycle = consistency.KindCycle
)

// Types of package [coordination].
type (
	// Deprecated: Use [coordination.Claim].
	Claim = coordination.Claim
	// Deprecated: Use [coordination.TenureEnd].
	Ending = coordination.TenureEnd
	// Deprecated: Use [coordination.GuardedWrite].
	GuardedWrite = coordination.GuardedWrite
	// Deprecated: Use [coordination.Overlap].
	Overlap = coordination.Overlap
	// Deprecated: Use [coordination.Tenure].
	Tenure = coordination.Tenure
	// Deprecated: Use [coordination.Tenures].
	Tenures = coordination.Tenures
)

// Constants of package [coordination].
const (
	// Deprecated: Use [coordination.KindClaims].
	KindClaims = coordination.KindClaims
	// Deprecated: Use [coordination.KindTenures].
	KindTenures = coordination.KindTenures
	// Deprecated: Use [coordination.Unobserved].
	NotHeardOf = coordination.Unobserved
	// Deprecated: Use [coordination.Refused].
	Refused = coordination.Refused
	// Deprecated: Use [coordination.Released].
	Released = coordination.Released
	// Deprecated: Use [coordination.Notified].
	Told = coordination.Notified
)

// Elections calls [coordination.Elections].
//
// Deprecated: Use [coordination.Elections].
func Elections(notes *history.Notes) (won []history.Said[history.Claim]) {
	return coordination.Elections(notes)
}

// Types of package [raftrules].
type (
	// Deprecated: Use [raftrules.Exchange].
	Exchange = raftrules.Exchange
	// Deprecated: Use [raftrules.SentMessage].
	SentMessage = raftrules.SentMessage
	// Deprecated: Use [raftrules.ObservedState].
	Sighting = raftrules.ObservedState
)

// Constants of package [raftrules].
const (
	// Deprecated: Use [raftrules.KindMessages].
	KindMessages = raftrules.KindMessages
	// Deprecated: Use [raftrules.KindStates].
	KindStates = raftrules.KindStates
)

// Types of package [liveness].
type (
	// Deprecated: Use [liveness.Availability].
	Availability = liveness.Availability
	// Deprecated: Use [liveness.Counts].
	Counts = liveness.Counts
	// Deprecated: Use [liveness.Exit].
	Exit = liveness.Exit
	// Deprecated: Use [liveness.Failover].
	Failover = liveness.Failover
	// Deprecated: Use [liveness.Distribution].
	Spread = liveness.Distribution
)

// Constants of package [liveness].
const (
	// Deprecated: Use [liveness.DefaultMinRate].
	DefaultMinRate = liveness.DefaultMinRate
	// Deprecated: Use [liveness.DefaultRecoverWithin].
	DefaultRecoverWithin = liveness.DefaultRecoverWithin
	// Deprecated: Use [liveness.KindAlarms].
	KindAlarms = liveness.KindAlarms
	// Deprecated: Use [liveness.KindAvailability].
	KindAvailability = liveness.KindAvailability
	// Deprecated: Use [liveness.KindCounts].
	KindCounts = liveness.KindCounts
	// Deprecated: Use [liveness.KindExits].
	KindExits = liveness.KindExits
)

// CheckThreshold calls [liveness.CheckThreshold].
//
// Deprecated: Use [liveness.CheckThreshold].
func CheckThreshold(text string) error { return liveness.CheckThreshold(text) }

// Failovers calls [liveness.Failovers].
//
// Deprecated: Use [liveness.Failovers].
func Failovers(h *history.History) (all []liveness.Failover) { return liveness.Failovers(h) }

// NewLeader calls [liveness.NewLeader].
//
// Deprecated: Use [liveness.NewLeader].
func NewLeader(all []history.Said[history.Claim], f history.Fault, taken []string) (time.Duration, bool) {
	return liveness.NewLeader(all, f, taken)
}

// Starved calls [liveness.Starved].
//
// Deprecated: Use [liveness.Starved].
func Starved(h *history.History) string { return liveness.Starved(h) }
