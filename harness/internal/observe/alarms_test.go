package observe

import (
	"fmt"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/nodelog"
	"github.com/sunder-dev/sunder/harness/internal/panics"
)

func TestTheHistoryKeepsTheTopOfAStack(t *testing.T) {
	const report = "panic: oh\n\ngoroutine 1 [running]:\nmain.get()\n\tmain.go:1 +0x1\n"
	for name, end := range map[string]func(*Observer, io.Writer){
		"its last line":   func(_ *Observer, log io.Writer) { fmt.Fprintln(log, "created by main.main in goroutine 1") },
		"another alarm":   func(_ *Observer, log io.Writer) { fmt.Fprintln(log, "panic: again") },
		"an exit":         func(o *Observer, _ io.Writer) { o.Exited("n1") },
		"the run's end":   func(o *Observer, _ io.Writer) { o.EndAlarms() },
		"the next launch": func(_ *Observer, log io.Writer) { log.(*nodelog.Tap).Reset() },
	} {
		t.Run(name, func(t *testing.T) {
			record, h := recording(t)
			o := NewObserver(nil, record, NewEvents(), &panics.Guard{})
			log := o.Tap("n1", io.Discard)
			fmt.Fprint(log, report)
			end(o, log)
			require.Equal(t, map[int]history.Backtrace{0: {Frames: []string{"main.get"}}}, h.Notes().Backtraces)
		})
	}
}

func TestAnExceptionIsAnAlarmOnlyIfItEndsTheProcess(t *testing.T) {
	const report = "Traceback (most recent call last):\n  File \"store.py\", line 1, in get\nKeyError: 'k'\n"
	for delay, alarms := range map[time.Duration]int{exceptionLifetime - 1: 1, exceptionLifetime: 0} {
		synctest.Test(t, func(t *testing.T) {
			record, h := recording(t)
			o := NewObserver(nil, record, NewEvents(), &panics.Guard{})
			fmt.Fprint(o.Tap("n1", io.Discard), report)
			require.Empty(t, h.Notes().Alarms)

			time.Sleep(delay)
			o.Exited("n1")
			require.Len(t, h.Notes().Alarms, alarms)
			require.Len(t, h.Notes().Backtraces, alarms)
		})
	}
}

func TestRepeatsInOnePlaceHideNoCrashInAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const report = "http: panic serving 127.0.0.1:1: oh\ngoroutine 1 [running]:\nmain.%s()\ncreated by main.main\n"
		record, h := recording(t)
		log := NewObserver(nil, record, NewEvents(), &panics.Guard{}).Tap("n1", io.Discard)
		for range 100 {
			fmt.Fprintf(log, report, "stats")
		}
		fmt.Fprintf(log, report, "put")

		notes := h.Notes()
		require.Less(t, len(notes.Alarms), 50)
		require.Equal(t, []string{"main.put"}, notes.Backtraces[notes.Alarms[len(notes.Alarms)-1].Index].Frames)
	})
}
