// Package disk gives a node a disk that can fail. It is a FUSE file system that is mounted on a directory and passes
// all calls on to that directory. It keeps the old content of whatever is overwritten until the change is synced, or
// until Linux would have written it back anyway. Restoring the old content simulates a power failure, which shows
// whether a server syncs its data.
//
// A sync is not passed on to the machine's real disk, because only simulated power failures matter here. Changes of
// directories are undone only on request; see [Disk.KeepNames]. For sync(2) and syncfs(2), see
// [Disk.ServeSyncs].
package disk

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"github.com/sunder-dev/sunder/harness/fleet/process"
	"github.com/sunder-dev/sunder/harness/node"
)

// Disk is a file system that is mounted over the directory that stores its files.
type Disk struct {
	dir      string
	below    *os.File // the underlying directory
	server   *fuse.Server
	pace     pace
	refusal  refusal
	reserved reservations
	names    atomic.Pointer[names] // nil if names are never lost
	onSync   atomic.Pointer[func(began, ended time.Time)]
	// syncCalls delivers the calls of sync and syncfs, which syncServer answers. It is nil without [Disk.ServeSyncs].
	syncCalls  *os.File
	syncServer sync.WaitGroup

	mu    sync.Mutex
	files map[identity]*file
}

// Mount mounts a disk over a directory. The process needs the right to mount, as it has inside a user namespace.
func Mount(dir string) (*Disk, error) {
	var err error
	d := &Disk{dir: dir, files: map[identity]*file{}, pace: newPace()}
	if d.below, err = os.Open(dir); err != nil {
		return nil, err
	}
	if err := d.mount(); err != nil {
		return nil, errors.Join(err, d.below.Close())
	}
	return d, nil
}

func (d *Disk) mount() error {
	device, err := unix.Open("/dev/fuse", unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("open /dev/fuse: %w", err)
	}
	if err := unix.Mount("sunder", d.dir, "fuse.sunder", unix.MS_NODEV|unix.MS_NOSUID, fmt.Sprintf(
		"fd=%d,rootmode=40000,user_id=%d,group_id=%d", device, os.Geteuid(), os.Getegid())); err != nil {
		return errors.Join(fmt.Errorf("mount a FUSE file system: %w", err), unix.Close(device))
	}
	root, err := fs.NewLoopbackRoot(fmt.Sprintf("/proc/self/fd/%d", d.below.Fd()))
	if err != nil {
		return errors.Join(err, unix.Unmount(d.dir, unix.MNT_DETACH), unix.Close(device))
	}
	top := &entry{LoopbackNode: root.(*fs.LoopbackNode), disk: d}
	// The options set no timeouts, so the kernel caches no names. The undo of a rename relies on that.
	options := &fs.Options{MountOptions: fuse.MountOptions{
		DisableXAttrs: true, ExplicitDataCacheControl: true, // see keepCache
	}}
	// We mount it ourselves, because go-fuse would run fusermount, and no server may inherit the device.
	d.server, err = fuse.NewServer(fs.NewNodeFS(top, options), fmt.Sprintf("/dev/fd/%d", device), &options.MountOptions)
	if err != nil {
		return errors.Join(err, unix.Unmount(d.dir, unix.MNT_DETACH))
	}
	go d.server.Serve()
	if err := errors.Join(d.server.WaitMount(), d.refusePolls()); err != nil {
		return errors.Join(err, unix.Unmount(d.dir, unix.MNT_DETACH))
	}
	return nil
}

// Try mounts a temporary disk, to find out whether that works on this machine.
func Try() error {
	dir, err := os.MkdirTemp("", "sunder-disk-")
	if err != nil {
		return err
	}
	d, err := Mount(dir)
	if err == nil {
		thread := process.NewThread()
		defer thread.Close()
		err = errors.Join(thread.Do(d.ServeSyncs), d.Close())
	}
	return errors.Join(err, os.Remove(dir))
}

// refusePolls makes the kernel learn in advance that files of the disk cannot be polled. Otherwise Go's runtime would
// trigger that query when this process opens such a file. The runtime could then block while waiting for the file
// system, which runs in the same process.
func (d *Disk) refusePolls() error {
	name := filepath.Join(d.dir, ".sunder-poll")
	fd, err := unix.Open(name, unix.O_CREAT|unix.O_RDWR|unix.O_CLOEXEC, 0o600)
	if err != nil {
		return err
	}
	_, err = unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0)
	return errors.Join(err, unix.Close(fd), unix.Unlink(name))
}

