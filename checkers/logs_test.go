package checkers

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

func TestLogs(t *testing.T) {
	alarm := func(h *history.History, at int) {
		note(t, h, at, history.Observer, history.FAlarm, "n1", history.Alarm{What: "panic", Line: "panic: no\x1b[31m way"})
	}
	require.True(t, check(t, "log", &history.History{}).Unchecked)

	h := &history.History{}
	during(t, h, "kill", history.Takes{Down: []string{"n2"}}, 1, 9, func() { alarm(h, 5) })
	alarm(h, 10)
	r := check(t, "log", h)
	require.Equal(t, Invalid, r.Verdict, "no crash of another node excuses it")
	require.Contains(t, r.Why, `n1 logged a panic at 0.005 s: "panic: no`)
	require.Contains(t, r.Why, "and 1 line more")
	require.NotContains(t, r.Why, "\x1b")

	h = &history.History{}
	note(t, h, 0, history.Controller, history.FTest, "", history.Test{Version: 1, Nodes: []string{"n1"}})
	alarm(h, 5)
	r = check(t, "log", h)
	require.Equal(t, Unknown, r.Verdict, "no promise is broken by a cluster that was never up")
	require.Contains(t, r.Why, "during launch")

	h = &history.History{}
	during(t, h, "disk-error", history.Takes{Disk: []string{"n1"}, Down: []string{"n1"}}, 1, 9, func() { alarm(h, 5) })
	require.Equal(t, Valid, check(t, "log", h).Verdict, "a server may take a bad disk for its end")
}

// A slow disk does not excuse an alarm.
func TestAlarmsOfSlowDisks(t *testing.T) {
	h := &history.History{}
	during(t, h, "slow-disk", history.Takes{Disk: []string{"n1"}}, 1, 9, func() {
		note(t, h, 5, history.Observer, history.FAlarm, "n1", history.Alarm{What: "panic", Line: "panic: oh dear"})
	})
	require.Equal(t, Invalid, check(t, "log", h).Verdict)
}
