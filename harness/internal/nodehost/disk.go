package nodehost

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/node"
)

// faultyDisk is a disk.Disk, which exists only on Linux.
type faultyDisk interface {
	OnSync(func(began, ended time.Time))
	ServeSyncs() error
	KeepNames(from time.Time) error
	LoseUnsynced(torn *rand.Rand) (node.DiskLoss, error)
	LoseNames() (int, error)
	LoseMetadata(survives func() bool, keep ...string) ([]string, error)
	SlowSyncs(by time.Duration) <-chan struct{}
	Fail(how node.DiskError) <-chan struct{}
	Close() error
}

func (n *Node) openDisk() error {
	if !n.can(capability.NodeDisk) {
		return nil
	}
	d, err := mountDisk(n.config.DataDir, n.config.Backing)
	if err != nil {
		return err
	}
	n.disk = d
	d.OnSync(n.hooks.Synced)
	n.unstarted.Store(true)
	return errors.Join(n.thread.Do(d.ServeSyncs), n.keepNames())
}

// settled is a grace period after a node's first start on a new or wiped disk, during which its directory changes are
// durable at once. Otherwise, a node that loses power early would not know that it was ever launched.
const settled = 5 * time.Second

func (n *Node) keepNames() error {
	if n.disk == nil {
		return nil
	}
	return n.disk.KeepNames(time.Now().Add(settled))
}

// LoseUnsynced implements [node.FaultyDisk].
func (n *Node) LoseUnsynced(torn *rand.Rand) (lost node.DiskLoss, err error) {
	if err = n.powerless(); err == nil {
		lost, err = n.disk.LoseUnsynced(torn)
	}
	return lost, err
}

// Wipe implements [node.Wiper].
func (n *Node) Wipe(ctx context.Context) (bytes int64, err error) {
	n.unstarted.Store(true)
	err = n.keepNames()
	bytes, failed := n.Node.Wipe(ctx)
	return bytes, errors.Join(err, failed)
}

// LoseNames implements [node.FaultyDisk].
func (n *Node) LoseNames() (lost int, err error) {
	if err = n.powerless(); err == nil {
		lost, err = n.disk.LoseNames()
	}
	return lost, err
}

// LoseMetadata begins a power failure that also loses changes of directories, and returns the affected paths.
// [Node.LoseUnsynced] completes it. The seed 0 loses all that can be lost, and so do half of the others. Names that
// match a pattern in keep are never lost.
func (n *Node) LoseMetadata(seed uint64, keep []string) (paths []string, err error) {
	r := rand.New(rand.NewPCG(seed, 0))
	share := r.Float64() - 0.5
	if err = n.powerless(); err == nil {
		paths, err = n.disk.LoseMetadata(func() bool { return seed != 0 && r.Float64() < share }, keep...)
	}
	return paths, err
}

// powerless returns an error unless the node is down and has a disk that can fail.
func (n *Node) powerless() error {
	switch {
	case n.disk == nil:
		return fmt.Errorf("its disk cannot fail: %w", capability.ErrUnsupported)
	case n.Pid() != 0:
		return errors.New("a power failure needs the node to be down")
	}
	return nil
}

// SlowSyncs implements [node.FaultyDisk].
func (n *Node) SlowSyncs(by time.Duration) (felt <-chan struct{}) {
	if n.disk == nil {
		return nil
	}
	return n.disk.SlowSyncs(by)
}

// FailDisk implements [node.FaultyDisk].
func (n *Node) FailDisk(how node.DiskError) (felt <-chan struct{}) {
	if n.disk == nil {
		return nil
	}
	return n.disk.Fail(how)
}
