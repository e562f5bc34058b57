// Package crash groups the alarms of a history into crashes, names each by its place, and finds the exit that it
// caused.
package crash

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
)

// Crash is one serious error of a process. The process may have gone on, as after a data race or a corruption alarm.
type Crash struct {
	// Observed is the first alarm, and Echoes are those that report the same error again: a logger logs a panic, a
	// deferred function logs that it has recovered, and the runtime prints it.
	history.Observed[history.Alarm]
	Echoes []history.Observed[history.Alarm]
	// Stack is empty if the history has none.
	Stack history.Backtrace
}

// Kind returns what the target calls the error, such as "panic" or "data race".
func (c Crash) Kind() string { return c.What.What }

// exitDelay is how long after a crash its exit may be recorded, which happens once the node's last lines are read.
const exitDelay = 3 * time.Second

// All returns the crashes of a run, in order.
func All(notes *history.Notes) (all []Crash) {
	last := map[string]int{} // by node: an index of all
	for _, a := range notes.Alarms {
		stack := notes.Backtraces[a.Index]
		i, ok := last[a.Node]
		switch {
		case ok && all[i].Kind() == dataRace && isRaceSummary(a.What):
			all[i].Observed = a // it says more
		case ok && all[i].echoedBy(a, stack) && sameProcess(notes, all[i].Observed, a.Index, a.At):
			all[i].Echoes = append(all[i].Echoes, a)
			if all[i].Stack.Frames == nil {
				all[i].Stack = stack
			}
		default:
			last[a.Node] = len(all)
			all = append(all, Crash{Observed: a, Stack: stack})
		}
	}
	return all
}

// dataRace is the alarm for the first line of a race report. A second alarm follows, with the functions in parentheses,
// unless the report is cut off.
const dataRace = "data race"

func isRaceSummary(a history.Alarm) bool { return strings.HasPrefix(a.What, dataRace+" (") }

var (
	// final matches the first line of a report after which the process ends.
	final = regexp.MustCompile(`^(panic: |fatal error: |SIGSEGV: |# A fatal error )|ERROR: AddressSanitizer|` +
		` has overflowed its stack`)
	// panicNoise matches what Go's runtime adds to the value of a panic.
	panicNoise = regexp.MustCompile(`^panic: | \[recovered.*\]$`)
)

const (
	// unmappedFault begins the line that precedes Go's "fatal error: fault".
	unmappedFault = "unexpected fault address "
	// recoveredPanic is in the line with which Go's HTTP server reports a panic of a handler.
	recoveredPanic = "panic serving "
)

// echoedBy reports whether a node's next alarm, with its stack, is the same crash in another form.
func (c Crash) echoedBy(next history.Observed[history.Alarm], stack history.Backtrace) bool {
	first, second := c.What.Line, next.What.Line
	elsewhere := c.Stack.Frames != nil && stack.Frames != nil && c.Stack.Frames[0] != stack.Frames[0]
	whole := strings.HasPrefix(first, rustPanic) || strings.Contains(first, recoveredPanic)
	switch {
	case elsewhere || whole || next.At > c.At+exitDelay:
		return false
	case strings.HasPrefix(first, unmappedFault):
		return final.MatchString(second)
	case c.ends(): // several threads can throw the same error before the runtime prints the stack
		return first == second && strings.HasPrefix(first, "fatal error: ") && c.Stack.Frames == nil
	case Gist(first) == Gist(second): // it has happened again
		return false
	}
	return mentions(second, first) || mentions(first, second)
}

// mentions reports whether a line has the start of another line's message. Either may be clipped.
func mentions(line, other string) bool {
	const enough = 120
	text := panicNoise.ReplaceAllString(message(other), "")
	text = text[:min(strings.IndexAny(text+`"`, `"\…`), enough)] // JSON escapes a quote
	return text != "" && strings.Contains(line, text)
}

// sameProcess reports whether the process of an alarm can still have run at a later event.
func sameProcess(notes *history.Notes, a history.Observed[history.Alarm], index int, at time.Duration) bool {
	exited := func(e history.Observed[history.Exit]) bool {
		return e.Node == a.Node && a.Index < e.Index && e.Index < index
	}
	restarted := func(f history.Fault) bool {
		return f.Confirmed && slices.Contains(f.Impact.Killed, a.Node) && a.At < f.Healing && f.Healing < at
	}
	return !slices.ContainsFunc(notes.Exits, exited) && !slices.ContainsFunc(notes.EarlyExits, exited) &&
		!slices.ContainsFunc(notes.Faults, restarted)
}

// Alarms returns the first alarm and its echoes.
func (c Crash) Alarms() []history.Observed[history.Alarm] {
	return append([]history.Observed[history.Alarm]{c.Observed}, c.Echoes...)
}

// Says reports whether a pattern matches a line of the crash's report.
func (c Crash) Says(pattern *regexp.Regexp) bool {
	return pattern.MatchString(c.Stack.Detail) ||
		slices.ContainsFunc(c.Alarms(), func(a history.Observed[history.Alarm]) bool {
			return pattern.MatchString(a.What.Line)
		})
}

// ends reports whether the report proves that the process has ended.
func (c Crash) ends() bool { return c.Kind() == history.AlarmException || c.Says(final) }

// Pending reports whether the stack of a crash may be still to come, in a history that has reached some time.
func (c Crash) Pending(notes *history.Notes, now time.Duration) bool {
	exited := slices.ContainsFunc(notes.Exits, func(e history.Observed[history.Exit]) bool {
		return e.Node == c.Node && e.Index > c.Index
	})
	// Only a later line ends the report of a Rust panic, and its first line does not even have the message.
	open := strings.HasPrefix(c.What.Line, rustPanic) && c.Stack.Frames == nil
	return c.stops() && !exited && (open || now < c.At+exitDelay)
}

// backtrace matches the lines that end the report of a Rust panic.
var backtrace = regexp.MustCompile(`^note: .*RUST_BACKTRACE|^\s+(\d+:|at) `)

// Cause returns the crash that ended a process. Other crashes may have preceded the exit: servers recover from panics,
// and go on after a race or a warning. Unless a crash is final by its kind, it must be the last thing in the log.
func Cause(notes *history.Notes, all []Crash, e history.Observed[history.Exit]) (Crash, bool) {
	for _, c := range slices.Backward(all) {
		before := c.Node == e.Node && c.Index < e.Index && e.At <= c.At+exitDelay
		if !before || !sameProcess(notes, c.Observed, e.Index, e.At) {
			continue
		}
		if c.ends() || c.endsLog(e.What.Log) {
			return c, true
		}
	}
	return Crash{}, false
}

// fatalLevel matches a JSON line after which the logger exits. Other goroutines can still log meanwhile.
var fatalLevel = regexp.MustCompile(`"@?level": ?"fatal"`)

func (c Crash) endsLog(log []string) bool {
	if len(log) == 0 || strings.HasPrefix(c.Kind(), dataRace) {
		return false
	}
	last := log[len(log)-1]
	if strings.HasPrefix(c.What.Line, rustPanic) {
		return last == c.What.Line || last == c.Stack.Detail || backtrace.MatchString(last)
	}
	fatal := strings.HasPrefix(c.Kind(), "fatal") || c.Says(fatalLevel)
	return fatal || foreign.LogMessage(last) == foreign.LogMessage(c.What.Line)
}
