package observe

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// Reading a disk delays the node's restart. Readings therefore take at most one part in readingShare of a node's time.
const (
	readingShare = 50
	// readingTimeout keeps a copy over a slow network from using up the time of a heal.
	readingTimeout = 2 * time.Second
	// finalReadingTimeout keeps a node that cannot be killed or copied from holding up the run for ever.
	finalReadingTimeout = 5 * time.Minute
)

// entriesPerNote limits the length of a line of the history.
const entriesPerNote = 1 << 15

// DiskReaders record what members have stored: before restarts, because a snapshot may later replace a member's log,
// and at the end. The zero value reads nothing.
type DiskReaders struct {
	cluster *control.Cluster
	byName  map[string]*diskReader
}

// diskReader reads the disk of one node. The cluster serializes the calls.
type diskReader struct {
	target    target.StorageReader
	node, dir string
	record    Recorder
	copier    node.DiskCopier // nil if dir is the disk itself

	next     time.Time                      // the earliest reading before a restart
	recorded map[uint64][]history.EntrySums // by term
}

// WatchDisks starts to read the disks of a launched cluster, if the target and the fleet allow that. The run began at
// origin.
func (o *Observer) WatchDisks(cluster *control.Cluster, origin time.Time) DiskReaders {
	target, decodes := cluster.Target.(target.StorageReader)
	fleet, readable := cluster.Fleet.(node.LocalDisks)
	if !decodes || !readable {
		return DiskReaders{}
	}
	all := DiskReaders{cluster, map[string]*diskReader{}}
	for _, name := range cluster.Nodes() {
		d := &diskReader{
			target: target, node: name, dir: fleet.DataDir(name), record: o.record,
			recorded: map[uint64][]history.EntrySums{},
		}
		d.copier, _ = cluster.Node(name).(node.DiskCopier)
		all.byName[name] = d
		cluster.BeforeRestart(name, func(ctx context.Context) {
			read := time.Since(origin)
			if stored := d.sample(ctx); len(stored.States) > 0 { // otherwise the files may be elsewhere
				o.expectReload(name, &history.Reload{Read: read, Stored: endOf(stored)})
			}
		})
	}
	return all
}

// endOf returns the last state and the last entry of a reading that has states.
func endOf(s history.Stored) history.LogState {
	end := history.LogState{Term: s.States[len(s.States)-1].Term}
	if n := len(s.Entries); n > 0 {
		last := s.Entries[n-1]
		end.LastIndex, end.LastTerm = last.First+uint64(last.Len())-1, last.Term
	}
	return end
}

// expectReload sets what the next process of a node should load, or nil if that is unknown.
func (o *Observer) expectReload(node string, r *history.Reload) {
	o.update(node, func(n *observedNode) { n.reload = r })
}

// loaded records the state that a process has loaded, if the node's disk was read just before its start.
func (o *Observer) loaded(node string, state history.LogState) {
	o.update(node, func(n *observedNode) {
		if n.reload != nil {
			n.reload.Loaded = state
			o.record.Observed(node, history.FReload, Encode(n.reload))
			n.reload = nil
		}
	})
}

// ReadAll kills the members and reads their disks.
func (all DiskReaders) ReadAll(ctx context.Context) error {
	if all.cluster == nil {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, finalReadingTimeout)
	defer cancel()
	return all.cluster.KillMembers(ctx, func(name string) { all.byName[name].read(ctx, false) })
}

func (d *diskReader) decode(ctx context.Context) (history.Stored, error) {
	if d.copier != nil {
		if err := d.copier.Download(ctx, d.dir); err != nil {
			return history.Stored{}, fmt.Errorf("copy the disk: %w", err)
		}
	}
	return d.target.Stored(ctx, d.dir)
}

// sample reads the disk before a restart, if the node's share of time allows that.
func (d *diskReader) sample(ctx context.Context) history.Stored {
	if time.Now().Before(d.next) {
		d.missed("the last reading was too recent", true)
		return history.Stored{}
	}
	ctx, cancel := context.WithTimeout(ctx, readingTimeout)
	defer cancel()
	return d.read(ctx, true)
}

func (d *diskReader) missed(why string, expected bool) {
	d.record.Observed(d.node, history.FGap, Encode(history.Gap{In: history.GapInDisk, Why: why, Expected: expected}))
}

// read records a reading and returns it. The result is empty if it failed.
func (d *diskReader) read(ctx context.Context, optional bool) history.Stored {
	began := time.Now()
	stored, err := d.decode(ctx)
	elapsed := time.Since(began)
	d.next = began.Add(readingShare * elapsed)
	note := func(s history.Stored) { d.record.Observed(d.node, history.FStored, Encode(s)) }
	switch {
	case ctx.Err() != nil:
		d.missed("the reading did not finish in time", optional)
		return history.Stored{}
	case err != nil:
		note(history.Stored{Err: err.Error()})
		return history.Stored{}
	case len(stored.States) > 0:
		note(history.Stored{States: stored.States})
	}
	var fresh history.Stored
	entries := 0
	for _, e := range stored.Entries {
		for e = d.unrecorded(e); e.Len() > 0; {
			n := min(e.Len(), entriesPerNote-entries)
			fresh.Entries, e = append(fresh.Entries, e.Slice(0, n)), e.Slice(n, e.Len())
			entries += n
			if entries == entriesPerNote {
				note(fresh)
				fresh, entries = history.Stored{}, 0
			}
		}
	}
	if entries > 0 {
		note(fresh)
	}
	return stored
}

// unrecorded removes from e the leading entries that are in the history already, and remembers the rest.
func (d *diskReader) unrecorded(e history.EntrySums) history.EntrySums {
	for _, old := range d.recorded[e.Term] {
		same := 0
		if e.First >= old.First && e.First-old.First < uint64(old.Len()) {
			old = old.Slice(int(e.First-old.First), old.Len())
			for same < min(e.Len(), old.Len()) && e.Sum(same) == old.Sum(same) {
				same++
			}
		}
		e = e.Slice(same, e.Len())
	}
	if e.Len() > 0 {
		e.Sums = slices.Clone(e.Sums) // to free the rest
		d.recorded[e.Term] = append(d.recorded[e.Term], e)
	}
	return e
}
