package hang

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

func TestLikelyCausesComeFirst(t *testing.T) {
	stack := func(function string, count int, blocked bool) history.Stack {
		return history.Stack{Count: count, Blocked: blocked, Frames: []history.Frame{{Func: function}}}
	}
	var got []string
	for _, g := range Groups([]history.Observed[history.Hang]{
		{Node: "n1", What: history.Hang{Stacks: []history.Stack{stack("contended", 1, true), stack("generator", 1, true), stack("idle", 90, false)}}},
		{Node: "n2", What: history.Hang{Unresponsive: true, Stacks: []history.Stack{
			stack("generator", 1, true), stack("queue", 40, true), stack("holder", 1, true), stack("idle", 80, false), stack("timer", 1, false), stack("requests", 9, false),
		}}},
	}) {
		got = append(got, fmt.Sprint(g.Frames[0].Func, g.Nodes, g.Count))
	}
	require.Equal(t, []string{"holder[n2] 1", "queue[n2] 40", "generator[n1 n2] 1", "contended[n1] 1", "requests[n2] 9", "timer[n2] 1", "idle[n1 n2] 90"}, got)
}

func TestAFewUnansweredStacksPrecedeTheBlockedOnes(t *testing.T) {
	stacks := []history.Stack{
		{Count: 90, Frames: []history.Frame{{Func: "idle"}}},
		{Count: 1, Blocked: true, Frames: []history.Frame{{Func: "holder"}}},
	}
	for i, function := range []string{"compact", "txn", "put", "range"} {
		stacks = append(stacks, history.Stack{Count: 1 + i, Unanswered: true, Frames: []history.Frame{{Func: function}}})
	}
	var got []string
	for _, g := range Groups([]history.Observed[history.Hang]{{Node: "n1", What: history.Hang{Stacks: stacks}}}) {
		got = append(got, g.Frames[0].Func)
	}
	require.Equal(t, []string{"range", "put", "txn", "holder", "idle", "compact"}, got)
}
