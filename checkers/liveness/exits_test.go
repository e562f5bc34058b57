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
	checktest.AddNote(t, h, 1, history.Observer, history.FAlarm, "n1", history.Alarm{What: "panic", Line: "nil map"})
	checktest.AddNote(t, h, 1, history.Observer, history.FAlarm, "n2", history.Alarm{What: dataRace, Line: "DATA RACE"})
	exit := history.Exit{Log: append(slices.Repeat([]string{"fine"}, linesPerExit), "fatal")}
	for _, node := range slices.Repeat([]string{"n1", "n2"}, exitsPerNode+1) {
		checktest.AddNote(t, h, 2, history.Observer, history.FExit, node, exit)
	}

	exits := Exits(h, []checking.Result{checktest.Check(t, "log", h)})
	require.Len(t, exits, exitsPerNode)
	for _, e := range exits {
		require.Equal(t, "n2", e.Node)
		require.Equal(t, exit.Log[1:], e.Log)
	}
}
