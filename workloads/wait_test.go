package workloads

import (
	"context"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

// patient is a store that always reports a change.
type patient struct {
	noKV
	version  uint64
	patience time.Duration
}

func (p *patient) Await(_ context.Context, _ string, version uint64, patience time.Duration) (bool, error) {
	p.version, p.patience = version, patience
	return true, nil
}

// A client that waits reads a key, waits for it to change, and reads it again.
func TestWait(t *testing.T) {
	w, err := NewWait(4, 1)
	require.NoError(t, err)
	r := rand.New(rand.NewPCG(1, 1))
	first := w.Next(r, workload.Turn{Rank: 1})
	require.Equal(t, read, first.F)

	outcome := func(c workload.Call, version uint64) *workload.Outcome {
		return &workload.Outcome{Call: c, Kind: history.OK, Answer: workload.Answer{Stamp: history.Stamp{Version: version}}}
	}
	second := w.Next(r, workload.Turn{Rank: 1, Last: outcome(first, 5)})
	require.Equal(t, await, second.F)
	require.Equal(t, first.Key, second.Key)
	require.True(t, second.Lasting)

	c := &patient{}
	answer, err := w.Invoke(t.Context(), c, second)
	require.NoError(t, err)
	require.JSONEq(t, `{"woken":true}`, string(answer.Value))
	require.Equal(t, uint64(5), c.version)
	require.GreaterOrEqual(t, c.patience, shortWait)

	third := w.Next(r, workload.Turn{Rank: 1, Last: outcome(second, 0)})
	require.Equal(t, workload.Call{F: read, Key: first.Key, ReadOnly: true}, third)
	require.Equal(t, read, w.Next(r, workload.Turn{Rank: 1, Last: outcome(first, 0)}).F, "of a key that is not there, no change is awaited")
	_, err = w.Invoke(t.Context(), noKV{}, second)
	require.ErrorIs(t, err, target.ErrNotApplied)
	_, err = NewWait(0, 1)
	require.Error(t, err)
}
