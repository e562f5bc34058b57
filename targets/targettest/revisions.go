package targettest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/cluster"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
	"github.com/sunder-dev/sunder/workloads"
)

// modelCalls is the number of calls of the kv workload that are compared with the model.
const modelCalls = 3000

// revisions compares an MVCC store with the model that checks its histories. One client makes the calls of the kv
// workload, and each result must match. Leases are made so long that they end only when revoked.
func revisions(ctx context.Context, t target.Target, cluster *cluster.Cluster) (err error) {
	c, err := t.Dial(ctx, cluster.Node("n2"))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	store, ok := c.(workloads.Store)
	if !ok {
		return fmt.Errorf("the target declares revisions, but its client %T does not implement workloads.Store", c)
	}
	clean, at, err := store.Do(ctx, mvcc.Op{Delete: &mvcc.Delete{Key: "\x00", End: "\x00"}})
	if err != nil {
		return fmt.Errorf("delete all %d keys: %w", clean.Count, err)
	}
	m := newModel(int64(at.Revision))
	mix, err := workloads.NewKV(6, 1)
	if err != nil {
		return err
	}
	avoidKnownBugs(t, mix)
	r := rand.New(rand.NewPCG(7, 7))
	turn := workload.Turn{Worker: 1, Seen: func(string) (json.RawMessage, bool) { return nil, false }}
	compared := 0
	for turn.Seq = range modelCalls {
		call := mix.Next(r, turn)
		turn.Elapsed = time.Duration(turn.Seq) * 5 * time.Millisecond
		var op mvcc.Op
		if err := json.Unmarshal(call.Value, &op); err != nil {
			return err
		}
		if op.Watch != nil { // the model has no watches
			turn.Last = nil
			continue
		}
		if op.Grant != nil {
			op.Grant.TTL = max(op.Grant.TTL, 3600)
		}
		got, at, err := store.Do(ctx, op)
		turn.Last = &workload.Outcome{Call: call, Kind: history.OK, Answer: workload.Answer{Stamp: at}, Err: err}
		answer, _ := json.Marshal(got) // plain data always marshals
		turn.Seen = func(string) (json.RawMessage, bool) { return answer, true }
		var refusal target.Refusal
		switch reasons := m.reasons(op); {
		case errors.As(err, &refusal) && slices.Contains(reasons, refusal.Reason):
			turn.Last.Kind = history.Fail
			continue
		case errors.As(err, &refusal):
			return fmt.Errorf("%s was wrongly refused: %s", op, refusal.Reason)
		case err != nil:
			return fmt.Errorf("%s: %w", op, err)
		case len(reasons) > 0:
			return fmt.Errorf("%s succeeded but must be refused: %s", op, reasons[0])
		}
		if err := m.do(op, got); err != nil {
			return fmt.Errorf("%s: %w", op, err)
		}
		if op.KeepAlive == nil && op.TimeToLive == nil && int64(at.Revision) != m.Revision {
			return fmt.Errorf("%s led to revision %d, want %d", op, at.Revision, m.Revision)
		}
		compared++
	}
	if compared < modelCalls/2 {
		return fmt.Errorf("only %d of %d calls could be compared", compared, modelCalls)
	}
	return watched(ctx, store, m.Revision)
}

// avoidKnownBugs makes a workload avoid the triggers of the target's upstream bugs.
func avoidKnownBugs(t target.Target, w workload.Workload) {
	tracked, ok := t.(target.UpstreamBugLister)
	if !ok {
		return
	}
	bugs, _ := tracked.UpstreamBugs()
	for _, b := range bugs {
		if a, ok := w.(workload.Avoider); ok {
			a.Avoid(b.Trigger)
		}
	}
}

// watched checks that a watch from a past revision receives all events, and then a progress notification.
func watched(ctx context.Context, store workloads.Store, at int64) error {
	for i := range 3 {
		if _, _, err := store.Do(ctx, mvcc.Op{Put: &mvcc.Put{Key: "w", Value: fmt.Sprint(i)}}); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	r, _, err := store.Do(ctx,
		mvcc.Op{Watch: &mvcc.Watch{Key: "w", From: at + 1, Progress: true, Prev: true}})
	if err != nil {
		return fmt.Errorf("watch: %w", err)
	}
	var events mvcc.Events
	upToDate := int64(0)
	for _, b := range r.Watched.Batches {
		events = append(events, b.Events...)
		if len(b.Events) == 0 {
			upToDate = b.Revision
		}
	}
	if len(events) != 3 || events[2].Value != "2" || events[2].Prev == nil || events[2].Prev.Value != "1" ||
		upToDate != at+3 {
		return fmt.Errorf("a watch from revision %d must receive three changes, got %+v", at+1, r.Watched)
	}
	return nil
}
