package excuse

import (
	"regexp"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/crash"
	"github.com/sunder-dev/sunder/harness/history"
)

// The rules for crashes and known bugs.
var (
	FailedDisk = rule(Rule{
		Name:     "failed-disk",
		Checkers: []string{"log"},
		Event:    "a disk returns errors until a kill",
		Anomaly:  "an explicit panic or a logged fatal error that names the error, or a bus error",
		Node:     "that node",
		Period:   "until the heal",
		Why:      "Servers stop on purpose when they cannot write. A mapped file reports its errors as SIGBUS.",
	})
	fatalError = rule(Rule{
		Name:     "fatal-error",
		Checkers: []string{"log", "recovery", "progress"},
		Event:    "a single disk call fails",
		Anomaly:  "an explicit panic, an exception or an exit that names the error; not a runtime error or corruption",
		Node:     "that process",
		Period:   "until it ends",
		Why:      "Servers stop on purpose when they cannot write.",
	})
	InheritedID = rule(Rule{
		Name: "inherited-id", windows: inheritedIDs,
		Checkers: []string{"log"},
		Event:    "a member that logs its ID is replaced",
		Anomaly:  "an explicit panic about a commit index beyond its log",
		Node:     "that node",
		Period:   "from the removal until it logs a new ID, or has joined",
		Why:      "A stale member can give the newcomer the ID of its predecessor, whose log it lacks. It starts over.",
	})
	earlyJoin = rule(Rule{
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
		Anomaly: "none: the run is invalid, but that finding fails no job",
		Node:    "any",
		Period:  "the whole run, up to the bug's bound",
		Why:     "A known bug must not hide new ones.",
	})
	ToleratedPanic = rule(Rule{
		Name:     "tolerated-panic",
		Checkers: []string{"recovery", "progress"},
		Event:    "a process ends with a crash that is tolerated or accepted",
		Anomaly:  "its exit",
		Node:     "that process",
		Period:   "3 s",
		Why:      "The exit is part of the same bug.",
	})
)

var (
	// ioError and fullError match the names and the usual messages of the two errors that a faulty disk returns. A
	// failpoint returns its own message in place of the first.
	ioError   = regexp.MustCompile(`(?i)input/output error|i/o error|\bEIO\b|injected by sunder at `)
	fullError = regexp.MustCompile(`(?i)no space left|short write|disk is full|\bENOSPC\b`)
	// busError matches the signal for an error of a mapped file. A history without stacks has only the line before it.
	busError      = regexp.MustCompile(`\bSIGBUS\b`)
	unnamedSignal = regexp.MustCompile(`^unexpected fault address `)
	// missingLog matches a follower's complaint that its leader has committed entries which it should have, but lacks.
	missingLog = regexp.MustCompile(`(?i)commit.* out of range|log corrupted, truncated, or lost`)
)

// injectedErrors returns a window for each fault that gives a node's disk some errors, if says finds those errors in
// what the node has logged. erring selects the nodes of a fault.
func (l *Ledger) injectedErrors(erring func(history.Impact) []string, says func(*regexp.Regexp) bool) []Window {
	return l.during(func(t history.Impact) []string {
		return slices.DeleteFunc(slices.Clone(erring(t)), func(node string) bool {
			if slices.Contains(t.Full, node) {
				return !says(fullError)
			}
			return !says(ioError)
		})
	})
}

// metSingleError decides [fatalError] for a process that gives up at some time. It may meet the error long after the
// fault, if it prepares files in the background.
func (l *Ledger) metSingleError(node string, at time.Duration, says func(*regexp.Regexp) bool) bool {
	erring := func(t history.Impact) []string { return t.Erring }
	return slices.ContainsFunc(l.injectedErrors(erring, says), func(w Window) bool {
		w.To = l.Ended(w.Node, w.From)
		if !slices.ContainsFunc(l.exits(), func(e Window) bool { return e.Node == w.Node && e.From == w.To }) {
			w.To = after(w.To, margin) // the log of a killed process is read with some delay
		}
		return w.Node == node && w.overlaps(at, at)
	})
}

// metFailedDisk decides [FailedDisk].
func (l *Ledger) metFailedDisk(c crash.Crash) bool {
	during := func(w Window) bool { return w.Node == c.Node && w.overlaps(c.At, c.At) }
	if c.Says(busError) || c.Stack.Detail == "" && c.Says(unnamedSignal) {
		return slices.ContainsFunc(l.during(failedDisk), during)
	}
	return c.Deliberate() && slices.ContainsFunc(l.injectedErrors(failedDisk, c.Says), during)
}

// inheritedIDs returns the periods in which the replacement of a member has no ID other than its predecessor's.
func inheritedIDs(l *Ledger) (all []Window) {
	for _, w := range l.erasures() {
		removed, ok := l.Removed(w)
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

// earlyJoins returns the periods before the launch starts a joining member again.
func earlyJoins(l *Ledger) (all []Window) {
	for _, e := range l.notes.EarlyExits {
		all = append(all, Window{Node: e.Node, To: e.At})
	}
	return all
}

// GaveUp decides [FailedDisk], [fatalError], [InheritedID] and [earlyJoin] for a crash, and counts it.
func (l *Ledger) GaveUp(c crash.Crash) bool {
	switch {
	case l.metFailedDisk(c):
		return l.countIf(true, FailedDisk, c.Index)
	case !c.Deliberate():
		return false
	case l.metSingleError(c.Node, c.At, c.Says):
		return l.countIf(true, fatalError, c.Index)
	case c.Says(missingLog) && l.Excuses(c.Index, c.Node, c.At, c.At, InheritedID):
		return true
	}
	return l.Excuses(c.Index, c.Node, c.At, c.At, earlyJoin)
}

// ExitedOnPurpose decides [fatalError] for an exit, and counts it. The crash that caused the exit must name the error
// or, if there is none, the last lines of the log.
func (l *Ledger) ExitedOnPurpose(e history.Observed[history.Exit]) bool {
	deliberate := !slices.ContainsFunc(e.What.Log, crash.Accidental)
	says := func(pattern *regexp.Regexp) bool { return slices.ContainsFunc(e.What.Log, pattern.MatchString) }
	if c, ok := l.CauseOf(e); ok {
		deliberate = c.Deliberate()
		says = c.Says
	}
	return l.countIf(deliberate && l.metSingleError(e.Node, e.At, says), fatalError, e.Index)
}

// CauseOf returns the crash that caused an exit. It decides [ToleratedPanic] if that crash is tolerated.
func (l *Ledger) CauseOf(e history.Observed[history.Exit]) (crash.Crash, bool) {
	if l.crashes == nil {
		l.crashes = crash.All(l.notes)
	}
	return crash.Cause(l.notes, l.crashes, e)
}
