package story

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/serial"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/prose"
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
	{checking.DoubleLeader, DoubleLeader, "Double leader"},
	{checking.LeadersAtOnce, LeadersAtOnce, "Two leaders at once"},
	{checking.DivergedState, DivergedState, "Diverged state"},
	{checking.NoConvergence, DivergedState, "No convergence"},
	{checking.RepeatedWrite, RepeatedWrite, "Repeated write"},
	{checking.DuplicateElement, RepeatedWrite, "Repeated write"},
	{checking.LostWrite, LostWrite, "Lost write"},
	{checking.LostElement, LostWrite, "Lost write"},
	{checking.LostAdd, LostWrite, "Lost write"},
	{checking.WrongBalance, LostWrite, "Lost or extra transfer"},
	{checking.DoubleHolder, DoubleHolder, "Double holder"},
	{checking.StaleToken, StaleToken, "Stale token"},
	{checking.DuplicateToken, StaleToken, "Token given twice"},
	{checking.LowerToken, StaleToken, "Token went back"},
	{checking.LostUpdate, LostUpdate, "Lost update"},
	{checking.DirtyRead, DirtyRead, "Dirty read"},
	{checking.FailedElement, DirtyRead, "Dirty read"},
	{checking.PhantomValue, Phantom, "Phantom"},
	{checking.PhantomElement, Phantom, "Phantom"},
	{checking.PhantomCount, Phantom, "Phantom count"},
	{checking.WrongAnswer, WrongAnswer, "Wrong answer"},
	{checking.WrongTotal, NotSerializable, "Wrong total"},
	{checking.NegativeBalance, NotSerializable, "Negative balance"},
	{checking.WrongAccounts, WrongAnswer, "Wrong accounts"},
	{transactional, NotSerializable, "Not serializable"},
	{checking.RejectedWrite, NotLinearizable, "Rejected write was read"},
	{checking.RevertedValue, NotLinearizable, "Reverted value"},
	{checking.StaleOrLost, StaleRead, "Stale read or lost write"},
	{checking.StaleRead, StaleRead, "Stale read"},
	{checking.StaleElement, StaleRead, "Stale read"},
	{checking.StaleCount, StaleRead, "Stale read"},
	{checking.NonMonotonicRead, StaleRead, "Non-monotonic read"},
	{checking.ReadInversion, StaleRead, "Read inversion"},
	{checking.ConflictingReads, StaleRead, "Stale read"},
	{checking.BrokenWatch, BrokenWatch, "Broken watch"},
	{checking.MissedWakeup, BrokenWatch, "Missed wake-up"},
	{checking.IndexRegression, BrokenWatch, "Index went back"},
	{checking.StaleCompare, NotLinearizable, "Stale compare-and-set"},
	{checking.NotLinearizable, NotLinearizable, "Not linearizable"},
	{checking.NotSequential, NotLinearizable, "Not sequentially consistent"},
	{checking.ExceededThreshold, NoRecovery, "Threshold exceeded"},
	{checking.StuckUpgrade, NoRecovery, "Stuck upgrade"},
	{checking.BrokenLease, BrokenLease, "Broken lease"},
	{checking.DivergedLog, BrokenRule, "Diverged log"},
	{checking.DoubleVote, BrokenRule, "Double vote"},
	{checking.UnsavedVote, BrokenRule, "Unsaved vote"},
	{checking.MisloadedState, BrokenRule, "Misloaded state"},
	{checking.ForgottenTerm, ForgottenTerm, "Forgotten term"},
	{checking.OldTermCommit, BrokenRule, "Old-term commit"},
	{checking.MissingQuorum, BrokenRule, "Missing quorum"},
	{checking.ForgottenEntry, BrokenRule, "Forgotten entry"},
	{checking.NeglectedFollower, BrokenRule, "Neglected follower"},
	{checking.StaleVote, BrokenRule, "Stale vote"},
	{checking.UnsyncedAck, BrokenRule, "Answer before sync"},
	{checking.Panic, Panic, "Panic"},
	{checking.NoRecovery, NoRecovery, "No recovery"},
	{checking.NoRestart, NoRecovery, "No restart"},
	{checking.Unclassified, Violation, "Violation"},
}

// rank returns the position of an anomaly in kinds. An unknown one is last.
func rank(a checking.Anomaly) int {
	name := a.Name
	if len(a.Violates) > 0 && name != checking.StaleRead {
		name = transactional
	}
	if i := slices.IndexFunc(kinds, func(k kind) bool { return k.anomaly == name }); i >= 0 {
		return i
	}
	return len(kinds) - 1
}

// BreaksProtocol reports whether an anomaly is itself an error in the consensus protocol, and not a symptom of one.
func BreaksProtocol(a checking.Anomaly) bool {
	class := kinds[rank(a)].class
	return class == BrokenRule || class == ForgottenTerm
}

// Title returns the words for a signature, such as "Broken lease (early expiry)". Its rank is lower if it is worse.
func Title(signature string) (title string, rank int) {
	checker, rest, _ := strings.Cut(signature, "/")
	anomaly, variant, _ := strings.Cut(rest, "/")
	words := strings.NewReplacer("-", " ", "/", ", ").Replace
	rank = slices.IndexFunc(kinds, func(k kind) bool { return strings.EqualFold(words(k.anomaly), words(anomaly)) })
	switch {
	case rank < 0 && checker == "cycles":
		rank = slices.IndexFunc(kinds, func(k kind) bool { return k.anomaly == transactional })
		variant = rest
	case rank < 0:
		return prose.Capital(words(cmp.Or(rest, checker))), len(kinds)
	case kinds[rank].class == Panic || kinds[rank].anomaly == checking.NoRestart:
		variant, _, _ = strings.Cut(variant, "/") // the frames follow
	}
	if variant == "" {
		return kinds[rank].title, rank
	}
	const longestVariant = 50
	return fmt.Sprintf("%s (%s)", kinds[rank].title, foreign.Clip(words(variant), longestVariant)), rank
}

func kindOf(a checking.Anomaly) kind {
	k := kinds[rank(a)]
	switch {
	case a.Or == checking.LostWrite: // the greater harm comes first
		k.title = "Lost write or " + a.Name
	case a.Or != "":
		k.title += " or " + a.Or
	case a.Name == checking.DuplicateElement:
		k.title = "Repeated write"
	case k.anomaly != transactional || slices.Contains(a.Violates, serial.Serializable):
	case slices.Contains(a.Violates, serial.StrongSessionSerializable):
		k.title += " in session order"
	default:
		k.title += " in real-time order"
	}
	return k
}
