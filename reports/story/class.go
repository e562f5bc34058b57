package story

import (
	"slices"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/serial"
)

// Class is a kind of violation. It groups the anomalies of different checkers.
type Class string

// The classes.
const (
	DoubleLeader    Class = "double leader"   // two leaders in one term
	LeadersAtOnce   Class = "leaders at once" // in different terms, for a target that promises one at a time
	DivergedState   Class = "diverged state"
	ForgottenTerm   Class = "forgotten term"
	BrokenRule      Class = "broken rule" // of Raft, which no client need have noticed
	Panic           Class = "panic"
	LostWrite       Class = "lost write"
	RepeatedWrite   Class = "repeated write" // a write that took effect twice
	DoubleHolder    Class = "double holder"
	StaleToken      Class = "stale token"
	LostUpdate      Class = "lost update"
	DirtyRead       Class = "dirty read"   // a read of a failed write
	Phantom         Class = "phantom"      // a value that no operation wrote
	WrongAnswer     Class = "wrong answer" // a response that contradicts the store's model
	NotSerializable Class = "not serializable"
	BrokenWatch     Class = "broken watch"
	StaleRead       Class = "stale read"
	NotLinearizable Class = "not linearizable"
	BrokenLease     Class = "broken lease"
	NoRecovery      Class = "no recovery"
	Violation       Class = "violation" // from a checker that this package does not know
)

// kind is how an anomaly is presented: its class, and the first words of its headline.
type kind struct {
	anomaly string
	class   Class
	title   string
}

// transactional stands for all anomalies of transactions in kinds.
const transactional = "transactions"

// kinds lists all anomalies, worst first.
var kinds = []kind{
	{checkers.DoubleLeader, DoubleLeader, "Double leader"},
	{checkers.LeadersAtOnce, LeadersAtOnce, "Two leaders at once"},
	{checkers.DivergedState, DivergedState, "Diverged state"},
	{checkers.NoConvergence, DivergedState, "No convergence"},
	{checkers.RepeatedWrite, RepeatedWrite, "Repeated write"},
	{checkers.DuplicateElement, RepeatedWrite, "Repeated write"},
	{checkers.LostWrite, LostWrite, "Lost write"},
	{checkers.LostElement, LostWrite, "Lost write"},
	{checkers.DoubleHolder, DoubleHolder, "Double holder"},
	{checkers.StaleToken, StaleToken, "Stale token"},
	{checkers.DuplicateToken, StaleToken, "Token given twice"},
	{checkers.LowerToken, StaleToken, "Token went back"},
	{checkers.LostUpdate, LostUpdate, "Lost update"},
	{checkers.DirtyRead, DirtyRead, "Dirty read"},
	{checkers.FailedElement, DirtyRead, "Dirty read"},
	{checkers.PhantomValue, Phantom, "Phantom"},
	{checkers.PhantomElement, Phantom, "Phantom"},
	{checkers.WrongAnswer, WrongAnswer, "Wrong answer"},
	{transactional, NotSerializable, "Not serializable"},
	{checkers.RejectedWrite, NotLinearizable, "Rejected write was read"},
	{checkers.RevertedValue, NotLinearizable, "Reverted value"},
	{checkers.StaleOrLost, StaleRead, "Stale read or lost write"},
	{checkers.StaleRead, StaleRead, "Stale read"},
	{checkers.StaleElement, StaleRead, "Stale read"},
	{checkers.NonMonotonicRead, StaleRead, "Non-monotonic read"},
	{checkers.ReadInversion, StaleRead, "Read inversion"},
	{checkers.ConflictingReads, StaleRead, "Stale read"},
	{checkers.BrokenWatch, BrokenWatch, "Broken watch"},
	{checkers.MissedWakeup, BrokenWatch, "Missed wake-up"},
	{checkers.IndexRegression, BrokenWatch, "Index went back"},
	{checkers.StaleCompare, NotLinearizable, "Stale compare-and-set"},
	{checkers.NotLinearizable, NotLinearizable, "Not linearizable"},
	{checkers.NotSequential, NotLinearizable, "Not sequentially consistent"},
	{checkers.ExceededThreshold, NoRecovery, "Threshold exceeded"},
	{checkers.StuckUpgrade, NoRecovery, "Stuck upgrade"},
	{checkers.BrokenLease, BrokenLease, "Broken lease"},
	{checkers.DivergedLog, BrokenRule, "Diverged log"},
	{checkers.DoubleVote, BrokenRule, "Double vote"},
	{checkers.UnsavedVote, BrokenRule, "Unsaved vote"},
	{checkers.ForgottenTerm, ForgottenTerm, "Forgotten term"},
	{checkers.OldTermCommit, BrokenRule, "Old-term commit"},
	{checkers.MissingQuorum, BrokenRule, "Missing quorum"},
	{checkers.ForgottenEntry, BrokenRule, "Forgotten entry"},
	{checkers.StaleVote, BrokenRule, "Stale vote"},
	{checkers.UnsyncedAck, BrokenRule, "Answer before sync"},
	{checkers.Panic, Panic, "Panic"},
	{checkers.NoRecovery, NoRecovery, "No recovery"},
	{checkers.NoRestart, NoRecovery, "No restart"},
	{checkers.Unclassified, Violation, "Violation"},
}

// rank returns the position of an anomaly in kinds. An unknown one is last.
func rank(a checkers.Anomaly) int {
	name := a.Name
	if len(a.Violates) > 0 && name != checkers.StaleRead {
		name = transactional
	}
	if i := slices.IndexFunc(kinds, func(k kind) bool { return k.anomaly == name }); i >= 0 {
		return i
	}
	return len(kinds) - 1
}

func kindOf(a checkers.Anomaly) kind {
	k := kinds[rank(a)]
	switch {
	case a.Or == checkers.LostWrite: // the greater harm comes first
		k.title = "Lost write or " + a.Name
	case a.Or != "":
		k.title += " or " + a.Or
	case a.Name == checkers.DuplicateElement:
		k.title = "Repeated write"
	case k.class != NotSerializable || slices.Contains(a.Violates, serial.Serializable):
	case slices.Contains(a.Violates, serial.StrongSessionSerializable):
		k.title += " in session order"
	default:
		k.title += " in real-time order"
	}
	return k
}
