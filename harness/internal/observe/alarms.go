package observe

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/nodelog"
	"github.com/sunder-dev/sunder/harness/internal/traceback"
	"github.com/sunder-dev/sunder/harness/secret"
	"github.com/sunder-dev/sunder/harness/target"
)

// exceptionLifetime is how soon after an exception a process must exit for that to be the cause.
const exceptionLifetime = 3 * time.Second

// processAlarms is what the observer remembers about the alarms of one process.
type processAlarms struct {
	limit  nodelog.AlarmLimit
	stacks traceback.Reader
	// repeat is the last alarm, if the limit has dropped it. Its stack may yet show that it is another crash.
	repeat     *history.Alarm
	exceptions traceback.Exceptions
	exception  time.Time // when the process last printed a part of one
}

// alarm records a log line if it reports a serious error, and the stack that the next lines have.
func (o *Observer) alarm(node string, line []byte) {
	kind, found := "", false
	if a, ok := o.target.(target.AlarmParser); ok {
		kind, found = a.Alarm(line)
	}
	if !found {
		kind, found = target.ParseAlarm(line)
	}
	line = secret.Mask(line) // before it is clipped, which could leave half a secret

	o.update(node, func(n *observedNode) {
		p := &n.alarms
		if found || p.stacks.Add(line) {
			o.endAlarm(node, n)
		}
		if !found {
			if p.exceptions.Add(line) {
				p.exception = time.Now()
			}
			return
		}

		p.exceptions = traceback.Exceptions{} // the target has recognized this report, or it is a later one
		p.stacks.Begin(line)
		alarm := newAlarm(kind, string(line))
		if gap := p.limit.Admit(kind, line, time.Now()); gap != nil {
			p.repeat = &alarm
			o.noteGap(node, n, *gap)
			return
		}
		o.record.Observed(node, history.FAlarm, Encode(alarm))
	})
}

func newAlarm(kind, line string) history.Alarm {
	return history.Alarm{What: kind, Line: foreign.ClipLogLine(line, nodelog.MaxQuoted)}
}

// endAlarm records the stack of a node's last alarm. If that was dropped as a repeat, the stack gets a limit of its
// own, so that the crashes in one place hide none in another. The caller holds mu.
func (o *Observer) endAlarm(node string, n *observedNode) {
	p := &n.alarms
	stack := p.stacks.End()
	repeat := p.repeat
	p.repeat = nil
	if repeat == nil {
		o.recordStack(node, stack)
		return
	}
	if stack.Frames == nil {
		return
	}

	place := strings.Join(stack.Frames, " ")
	if gap := p.limit.Admit(place, []byte(stack.Detail+repeat.Line), time.Now()); gap != nil {
		o.noteGap(node, n, *gap)
		return
	}
	o.record.Observed(node, history.FAlarm, Encode(repeat))
	o.recordStack(node, stack)
}

func (o *Observer) recordStack(node string, s traceback.Stack) {
	if s.Detail != "" || len(s.Frames) > 0 {
		s.Detail = foreign.ClipLogLine(s.Detail, nodelog.MaxQuoted)
		o.record.Observed(node, history.FBacktrace, Encode(history.Backtrace(s)))
	}
}

// Exited records how a node's process has crashed, if its output says that. Call it before recording the exit.
func (o *Observer) Exited(node string) {
	o.update(node, func(n *observedNode) {
		o.endAlarm(node, n)
		name, stack := n.alarms.exceptions.Last()
		if name != "" && time.Since(n.alarms.exception) < exceptionLifetime && !o.retired.Load() {
			o.record.Observed(node, history.FAlarm, Encode(newAlarm(history.AlarmException, name)))
			o.recordStack(node, stack)
		}
	})
}

// EndAlarms records the stacks whose end no later line has shown. Call it at the end of the run.
func (o *Observer) EndAlarms() {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, node := range slices.Sorted(maps.Keys(o.nodes)) {
		o.endAlarm(node, o.nodes[node])
	}
}

// forgetProcess completes the last alarm of a process that has ended.
func (o *Observer) forgetProcess(node string) {
	o.update(node, func(n *observedNode) {
		o.endAlarm(node, n)
		n.alarms = processAlarms{}
	})
}
