package clients

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/internal/observe"
	"github.com/sunder-dev/sunder/harness/internal/panics"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
	"github.com/sunder-dev/sunder/harness/workload"
)

// saveTimeout limits one attempt to save a snapshot.
const saveTimeout = 5 * time.Second

// A Backup saves a snapshot under load, and restores it after the run's last call.
type Backup struct {
	target target.Restorable
	pool   *Pool
	file   string
	now    func() time.Duration
	note   history.Restore
}

// NewBackup returns a backup of a [target.Restorable] target to a file, for a run that began at started.
func NewBackup(pool *Pool, file string, started time.Time) *Backup {
	return &Backup{
		target: pool.Cluster.Target.(target.Restorable), pool: pool, file: file,
		now:  func() time.Duration { return time.Since(started) },
		note: history.Restore{Err: "the run ended before a snapshot was saved"},
	}
}

// Save waits for the last third of the load, which begins early if late is closed. It then asks one member after the
// other for a snapshot, until one has delivered it or ctx ends.
func (b *Backup) Save(ctx context.Context, late <-chan struct{}) {
	select {
	case <-ctx.Done():
		return
	case <-time.After(b.pool.TimeLimit * 2 / 3):
	case <-late:
	}
	turn := b.pool.Seed
	err := wait.Retry(ctx, control.PollInterval, func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, saveTimeout)
		defer cancel()
		if err := os.MkdirAll(filepath.Dir(b.file), 0o755); err != nil {
			return err
		}
		file, err := os.Create(b.file)
		if err != nil {
			return err
		}
		members := b.pool.Cluster.Members()
		turn++
		b.note = history.Restore{Node: members[turn%uint64(len(members))], Began: b.now()}
		err = b.target.Save(ctx, b.pool.Cluster.Node(b.note.Node), file)
		b.note.Ended = b.now()
		return errors.Join(err, file.Close())
	})
	if err != nil {
		b.note.Err = "no member saved a snapshot: " + err.Error()
	}
}

// Restore replaces the cluster with one that is restored from the snapshot, and records its registers.
func (b *Backup) Restore(ctx context.Context, timeout time.Duration) {
	if b.note.Err == "" {
		restoring, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		err := b.rebuild(restoring)
		if err == nil {
			b.note.Values, err = panics.Collect(b.pool.Cluster.Members(), func(name string) (map[string]json.RawMessage, error) {
				return b.read(restoring, name)
			})
		}
		if err != nil {
			b.note.Values, b.note.Err = nil, err.Error()
		}
	}
	if ctx.Err() == nil {
		b.pool.Record.Note(history.FRestore, observe.Encode(b.note))
	}
}

// rebuild replaces the cluster with one that has only the data of the snapshot.
func (b *Backup) rebuild(ctx context.Context) error {
	c := b.pool.Cluster
	err := c.Rebuild(ctx, func(p node.Placement) error { return b.restoreDisk(ctx, p) })
	if err == nil {
		err = c.Serving(ctx)
	}
	if err == nil {
		first := c.Node(c.Members()[0])
		err = wait.Retry(ctx, control.PollInterval, func(ctx context.Context) error {
			return b.target.RestoreCluster(ctx, b.file, first)
		})
	}
	if err != nil {
		return fmt.Errorf("restore the cluster: %w", err)
	}
	return nil
}

// restoreDisk lets the target fill an empty disk. If that is on another machine, the target fills a local copy.
func (b *Backup) restoreDisk(ctx context.Context, p node.Placement) error {
	c := b.pool.Cluster
	copier, remote := c.Node(p.Node).(node.DiskCopier)
	if !remote {
		return b.target.RestoreDisk(ctx, b.file, p)
	}
	p.DataDir = c.Fleet.(node.LocalDisks).DataDir(p.Node)
	if err := copier.Download(ctx, p.DataDir); err != nil {
		return err
	}
	if err := b.target.RestoreDisk(ctx, b.file, p); err != nil {
		return err
	}
	return copier.Upload(ctx, p.DataDir)
}

// read returns all registers of a member.
func (b *Backup) read(ctx context.Context, name string) (map[string]json.RawMessage, error) {
	client, err := b.pool.Cluster.Target.Dial(ctx, b.pool.Cluster.Node(name))
	if err != nil {
		return nil, err
	}
	defer client.Close()
	values := map[string]json.RawMessage{}
	for _, g := range b.pool.groups {
		w, ok := g.Workload.(workload.Enumerable)
		if !ok {
			continue
		}
		for _, call := range w.ReadAll(int(g.calls.Load())) {
			err := wait.Retry(ctx, control.PollInterval, func(ctx context.Context) error {
				answer, err := g.Invoke(ctx, client, call)
				values[call.Key] = answer.Value
				return err
			})
			if err != nil {
				return nil, fmt.Errorf("read %s at the restored %s: %w", call.Key, name, err)
			}
		}
	}
	return values, nil
}
