package harness

import (
	"bytes"
	"strings"

	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
)

// alarms are the beginnings of lines that programs write when something is badly wrong with them: those of Go's
// runtime, of its race detector, and of Java's.
var alarms = []struct{ begins, what string }{
	{"panic: ", "panic"},
	{"fatal error: ", "fatal error"},
	{"SIGSEGV: ", "fatal error"},
	{"unexpected fault address ", "fatal error"},
	{"WARNING: DATA RACE", "data race"},
	{"# A fatal error has been detected by the Java Runtime", "fatal error"},
}

// alarmsWithin are parts of such lines, which begin with something else: with the time where Go's HTTP server has
// recovered from a panic, and with the process in reports of sanitizers.
var alarmsWithin = []struct{ has, what string }{
	{"panic serving ", "panic"},
	{"ERROR: AddressSanitizer", "memory error"},
	{"WARNING: ThreadSanitizer: data race", "data race"},
}

// Alarm says whether a line of a log says that something is badly wrong with the program that wrote it, and what.
func Alarm(line []byte) (what string, ok bool) {
	for _, a := range alarms {
		if bytes.HasPrefix(line, []byte(a.begins)) {
			return a.what, true
		}
	}
	if bytes.HasPrefix(line, []byte("thread '")) && bytes.Contains(line, []byte(" panicked at ")) { // Rust
		return "panic", true
	}
	for _, a := range alarmsWithin {
		if bytes.Contains(line, []byte(a.has)) {
			return a.what, true
		}
	}
	return "", false
}

// mostAlarms limits the alarms that are recorded for one node: a broken program may log them without end.
const mostAlarms = 20

// longestAlarm is how much of such a line is recorded, in bytes.
const longestAlarm = 400

// alarm records that a node logs that something is badly wrong with it.
func (o *observer) alarm(node string, line []byte) {
	what, ok := "", false
	if a, tells := o.target.(Alarmer); tells {
		what, ok = a.Alarm(line)
	}
	if !ok {
		if what, ok = Alarm(line); !ok {
			return
		}
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.alarmed[node]++; o.alarmed[node] <= mostAlarms {
		text := strings.ToValidUTF8(foreign.Clip(string(line), longestAlarm), "\uFFFD")
		o.note(node, history.FAlarm, history.Alarm{What: what, Line: text})
	}
}
