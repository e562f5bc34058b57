package excuse

import (
	"regexp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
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
