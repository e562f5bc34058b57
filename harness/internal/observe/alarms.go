package observe

import (
	"time"

	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/nodelog"
	"github.com/sunder-dev/sunder/harness/internal/traceback"
	"github.com/sunder-dev/sunder/harness/target"
)

// exceptionLifetime is how soon after an exception a process must exit for that to be the cause.
const exceptionLifetime = 3 * time.Second

// processAlarms is what the observer remembers about the alarms of one process.
type processAlarms struct {
	limit     nodelog.AlarmLimit
	reports   traceback.Reader
	exception time.Time // when the process last printed a part of one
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

	var gap *history.Gap
	o.update(node, func(n *observedNode) {
		p := &n.alarms
		if found || p.reports.Add(line) {
			o.recordStack(node, p.reports.Announced())
		}
		if p.reports.InException() {
			p.exception = time.Now()
		}
		if !found {
			return
		}
		if gap = p.limit.Admit(kind, line, time.Now()); gap == nil {
			o.recordAlarm(node, kind, string(line))
			p.reports.Begin(line)
		}
	})
	if gap != nil {
		o.gap(node, *gap)
	}
}

// Exited records how a node's process has crashed, if its output says that. Call it before recording the exit.
func (o *Observer) Exited(node string) {
	o.update(node, func(n *observedNode) {
		p := &n.alarms
		o.recordStack(node, p.reports.Announced())
		exception, stack := p.reports.Uncaught()
		if exception != "" && time.Since(p.exception) < exceptionLifetime && !o.retired.Load() {
			o.recordAlarm(node, history.AlarmException, exception)
			o.recordStack(node, stack)
		}
	})
}

// forgetProcess completes the last alarm of a process that has ended.
func (o *Observer) forgetProcess(node string) {
	o.update(node, func(n *observedNode) {
		o.recordStack(node, n.alarms.reports.Announced())
		n.alarms = processAlarms{}
	})
}

func (o *Observer) recordAlarm(node, kind, line string) {
	alarm := history.Alarm{What: kind, Line: foreign.ClipLogLine(line, nodelog.MaxQuoted)}
	o.record.Observed(node, history.FAlarm, Encode(alarm))
}

func (o *Observer) recordStack(node string, s traceback.Stack) {
	if s.Detail != "" || len(s.Frames) > 0 {
		s.Detail = foreign.ClipLogLine(s.Detail, nodelog.MaxQuoted)
		o.record.Observed(node, history.FBacktrace, Encode(history.Backtrace(s)))
	}
}
