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

func TestVotersAreRecorded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		record, h := recording(t)
		all := []string{"n1", "n2", "n3"}
		record.Note(history.FTest, Encode(history.Test{Version: 1, Nodes: all}))
		o := NewObserver(nil, record, NewEvents(), &panics.Guard{})
		recorded := func(node, role string, voters ...string) bool {
			before, s := len(h.Notes().Voters), history.Status{Role: role, Term: 2}
			o.status(node, s)
			o.noteVoters(node, s, voters, all)
			return len(h.Notes().Voters) > before
		}

		require.True(t, recorded("n1", "leader", all...), "the first report")
		require.False(t, recorded("n1", "leader", all...))
		require.False(t, recorded("n2", "follower", "n1", "n2"), "the leader knows better")
		time.Sleep(statusLifetime)
		require.True(t, recorded("n2", "follower", "n1", "n2"), "the leader is gone")
		require.False(t, recorded("n3", "follower", all...), "it has missed its removal")
		require.True(t, recorded("n2", "leader", all...))
	})
}

func TestALeadersProgressIsRecordedWhileWritesFail(t *testing.T) {
	for fail, want := range map[bool]int{false: 1, true: 4} {
		synctest.Test(t, func(t *testing.T) {
			record, h := recording(t)
			o := NewObserver(nil, record, NewEvents(), &panics.Guard{})
			o.outage.writeFailed = fail
			for i := range uint64(12) {
				o.status("n1", history.Status{Role: "leader", Term: 2, Applied: min(i, 6)})
				time.Sleep(progressPeriod / 4)
			}
			require.Len(t, h.Notes().Statuses, want)
		})
	}
}

func TestOnlyANewProcessMayStartOver(t *testing.T) {
	for _, restarts := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			record, _ := recording(t)
			o := NewObserver(nil, record, NewEvents(), &panics.Guard{})
			o.status("n1", history.Status{Applied: 500})
			if restarts {
				o.Tap("n1", io.Discard).(*nodelog.Tap).Reset()
			}
			o.status("n1", history.Status{Applied: 1})
			o.status("n1", history.Status{Applied: 2})

			require.Equal(t, restarts, o.CatchingUp("n1", 600, time.Minute))
		})
	}
}

func TestStatusesAndLogLinesShowThatANodeRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		record, _ := recording(t)
		o := NewObserver(nil, record, NewEvents(), &panics.Guard{})
		o.status("n1", history.Status{Role: "follower"})
		fmt.Fprintln(o.Tap("n2", io.Discard), "it is stuck")
		for node, active := range map[string]bool{"n1": true, "n2": true, "n3": false} {
			require.Equal(t, active, o.activeWithin(node, time.Second), node)
		}

		time.Sleep(time.Second)
		require.False(t, o.activeWithin("n1", time.Second) || o.activeWithin("n2", time.Second))
	})
}
