package history

import (
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/harness/internal/traceback"
)

// FBacktrace is a note of the Observer: the [Backtrace] of the last [Alarm] of the event's node.
const FBacktrace = "backtrace"

// Backtrace says where a program was when it crashed.
type Backtrace struct {
	// Detail is a later line of the report that says more than the alarm, such as a signal or an exception's cause.
	Detail string `json:"detail,omitempty"`
	// Frames are the top functions outside the runtime and the logger, the innermost first.
	Frames []string `json:"frames,omitempty"`
}

// AlarmException is the kind of [Alarm] for an exception that was the last output of a process that exited by itself.
const AlarmException = "fatal exception"

func (r *noteReader) backtrace(rec *record, node string) error {
	s, err := Strictly[Backtrace](r.h.valueOf(rec).Text())
	if err != nil {
		return fmt.Errorf("the stack of %s: %w", quote(node), err)
	}
	alarm, ok := r.lastAlarm(node)
	if !ok {
		return fmt.Errorf("the stack of %s follows no alarm", quote(node))
	}
	r.setBacktrace(alarm, s)
	return nil
}

// inferBacktrace gives a node's last alarm the stack in the lines of an exit, if they have the top of it. Earlier
// releases recorded no stacks.
func (r *noteReader) inferBacktrace(node string, e Exit) {
	alarm, ok := r.lastAlarm(node)
	if _, recorded := r.Backtraces[alarm.Index]; !ok || recorded {
		return
	}
	if i := slices.Index(e.Log, alarm.What.Line); i >= 0 {
		r.setBacktrace(alarm, Backtrace(traceback.Parse(e.Log[i:])))
	}
}

func (r *noteReader) lastAlarm(node string) (Observed[Alarm], bool) {
	for _, a := range slices.Backward(r.Alarms) {
		if a.Node == node {
			return a, true
		}
	}
	return Observed[Alarm]{}, false
}

func (r *noteReader) setBacktrace(alarm Observed[Alarm], s Backtrace) {
	if r.Backtraces == nil {
		r.Backtraces = map[int]Backtrace{}
	}
	r.Backtraces[alarm.Index] = s
}
