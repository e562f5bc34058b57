package excuse

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// The rules for crashes and known bugs.
var (
	FailedDisk = rule(Rule{
		Name: "failed-disk", windows: failedDisks,
		Checkers: []string{"log"},
		Event:    "a disk returns errors until a kill",
		Anomaly:  "a panic, but not a data race or a memory error",
		Node:     "that node",
		Period:   "until the heal",
		Why:      "Servers stop on purpose when they cannot write.",
	})
	FatalError = rule(Rule{
		Name: "fatal-error", windows: fatalErrors,
		Checkers: []string{"log", "recovery", "progress"},
		Event:    "a single disk call fails",
		Anomaly:  "an explicit panic or a logged fatal error, and the exit that follows; not a runtime error or corruption",
		Node:     "that process",
		Period:   "until 5 s after the heal, or later if the message names the error",
		Why:      "Servers stop on purpose when they cannot write.",
	})
	InheritedID = rule(Rule{
		Name: "inherited-id", windows: inheritedIDs,
		Checkers: []string{"log"},
		Event:    "a member that logs its ID is replaced",
		Anomaly:  "an explicit panic",
		Node:     "that node",
		Period:   "from the removal until it logs a new ID, or has joined",
		Why:      "A stale member can give the newcomer the ID of its predecessor, whose log it lacks. It starts over.",
	})
	EarlyJoin = rule(Rule{
		Name: "early-join", windows: earlyJoins,
		Checkers: []string{"log"},
		Event:    "the launch starts a joining member again",
		Anomaly:  "the member calls panic",
		Node:     "that node",
		Period:   "until that start",
		Why:      "Programs stop on purpose when the cluster cannot admit them yet.",
	})
	KnownBug = rule(Rule{
		Name:    "known-bug",
		Event:   "a finding has the signature of a tolerated bug, or is accepted",
		Anomaly: "that finding, if the checker can check everything else",
		Node:    "any",
		Period:  "the whole run",
		Why:     "A known bug must not hide new ones.",
	})
	ToleratedPanic = rule(Rule{
		Name:     "tolerated-panic",
		Checkers: []string{"recovery", "progress"},
		Event:    "a node logs a panic that is tolerated or accepted",
		Anomaly:  "the node exits",
		Node:     "that node",
		Period:   "3 s",
		Why:      "The exit is part of the same bug.",
	})
)

var (
	// injected matches the names and the usual messages of the errors that a disk returns.
	injected = regexp.MustCompile(`(?i)input/output error|i/o error|no space left|short write|\b(EIO|ENOSPC)\b`)
	// fatal matches a line in which a program says that it gives up.
	fatal = regexp.MustCompile(`(?i)\b(fatal|panic|panicked)\b`)
	// accident matches the reports of crashes that no programmer has asked for, from Go, Java, Rust and the sanitizers.
	accident = regexp.MustCompile(`runtime error: |^fatal error: |SIG(SEGV|BUS|ILL|FPE)|unexpected fault address|` +
		`interface conversion: |(close of|send on) (closed|nil) channel|assignment to entry in nil map|` +
		`negative WaitGroup counter|Java Runtime|NullPointerException|index out of bounds|Sanitizer`)
)

// deliberate reports whether an alarm is an explicit panic or a logged fatal error.
func deliberate(a history.Alarm) bool {
	stops := strings.HasPrefix(a.What, "panic") || strings.HasPrefix(a.What, "fatal error")
	return stops && !accident.MatchString(a.Line)
}

// fatalErrors returns the periods in which a process may give up because of a single error. It may meet the error much
// later, if it prepares files in the background, but must then name it.
func fatalErrors(l *Ledger) (all []Window) {
	for _, w := range l.during(func(t history.Impact) []string { return t.Erring }) {
		end := l.ended(w.Node, w.From)
		if !slices.ContainsFunc(l.exits(), func(e Window) bool { return e.Node == w.Node && e.From == end }) {
			end = after(end, margin) // the log of a killed process is read with some delay
		}
		process := Window{Node: w.Node, From: w.From, To: end}
		all = append(all, Window{Node: w.Node, From: w.From, To: min(end, after(w.To, catchUp))})
		for _, a := range l.notes.Alarms {
			if a.Node == w.Node && process.overlaps(a.At, a.At) && injected.MatchString(a.What.Line) {
				all = append(all, Window{Node: w.Node, From: a.At, To: min(end, a.At+exitDelay)})
			}
		}
		for _, e := range l.notes.Exits {
			if e.Node == w.Node && e.At == end && slices.ContainsFunc(e.What.Log, injected.MatchString) {
				all = append(all, Window{Node: w.Node, From: e.At, To: e.At})
			}
		}
	}
	return all
}

// inheritedIDs returns the periods in which the replacement of a member has no ID other than its predecessor's.
func inheritedIDs(l *Ledger) (all []Window) {
	for _, w := range l.during(erased) {
		removed, ok := l.removed(w)
		if !ok {
			continue
		}
		w.From, w.To = removed, history.Never
		hadID := false
		for _, a := range l.notes.Aliases {
			switch {
			case a.Node != w.Node:
			case a.At < removed:
				hadID = true
			default: // only changes are recorded
				w.To = min(w.To, a.At-1)
			}
		}
		for _, m := range l.notes.Memberships {
			if m.At > removed && slices.Contains(m.What.Nodes, w.Node) {
				w.To = min(w.To, m.At)
			}
		}
		if hadID {
			all = append(all, w)
		}
	}
	return all
}

// GaveUp decides [FatalError] and [InheritedID] for an alarm, and counts it.
func (l *Ledger) GaveUp(a history.Said[history.Alarm]) bool {
	return deliberate(a.What) && l.Excuses(a.Index, a.Node, a.At, a.At, FatalError, InheritedID)
}

// ExitedOnPurpose decides [FatalError] for an exit, and counts it. The process must have said why it exits.
func (l *Ledger) ExitedOnPurpose(e history.Said[history.Exit]) bool {
	explained := slices.ContainsFunc(e.What.Log, func(line string) bool {
		return fatal.MatchString(line) || injected.MatchString(line)
	})
	for _, a := range l.notes.Alarms {
		if !ExitFollows(a, e) {
			continue
		}
		if !deliberate(a.What) {
			return false
		}
		explained = true
	}
	crashed := slices.ContainsFunc(e.What.Log, accident.MatchString)
	return explained && !crashed && l.Excuses(e.Index, e.Node, e.At, e.At, FatalError)
}

// earlyJoins needs no test of the alarms: the launch starts no member again that has logged another kind.
func earlyJoins(l *Ledger) (all []Window) {
	for _, e := range l.notes.EarlyExits {
		all = append(all, Window{Node: e.Node, To: e.At})
	}
	return all
}

// exitDelay is how long after a panic its exit may be recorded, which happens once the node's last lines are read.
const exitDelay = 3 * time.Second

// ExitFollows decides [ToleratedPanic] for an exit and the alarm of a tolerated bug.
func ExitFollows(alarm history.Said[history.Alarm], exit history.Said[history.Exit]) bool {
	return alarm.Node == exit.Node && alarm.At <= exit.At && exit.At <= alarm.At+exitDelay
}

// Tolerates decides [KnownBug]. With failOnUpstream, only findings that the user accepted are tolerated.
func Tolerates(bug *history.KnownBug, failOnUpstream bool) bool {
	return bug != nil && bug.Tolerated && (!failOnUpstream || bug.Ref == "")
}
