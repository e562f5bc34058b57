package target

import (
	"bytes"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/nodelog"
)

// ClaimParser is a target whose members log when they become leader. Unlike polling, the log misses no short term.
type ClaimParser interface {
	// Claim returns the term if the line says that the member has become leader.
	Claim(line []byte) (term uint64, ok bool)
}

// ReadinessParser is a target whose members log, after each start, that they serve. [Target].Ready is not called before
// that.
type ReadinessParser interface {
	// Announces reports whether the feature is available.
	Announces() bool
	Serves(line []byte) bool
}

// StepParser is a target whose members log further steps of their protocol: that they stand for election, vote, or send
// a snapshot. Reports use these lines to detect which coverage goals a run has reached.
type StepParser interface {
	// StepKinds returns the kinds of steps that members log; see [history.Step]. A coverage goal that needs another kind
	// is never reached with this target.
	StepKinds() []string
	ParseStep(line []byte) (t history.Step, ok bool)
}

// AliasParser is a target whose members appear in each other's logs under another name, such as a numeric ID. Each
// member logs its own alias; Alias returns it if the line contains it.
type AliasParser interface {
	Alias(line []byte) (alias string, ok bool)
}

// AlarmParser is a target whose members log serious internal errors in a format of their own. Messages that are common
// to many programs, such as Go panics, need not be recognized here: see [ParseAlarm]. If the result ends with words in
// parentheses, as in "panic (log ahead of state)", these become the variant in the finding's signature.
type AlarmParser interface {
	Alarm(line []byte) (what string, ok bool)
}

// alarmPrefixes start the crash reports of Go's runtime, its race detector, and Java's runtime.
var alarmPrefixes = []struct{ text, kind string }{
	{"panic: ", "panic"},
	{"fatal error: ", "fatal error"},
	{"SIGSEGV: ", "fatal error"},
	{"unexpected fault address ", "fatal error"},
	{"WARNING: DATA RACE", "data race"},
	{"# A fatal error has been detected by the Java Runtime", "fatal error"},
}

// alarmInfixes follow a timestamp (Go's HTTP server), a thread's name (Rust) or a process ID (sanitizers).
var alarmInfixes = []struct{ text, kind string }{
	{"panic serving ", "panic"},
	{" has overflowed its stack", "fatal error"},
	{"ERROR: AddressSanitizer", "memory error"},
	{"WARNING: ThreadSanitizer: data race", "data race"},
}

// ParseAlarm reports whether a log line shows a panic, fatal error, data race or memory error, and which of them. The
// harness sums up a report of Go's race detector in a further line, for which what has the two functions in
// parentheses.
func ParseAlarm(line []byte) (what string, ok bool) {
	if functions, ok := bytes.CutPrefix(line, []byte(nodelog.RaceSummary)); ok {
		return "data race (" + string(functions) + ")", true
	}
	for _, a := range alarmPrefixes {
		if bytes.HasPrefix(line, []byte(a.text)) {
			return a.kind, true
		}
	}
	if bytes.HasPrefix(line, []byte("thread '")) && bytes.Contains(line, []byte(" panicked at ")) { // Rust
		return "panic", true
	}
	for _, a := range alarmInfixes {
		if bytes.Contains(line, []byte(a.text)) {
			return a.kind, true
		}
	}
	return "", false
}