// LoseUnsynced simulates a power failure, which discards unsynced writes. If torn is not nil, a random subset of their
// pages survives. No process may have files open.
func (d *Disk) LoseUnsynced(torn *rand.Rand) (lost node.DiskLoss, err error) {
	d.names.Load().outlivePowerFailure()
	d.mu.Lock()
	defer d.mu.Unlock()
	share := 0.0
	if torn != nil {
		share = torn.Float64()
	}
	now := time.Now()
	for _, f := range d.sortedFiles() {
		f.mu.Lock()
		f.unsynced.age(now)
		changed := !f.unsynced.idle()
		arrived := func() bool { return torn != nil && torn.Float64() < share }
		if torn != nil && f.unsynced.inFlight {
			arrived = interrupted(torn)
		}
		pages, failed := f.unsynced.lose(f.below, arrived)
		f.mu.Unlock()
		err = errors.Join(err, failed)
		if changed {
			lost.Files++
			lost.Pages += pages
			err = errors.Join(err, f.invalidate())
		}
	}
	return lost, err
}

// sortedFiles returns the files in an order that lets a seed repeat its losses. The caller holds the lock.
func (d *Disk) sortedFiles() []*file {
	return slices.SortedFunc(maps.Values(d.files), func(a, b *file) int { return cmp.Compare(a.id.inode, b.id.inode) })
}

// interrupted returns a function that says for each sector of an interrupted write, in order, whether it has arrived.
// The first has, or else nothing would be torn. After a gap, the disk has either stopped or written out of order.
func interrupted(r *rand.Rand) (arrived func() bool) {
	inOrder := r.IntN(3) > 0
	first, gap := true, false
	return func() bool {
		lost := !first && (gap && inOrder || r.IntN(2) == 0)
		first = false
		gap = gap || lost
		return !lost
	}
}

// OnSync sets a function that is called after every successful sync of a file, before the caller learns of it. It may
// be nil.
func (d *Disk) OnSync(f func(began, ended time.Time)) { d.onSync.Store(&f) }

func (d *Disk) synced(began time.Time) {
	if f := d.onSync.Load(); f != nil && *f != nil {
		(*f)(began, time.Now())
	}
}

// SlowSyncs delays every sync from now on. The channel is closed when the first sync is delayed.
func (d *Disk) SlowSyncs(by time.Duration) (felt <-chan struct{}) { return d.pace.set(by) }

// Fail makes file operations fail, until it is called with "". The channel is closed at the first failure.
func (d *Disk) Fail(how node.DiskError) (felt <-chan struct{}) {
	how, spared := how.Split()
	felt = d.refusal.set(how, d.busiest(spared))
	if how != node.ReadsFail {
		return felt
	}
	d.mu.Lock()
	var cached []*fs.Inode
	for _, f := range d.files {
		cached = append(cached, f.cached)
	}
	d.mu.Unlock()
	for _, c := range cached { // otherwise the page cache would serve most reads
		_ = c.NotifyContent(0, 0) // the file may not be cached
	}
	return felt
}

// busiest returns the n open files that were written most often, or fewer if no more were written.
func (d *Disk) busiest(n int) []identity {
	d.mu.Lock()
	defer d.mu.Unlock()
	writes := make(map[identity]uint64)
	for id, f := range d.files {
		if count := f.writes.Load(); count > 0 && f.handles > 0 {
			writes[id] = count
		}
	}
	ranked := slices.SortedFunc(maps.Keys(writes), func(a, b identity) int {
		return cmp.Or(cmp.Compare(writes[b], writes[a]), cmp.Compare(a.inode, b.inode))
	})
	return ranked[:min(n, len(ranked))]
}

// Close unmounts the disk, and leaves its files in the directory. No process may have files open.
func (d *Disk) Close() error {
	d.pace.set(0)
	_ = d.syncCalls.Close() // it may be nil
	d.syncServer.Wait()
	err := unix.Unmount(d.dir, unix.MNT_DETACH)
	if err == nil {
		d.server.Wait()
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, f := range d.files {
		err = errors.Join(err, f.below.Close())
	}
	clear(d.files)
	return errors.Join(err, d.names.Load().close(), d.below.Close())
}
