// Package disk gives a node a disk that can fail. It is a file system that is mounted on a directory and passes all
// calls on to that directory. It remembers the old content of whatever is overwritten until the change is synced, or
// until Linux would have written it to the disk anyway. By restoring the old content, it simulates a power failure,
// which shows whether a server waits for its disk.
//
// A sync does not write to the machine's real disk at once, because only simulated power failures matter here.
// Creating, renaming and removing files is undone only if that is asked for; see [Disk.KeepNames].
package disk

import (
	"cmp"
	"errors"
	"fmt"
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

	"github.com/sunder-dev/sunder/harness"
)

// Disk is a file system that is mounted on a directory, and keeps its files there.
type Disk struct {
	dir      string
	below    *os.File // the directory, under the mount
	server   *fuse.Server
	pace     pace
	refusal  refusal
	reserved reservations
	names    atomic.Pointer[names] // nil if names are never lost

	mu    sync.Mutex
	files map[identity]*file
}

// Mount mounts a disk on a directory, whose files it has from then on. It is a process with the right to mount that may
// do so, as inside a user namespace.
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
		return errors.Join(fmt.Errorf("mount a file system of our own: %w", err), unix.Close(device))
	}
	root, err := fs.NewLoopbackRoot(fmt.Sprintf("/proc/self/fd/%d", d.below.Fd()))
	if err != nil {
		return errors.Join(err, unix.Unmount(d.dir, unix.MNT_DETACH), unix.Close(device))
	}
	top := &entry{LoopbackNode: root.(*fs.LoopbackNode), disk: d}
	options := &fs.Options{MountOptions: fuse.MountOptions{
		DisableXAttrs: true, ExplicitDataCacheControl: true, // see keepCache
	}}
	// The mount is made by ourselves: no server may inherit the device, and go-fuse would have to call a program.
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

// Try says why disks cannot be mounted here, by mounting one.
func Try() error {
	dir, err := os.MkdirTemp("", "sunder-disk-")
	if err != nil {
		return err
	}
	d, err := Mount(dir)
	if err == nil {
		err = d.Close()
	}
	return errors.Join(err, os.Remove(dir))
}

// refusePolls lets the kernel find out, once, that files of the disk cannot be polled. Otherwise Go's runtime would
// ask when this process opens a file of the disk, and could block before the file system, which runs in the same
// process, has answered.
func (d *Disk) refusePolls() error {
	name := filepath.Join(d.dir, ".sunder-poll")
	fd, err := unix.Open(name, unix.O_CREAT|unix.O_RDWR|unix.O_CLOEXEC, 0o600)
	if err != nil {
		return err
	}
	_, err = unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0)
	return errors.Join(err, unix.Close(fd), unix.Unlink(name))
}

// LoseUnsynced does to the files what a power failure does: what was written and not synced is gone. With randomness,
// some pages of it had got to the disk already, whichever were written first. No process may have files open.
func (d *Disk) LoseUnsynced(torn *rand.Rand) (lost harness.DiskLoss, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	share := 0.0
	if torn != nil {
		share = torn.Float64()
	}
	files := make([]*file, 0, len(d.files))
	for _, f := range d.files {
		files = append(files, f)
	}
	slices.SortFunc(files, func(a, b *file) int { return cmp.Compare(a.id.inode, b.id.inode) })
	now := time.Now()
	for _, f := range files {
		f.mu.Lock()
		f.unsynced.age(now)
		changed := !f.unsynced.idle()
		pages, failed := f.unsynced.lose(f.below, func() bool { return torn != nil && torn.Float64() < share })
		f.mu.Unlock()
		if err = errors.Join(err, failed); changed {
			lost.Files++
			lost.Pages += pages
			if errno := f.cached.NotifyContent(0, 0); errno != 0 && errno != unix.ENOENT { // which it no longer knows
				err = errors.Join(err, fmt.Errorf("let the kernel forget what is lost: %w", errno))
			}
		}
	}
	return lost, err
}

// SlowSyncs makes every sync take so much longer, from now on. The channel is closed once one does.
func (d *Disk) SlowSyncs(by time.Duration) (felt <-chan struct{}) { return d.pace.set(by) }

// Fail makes calls fail from now on; "" ends that. The channel is closed once one has.
func (d *Disk) Fail(how harness.DiskError) (felt <-chan struct{}) {
	felt = d.refusal.set(how)
	if how != harness.ReadsFail {
		return felt
	}
	d.mu.Lock()
	var cached []*fs.Inode
	for _, f := range d.files {
		cached = append(cached, f.cached)
	}
	d.mu.Unlock()
	for _, c := range cached { // otherwise the kernel would answer most reads
		_ = c.NotifyContent(0, 0) // it may have forgotten them
	}
	return felt
}

// Close takes the disk from the directory, which has its files. No process may have files open.
func (d *Disk) Close() error {
	d.pace.set(0)
	return errors.Join(d.unmount(), d.names.Load().close(), d.below.Close())
}

func (d *Disk) unmount() error {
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
	return err
}
