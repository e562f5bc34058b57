package workloads

import (
	"context"
	"encoding/json"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

// localStore gives one answer to every local wait.
type localStore struct {
	*patient
	value   *string
	version uint64
	err     error
}

func (s localStore) AwaitLocal(context.Context, string, uint64, time.Duration) (*string, history.Stamp, error) {
	return s.value, history.Stamp{Version: s.version}, s.err
}

func after(call workload.Call, kind history.Kind, answer workload.Answer) workload.Turn {
	return workload.Turn{Last: &workload.Outcome{Call: call, Kind: kind, Answer: answer}}
}

func TestALastingWatchAndItsWaker(t *testing.T) {
	w := &storeMix{}
	w.newest.Store(7)
	waiting, ok := w.WaitingCall(noKV{}, nil, workload.Turn{Worker: 12})
	require.True(t, ok)
	require.True(t, waiting.Lasting)
	var op mvcc.Op
	require.NoError(t, json.Unmarshal(waiting.Value, &op))
	require.Equal(t, mvcc.Watch{Key: "~kw12", From: 8, NoDelete: true, CancelAfter: 1}, *op.Watch)

	for name, tt := range map[string]struct {
		turn workload.Turn
		next string
	}{
		"at first":            {workload.Turn{}, put},
		"after a lost put":    {after(workload.Call{F: put}, history.Info, workload.Answer{}), put},
		"after the put":       {after(workload.Call{F: put}, history.OK, workload.Answer{}), list},
		"after a failed read": {after(workload.Call{F: list}, history.Fail, workload.Answer{}), list},
		"after the read":      {after(workload.Call{F: list}, history.OK, workload.Answer{}), ""},
	} {
		call, ok := w.WakingCall(waiting, tt.turn)
		require.Equal(t, tt.next != "", ok, name)
		if ok {
			require.Equal(t, tt.next, call.F, name)
			require.Contains(t, string(call.Value), "~kw12", name)
		}
	}
}

func TestOnlyAClientWithLocalWaitsStands(t *testing.T) {
	_, ok := (&waits{}).WaitingCall(&patient{}, nil, workload.Turn{})
	require.False(t, ok)
	_, ok = (&waits{}).WaitingCall(localStore{}, nil, workload.Turn{})
	require.True(t, ok)
}

func TestTheAnswerOfALocalWait(t *testing.T) {
	for name, tt := range map[string]struct {
		store localStore
		want  string // empty for an error
	}{
		"woken":         {localStore{value: new("3"), version: 6}, `{"woken":true,"value":"3","version":6,"local":true}`},
		"unchanged":     {localStore{value: new("3"), version: 5}, `{"woken":false,"value":"3","version":5,"local":true}`},
		"without a key": {localStore{version: 6}, `{"woken":false,"version":6,"local":true}`},
		"ended":         {localStore{err: context.Canceled}, `{"woken":false,"local":true}`},
		"never sent":    {localStore{err: errors.Join(context.Canceled, target.ErrNotApplied)}, ""},
		"a broken wait": {localStore{err: errors.New("EOF")}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			answer, err := (&waits{}).Invoke(t.Context(), tt.store, awaitCall("ws1", 5, waiterPatience))
			if tt.want == "" {
				require.Error(t, err)
				return
			}
			require.NoError(t, err)
			require.JSONEq(t, tt.want, string(answer.Value))
		})
	}
}
