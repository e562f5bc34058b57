package observe

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/nodelog"
	"github.com/sunder-dev/sunder/harness/internal/panics"
)

// recording returns a recorder, and the history that it appends to.
func recording(t *testing.T) (Recorder, *history.History) {
	h := &history.History{}
	log := history.NewLog(io.Discard, func() time.Duration { return 0 })
	log.Subscribe(func(e history.Event) { require.NoError(t, h.Append(e)) })
	return Recorder{log}, h
}

func TestRepeatedAlarmsHideNoOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		record, h := recording(t)
		log := NewObserver(nil, record, NewEvents(), &panics.Guard{}).Tap("n1", io.Discard)
		for i := range 100 {
			fmt.Fprintf(log, "panic: nuisance %d\n", i)
		}
		fmt.Fprintln(log, "panic: another")
		time.Sleep(time.Second)
		fmt.Fprintln(log, "panic: nuisance 100")
		require.Len(t, h.Notes().Alarms, 22)
		require.Len(t, h.Notes().Gaps, 1)
		require.True(t, h.Notes().Gaps[0].What.Expected)

		for i := range 250 {
			fmt.Fprintln(log, "panic:", strings.Repeat("x", i))
		}
		require.Len(t, h.Notes().Gaps, 2)
		require.False(t, h.Notes().Gaps[1].What.Expected)

		recorded := len(h.Notes().Alarms)
		log.(*nodelog.Tap).Reset()
		fmt.Fprintln(log, "panic: in the next process")
		require.Len(t, h.Notes().Alarms, recorded+1)
	})
}

func TestAFleetsLossReachesTheHistory(t *testing.T) {
	record, h := recording(t)
	outer := &nodelog.Tap{Writer: NewObserver(nil, record, NewEvents(), &panics.Guard{}).Tap("n1", io.Discard)}
	outer.Missed("denied", false)
	require.Equal(t, history.Gap{In: history.GapInLog, Why: "denied"}, h.Notes().Gaps[0].What)
}

type slowDisk struct{}

func (slowDisk) Stored(context.Context, string) (history.Stored, error) {
	time.Sleep(400 * time.Millisecond)
	return history.Stored{States: []history.HardState{{Term: 1}}}, nil
}

func TestSlowDisksAreSampledToTheEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		record, h := recording(t)
		d := &diskReader{target: slowDisk{}, node: "n1", record: record}
		for range 30 {
			d.sample(t.Context())
			time.Sleep(10 * time.Second)
		}
		require.Len(t, h.Notes().Stored, 15)
		require.Len(t, h.Notes().Gaps, 15)
	})
}
