package observe

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/internal/digest"
	"github.com/sunder-dev/sunder/harness/internal/panics"
	"github.com/sunder-dev/sunder/harness/target"
)

// tap records the Raft messages of a run, and turns them into events. It implements [digest.Output].
type tap struct {
	record Recorder
	events *Events
	about  history.Tap
}

// StartTap starts a tap if the target has Raft messages, or records why the fleet cannot. The function stop records the
// tap's counters; it may be called more than once.
func StartTap(
	cluster *control.Cluster, origin time.Time, record Recorder, e *Events, guard *panics.Guard,
) (stop func()) {
	system, ok := cluster.Target.(target.Tappable)
	if !ok || !slices.Contains(cluster.Target.Can(), capability.RaftMessages) {
		return func() {}
	}
	w := system.RaftWire()
	t := &tap{record: record, events: e, about: history.Tap{
		Protocol: string(w.Protocol), Syncs: slices.Contains(cluster.Fleet.Can(), capability.NodeDisk), NoSync: w.NoSync,
		SelfVote: w.Protocol == target.EtcdRaft, AllVote: w.AllVote,
	}}
	d := digest.New(cluster.Nodes(), origin, t.about.Syncs && !w.NoSync, t)
	var read func(context.Context)
	err := w.Validate()
	if fleet, ok := cluster.Fleet.(digest.Tapper); !ok {
		err = errors.New("only the fleets netns and docker have a tap")
	} else if err == nil {
		read, err = fleet.Tap(w, cluster.Nodes(), d)
	}
	if err != nil {
		record.Note(history.FTap, Encode(history.Tap{Protocol: t.about.Protocol, Off: err.Error()}))
		return func() {}
	}
	record.Note(history.FTap, Encode(t.about))
	e.Tapped.Store(true)
	stopReading := guard.Background("the tap", read)
	return sync.OnceFunc(func() {
		stopReading()
		t.about.Messages, t.about.Entries, t.about.Timed = d.Counts()
		record.Note(history.FTap, Encode(t.about))
	})
}

func (t *tap) Record(from string, m history.Message) {
	t.record.Observed(from, history.FMessage, Encode(m))
}

func (t *tap) Lost(why string) {
	t.about.Lost = why
	t.about.WholeFrom = 0
	t.record.Note(history.FTap, Encode(t.about))
}

func (t *tap) Whole(term uint64) {
	t.about.WholeFrom = term
	t.record.Note(history.FTap, Encode(t.about))
}

func (t *tap) Granted(voter string)         { t.count(fault.VoteGranted, voter) }
func (t *tap) Acknowledged(follower string) { t.count(fault.AppendAcknowledged, follower) }
func (t *tap) Committed(leader string)      { t.count(fault.CommitAdvanced, leader) }

func (t *tap) count(e fault.Event, node string) {
	t.events.count(fault.Trigger{Event: e}, fault.Trigger{Event: e, What: node})
}
