package clients

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/internal/observe"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

// Pins which errors are failures and which are indeterminate. A wrong fail causes a false alarm, and a wrong ok hides a
// violation.
func TestOutcomes(t *testing.T) {
	for _, c := range []struct {
		err      error
		readOnly bool
		want     history.Kind
	}{
		{nil, false, history.OK},
		{nil, true, history.OK},
		{errors.New("something"), false, history.Info},
		{context.DeadlineExceeded, false, history.Info},
		{errors.New("something"), true, history.Fail},
		{fmt.Errorf("refused: %w", target.ErrNotApplied), false, history.Fail},
		{target.Refusal{Reason: history.Mismatch}, false, history.Fail},
	} {
		require.Equal(t, c.want, outcomeOf(workload.Call{ReadOnly: c.readOnly}, c.err), "%v", c.err)
	}
}

// Clients back off exponentially, up to a limit, from a node that keeps refusing.
func TestClientsBackOff(t *testing.T) {
	var all []time.Duration
	for n := range 7 {
		all = append(all, backOff(n, nil))
	}
	const ms = time.Millisecond
	require.Equal(t, []time.Duration{20 * ms, 40 * ms, 80 * ms, 160 * ms, 320 * ms, 320 * ms, 320 * ms}, all)
	require.Equal(t, 320*ms, backOff(1<<40, nil))
	longest := map[time.Duration]time.Duration{0: 320 * ms, ms: 20 * ms, 70 * ms: 70 * ms, time.Second: 320 * ms}
	for election, want := range longest {
		require.Equal(t, want, backOff(9, &history.Timing{Election: election}), "elections after %v", election)
	}
}

// scripted is a workload whose calls and answers the test supplies.
type scripted struct {
	next   func(t workload.Turn) workload.Call
	invoke func(ctx context.Context, call workload.Call) (workload.Answer, error)
}

func (s scripted) Next(_ *rand.Rand, t workload.Turn) workload.Call { return s.next(t) }
func (s scripted) Needs() []capability.Name                         { return nil }

func (s scripted) Invoke(ctx context.Context, _ target.Client, call workload.Call) (workload.Answer, error) {
	return s.invoke(ctx, call)
}

type noClient struct{ target.Target }

func (noClient) Dial(context.Context, node.Node) (target.Client, error) { return noClient{}, nil }
func (noClient) Close() error                                           { return nil }

// A worker sees the outcome of its last call, a call can have its own timeout, an answer's value is recorded despite an
// error, and a refusal is recorded with its reason.
func TestAWorkersCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var file bytes.Buffer
		var lasts []*workload.Outcome
		script := scripted{
			next: func(turn workload.Turn) workload.Call {
				lasts = append(lasts, turn.Last)
				return workload.Call{F: "lock", Key: "k", Timeout: []time.Duration{0, 5 * time.Second, 0}[turn.Seq%3]}
			},
			invoke: func(ctx context.Context, call workload.Call) (workload.Answer, error) {
				part := workload.Answer{Value: json.RawMessage(`["half"]`)}
				if call.Timeout > 0 {
					<-ctx.Done()
					return part, ctx.Err()
				}
				return workload.Answer{Value: json.RawMessage(`"n2"`)}, target.Refusal{Reason: "held"}
			},
		}
		began := time.Now()
		log := history.NewLog(&file, func() time.Duration { return time.Since(began) })
		pool := NewPool(Config{
			Workloads: []workload.Named{{Workload: script}}, Clients: 1, OpTimeout: time.Second,
			Companions: func(workload.Workload) ([]workload.Companion, bool) { return nil, false },
			Cluster:    control.NewCluster(noClient{}, nil, node.Names(1), nil), Record: observe.Recorder{Log: log}, Events: observe.NewEvents(),
		})
		w := newWorker(pool, pool.groups[0], 0, 0)
		loading, stop := context.WithTimeout(t.Context(), 8*time.Second)
		defer stop()
		w.work(loading, t.Context())
		h, _, err := history.Read(&file, "history")
		require.NoError(t, err)
		require.Nil(t, lasts[0])
		require.Equal(t, history.Fail, lasts[1].Kind)
		require.Equal(t, history.Info, lasts[2].Kind)
		require.JSONEq(t, `["half"]`, string(lasts[2].Answer.Value))
		refused, doubt := h.Event(1), h.Event(3)
		require.Equal(t, "held", refused.Err)
		require.JSONEq(t, `"n2"`, string(refused.Value))
		require.Equal(t, history.Info, doubt.Kind)
		require.JSONEq(t, `["half"]`, string(doubt.Value))
		require.Equal(t, 5*time.Second, doubt.At-h.Event(2).At, "a time of its own")
	})
}

// For any cluster size, every node gets workers of every role.
func TestRolesAreSpread(t *testing.T) {
	for nodes := 1; nodes <= 9; nodes++ {
		for roles := 2; roles <= 7; roles++ {
			seen := map[[2]int]bool{}
			for i := range nodes * roles {
				seen[[2]int{i % nodes, rankOf(i, nodes) % roles}] = true
			}
			require.Len(t, seen, nodes*roles, "%d nodes, %d roles", nodes, roles)
		}
	}
}
