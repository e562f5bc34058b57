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

// Reading a disk delays the node's restart. Readings therefore take at most one part in readingShare of a node's time,
// and those before restarts end once one has taken longer than longestReading.
const (
	readingShare   = 50
	longestReading = 250 * time.Millisecond
	// readingTimeout keeps a copy over a slow network from using up the time of a heal.
	readingTimeout = 2 * time.Second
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
	slow     bool                           // a reading took longer than longestReading
	recorded map[uint64][]history.EntrySums // by term
}

// WatchDisks starts to read the disks of a launched cluster, if the target and the fleet allow that.
func WatchDisks(cluster *control.Cluster, record Recorder) DiskReaders {
	target, decodes := cluster.Target.(target.StorageReader)
	fleet, readable := cluster.Fleet.(node.LocalDisks)
	if !decodes || !readable {
		return DiskReaders{}
	}
	all := DiskReaders{cluster, map[string]*diskReader{}}
	for _, name := range cluster.Nodes() {
		d := &diskReader{
			target: target, node: name, dir: fleet.DataDir(name), record: record, recorded: map[uint64][]history.EntrySums{},
		}
		d.copier, _ = cluster.Node(name).(node.DiskCopier)
		all.byName[name] = d
		cluster.BeforeRestart(name, func(ctx context.Context) {
			if !d.slow && time.Now().After(d.next) {
				ctx, cancel := context.WithTimeout(ctx, readingTimeout)
				defer cancel()
				d.read(ctx)
			}
		})
	}
	return all
}

// ReadAll kills the members and reads their disks.
func (all DiskReaders) ReadAll(ctx context.Context) error {
	if all.cluster == nil {
		return nil
	}
	return all.cluster.KillMembers(ctx, func(name string) { all.byName[name].read(ctx) })
}

func (d *diskReader) decode(ctx context.Context) (history.Stored, error) {
	if d.copier != nil {
		if err := d.copier.Download(ctx, d.dir); err != nil {
			return history.Stored{}, fmt.Errorf("copy the disk: %w", err)
		}
	}
	return d.target.Stored(ctx, d.dir)
}

func (d *diskReader) read(ctx context.Context) {
	began := time.Now()
	stored, err := d.decode(ctx)
	took := time.Since(began)
	d.next, d.slow = began.Add(readingShare*took), took > longestReading
	note := func(s history.Stored) { d.record.Observed(d.node, history.FStored, Encode(s)) }
	switch {
	case ctx.Err() != nil:
		return
	case err != nil:
		note(history.Stored{Err: err.Error()})
		return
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
