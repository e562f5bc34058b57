package liveness

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

func TestExitsThatNoFindingAccountsFor(t *testing.T) {
	h := &history.History{}
	checktest.AddNote(t, h, 0, history.Controller, history.FTest, "", history.Test{Nodes: []string{"n1", "n2"}})
	checktest.AddNote(t, h, 0, history.Controller, history.FPhase, "", history.PhaseLoad)
	checktest.AddNote(t, h, 1, history.Observer, history.FAlarm, "n1", history.Alarm{What: "panic", Line: "panic: nil map"})
	checktest.AddNote(t, h, 1, history.Observer, history.FAlarm, "n2", history.Alarm{What: "data race", Line: "DATA RACE"})
	exit := history.Exit{Log: append(slices.Repeat([]string{"fine"}, linesPerExit), "fatal")}
	for _, node := range slices.Repeat([]string{"n1", "n2"}, exitsPerNode+1) {
		checktest.AddNote(t, h, 2, history.Observer, history.FExit, node, exit)
	}

	exits := Exits(h, []checking.Result{checktest.Check(t, "log", h)})
	require.Len(t, exits, 2*exitsPerNode)
	require.Equal(t, "n2", exits[0].Node, "a panic accounts for one exit, and a race for none")
	for _, e := range exits {
		require.Equal(t, exit.Log[1:], e.Log)
	}
}

// After a single disk error on n1, only a deliberate exit of n1 that names the error is excused.
func TestExitsAfterASingleError(t *testing.T) {
	const nilPointer = "panic: runtime error: invalid memory address or nil pointer dereference"
	for name, c := range map[string]struct {
		node      string
		alarm     history.Alarm
		last      string
		log       checking.Verdict
		explained bool
	}{
		"a panic that names it": {"n1", history.Alarm{What: "panic", Line: "panic: save: input/output error"}, "main.go:1", checking.Valid, true},
		"another panic":         {"n1", history.Alarm{What: "panic", Line: "panic: cannot save"}, "input/output error", checking.Invalid, false},
		"another fatal line":    {"n1", history.Alarm{}, `{"level":"fatal","msg":"cannot save"}`, checking.Valid, false},
		"the error":             {"n1", history.Alarm{}, "write log: input/output error", checking.Valid, true},
		"no reason":             {"n1", history.Alarm{}, "serving", checking.Valid, false},
		"a nil pointer":         {"n1", history.Alarm{What: "panic", Line: nilPointer}, "panic(...)", checking.Invalid, false},
		"a signal":              {"n1", history.Alarm{What: "fatal error", Line: "SIGSEGV: segmentation violation"}, "", checking.Invalid, false},
		"a deadlock":            {"n1", history.Alarm{What: "fatal error", Line: "fatal error: all goroutines are asleep"}, "", checking.Invalid, false},
		"corruption":            {"n1", history.Alarm{What: "corruption", Line: "fatal: hash mismatch"}, "fatal", checking.Invalid, false},
		"another member":        {"n2", history.Alarm{What: "panic", Line: "panic: input/output error"}, "fatal", checking.Invalid, false},
	} {
		t.Run(name, func(t *testing.T) {
			h, n1 := &history.History{}, []string{"n1"}
			checktest.AddNote(t, h, 0, history.Controller, history.FTest, "", history.Test{Nodes: []string{"n1", "n2"}})
			checktest.AddNote(t, h, 0, history.Controller, history.FPhase, "", history.PhaseLoad)
			checktest.AddFault(t, h, "disk-error", history.Impact{Disk: n1, Erring: n1}, 1, 9, func() {
				if c.alarm.What != "" {
					checktest.AddNote(t, h, 5, history.Observer, history.FAlarm, c.node, c.alarm)
				}
				checktest.AddNote(t, h, 6, history.Observer, history.FExit, c.node, history.Exit{Log: []string{c.last}})
			})
			require.Equal(t, c.log, checktest.Check(t, "log", h).Verdict)
			require.Equal(t, c.explained, len(Exits(h, nil)) == 0)
			require.Equal(t, c.explained, checktest.Check(t, "progress", h).Reason != checking.NodeExited)
		})
	}
}
