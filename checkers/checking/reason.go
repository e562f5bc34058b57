package checking

import (
	"cmp"
	"slices"
)

// Reason says why a verdict is unknown.
type Reason string

// The reasons, from the most serious to the least.
const (
	// NodeExited means that a server exited although no fault ended it.
	NodeExited Reason = "node-exited"
	// MalformedHistory means that a part of the history cannot be read.
	MalformedHistory Reason = "malformed-history"
	// CutShort means that the run did not reach its end.
	CutShort Reason = "cut-short"
	// InternalError means that a checker crashed or contradicted itself.
	InternalError Reason = "internal-error"
	// NotServing means that the cluster or a member did not serve when it should have, but no violation is proven.
	NotServing Reason = "not-serving"
	// Undecided means that a checker could not decide, for example at its limit of time or memory. A result that gives
	// no reason has this one.
	Undecided Reason = "undecided"
	// StoppedAtFinding means that the run or a checker stopped at a finding, which may hide others.
	StoppedAtFinding Reason = "stopped-at-finding"
	// Outage means that the cluster or a member did not serve for so long that too few calls succeeded, although it
	// broke no promise. A search forgives a few such runs.
	Outage Reason = "outage"
	// TestedTooLittle means that the run had too few calls, faults or CPU time to prove anything. A search forgives a few
	// such runs.
	TestedTooLittle Reason = "tested-too-little"
	// BugMissed means that a planted bug was not found. It is last because every other reason can explain it.
	BugMissed Reason = "bug-missed"
)

var reasonsBySeverity = []Reason{
	NodeExited, MalformedHistory, CutShort, InternalError, NotServing, Undecided, StoppedAtFinding,
	Outage, TestedTooLittle, BugMissed,
}

var remedies = map[Reason]string{
	NodeExited:       "look for the cause of the exit in the node's log",
	MalformedHistory: "repair the history, or repeat the run",
	CutShort:         "repeat the run, and let it finish",
	InternalError:    "report this bug of the checker, with the history",
	NotServing:       "look at the node logs; if the cluster is only slow, raise --recover-timeout or --op-timeout",
	Undecided:        "look at the checker's result; if it ran out of time or memory, check again with higher limits",
	StoppedAtFinding: "avoid the finding with another workload or release, and run without --fail-fast",
	Outage:           "look at the outage in the report; for a verdict, add time, and faults that the cluster survives",
	TestedTooLittle:  "use a longer run, more load, or a less busy machine",
	BugMissed:        "use a longer run, or the bug's reproduction command",
}

// Remedy says in general terms what to do about a reason. It is empty for the empty reason.
func (r Reason) Remedy() string {
	if r == "" {
		return ""
	}
	return cmp.Or(remedies[r], remedies[Undecided])
}

// TooFewCalls reports whether a run lacks only calls or faults, and casts no doubt on the server's promises.
func (r Reason) TooFewCalls() bool { return r == TestedTooLittle || r == Outage }

// rank is lower for a more serious reason. A custom checker's own reason ranks as Undecided.
func (r Reason) rank() int {
	if i := slices.Index(reasonsBySeverity, r); i >= 0 {
		return i
	}
	return Undecided.rank()
}

// Because returns a copy of an unknown result with the given reason.
func (r Result) Because(reason Reason) Result {
	r.Reason = reason
	return r
}

// MostSerious returns the first of the unknown results with the most serious reason, and whether any is unknown.
func MostSerious(results []Result) (worst Result, ok bool) {
	for _, r := range results {
		if r.Verdict == Unknown && (!ok || r.Reason.rank() < worst.Reason.rank()) {
			worst = r.withReason()
			ok = true
		}
	}
	return worst, ok
}

// withReason ensures that a result has a reason exactly if it is unknown.
func (r Result) withReason() Result {
	if r.Verdict != Unknown {
		return r.Because("")
	}
	return r.Because(cmp.Or(r.Reason, Undecided))
}
