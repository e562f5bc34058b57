package workloads

import (
	"context"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
	"github.com/sunder-dev/sunder/workloads/internal/kvgen"
)

// This file has the calls of standing waiters. The harness keeps one at each member, which waits for a key that no
// other call writes. A second client changes that key once in each wait.

// waiterPatience is how long such a wait lasts at most.
const waiterPatience = time.Minute

// These begin the keys of the standing waiters of kv and of wait.
const (
	waiterKVPrefix = kvgen.Prefix + "w"
	waiterPrefix   = "ws"
)

// WaitingCall returns a watch that ends at its first event. It starts after all that any client has seen, so that it
// receives the next write even if its member creates it late.
func (w *storeMix) WaitingCall(_ target.Client, _ *rand.Rand, t workload.Turn) (workload.Call, bool) {
	watch := mvcc.Watch{Key: waiterKVPrefix + strconv.Itoa(t.Worker), NoDelete: true, CancelAfter: 1}
	if newest := w.newest.Load(); newest > 0 {
		watch.From = newest + 1
	}
	call := callOf(mvcc.Op{Watch: &watch})
	call.Timeout = waiterPatience
	call.Lasting = true
	return call, true
}

// WakingCall returns a put of the key of a standing watch, and then a read, whose revision shows how far its member is.
func (*storeMix) WakingCall(waiting workload.Call, t workload.Turn) (workload.Call, bool) {
	var op mvcc.Op
	_ = json.Unmarshal(waiting.Value, &op) // callOf has encoded it
	succeeded := t.Last != nil && t.Last.Kind == history.OK
	if t.Last == nil || t.Last.Call.F == put && !succeeded {
		return callOf(mvcc.Op{Put: &mvcc.Put{Key: op.Watch.Key, Value: strconv.Itoa(uniqueValue(t))}}), true
	}
	return callOf(mvcc.Op{Range: &mvcc.Range{Span: op.Watch.Span}}), t.Last.Call.F == put || !succeeded
}

func isWaiterKey(kv mvcc.KV) bool { return strings.HasPrefix(kv.Key, waiterKVPrefix) }

// WaitingCall returns a wait for the version that the client has last seen, or the read or write that gives it one.
func (*waits) WaitingCall(c target.Client, _ *rand.Rand, t workload.Turn) (workload.Call, bool) {
	_, ok := c.(LocalWaiter)
	key := waiterPrefix + strconv.Itoa(t.Worker)
	switch last := t.Last; {
	case last == nil || last.Kind != history.OK || last.Call.F != read:
		return workload.Call{F: read, Key: key, ReadOnly: true}, ok
	case last.Answer.Stamp.Version == 0:
		return workload.Call{F: write, Key: key, Value: number(uint64(uniqueValue(t)))}, ok
	default:
		return awaitCall(key, last.Answer.Stamp.Version, waiterPatience), ok
	}
}

// WakingCall returns a write of the key of a standing wait, and then brief copies of that wait until one is woken.
func (*waits) WakingCall(waiting workload.Call, t workload.Turn) (workload.Call, bool) {
	if t.Last == nil || t.Last.Call.F == write && t.Last.Kind != history.OK {
		return workload.Call{F: write, Key: waiting.Key, Value: number(uint64(uniqueValue(t)))}, true
	}
	var asked history.Awaited
	_ = json.Unmarshal(waiting.Value, &asked) // awaitCall has encoded it
	var reported history.Woken
	shown := t.Last.Call.F == await && json.Unmarshal(t.Last.Answer.Value, &reported) == nil && reported.Woken
	return awaitCall(waiting.Key, asked.Version, shortWait), !shown
}

// awaitLocally makes the wait of a standing waiter. One that the harness ends has not been woken.
func awaitLocally(ctx context.Context, store LocalWaiter, key string, a history.Awaited) (history.Woken, error) {
	value, at, err := store.AwaitLocal(ctx, key, a.Version, time.Duration(a.Patience)*time.Millisecond)
	reported := history.Woken{Local: true, Woken: at.Version > a.Version, Version: at.Version}
	switch {
	case errors.Is(err, context.Canceled) && !errors.Is(err, target.ErrNotApplied):
		return reported, nil
	case err != nil:
		return history.Woken{}, err
	case value == nil: // the member is so far behind that it lacks the key
		reported.Woken = false
		return reported, nil
	}
	text, err := recorded(value)
	reported.Value = string(text)
	return reported, err
}
