package disk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"github.com/sunder-dev/sunder/harness/node"
)

// entry is a file or directory of the disk.
type entry struct {
	*fs.LoopbackNode
	disk *Disk
}

// WrapChild implements [fs.NodeWrapChilder].
func (e *entry) WrapChild(_ context.Context, child fs.InodeEmbedder) fs.InodeEmbedder {
	return &entry{LoopbackNode: child.(*fs.LoopbackNode), disk: e.disk}
}

func (e *entry) path() string { return filepath.Join(e.RootData.Path, e.Path(e.Root())) }

// child returns the path of a directory's entry, relative to the disk.
func (e *entry) child(name string) string { return filepath.Join(e.Path(e.Root()), name) }

// keepCache lets the kernel keep the cached pages of a file when it is opened again. Otherwise the kernel would drop
// them and read them anew, even while a write to them is still on its way. A process that has mapped the file, as
// bbolt does, would then continue with the old content.
const keepCache = fuse.FOPEN_KEEP_CACHE

// Open implements [fs.NodeOpener].
func (e *entry) Open(_ context.Context, flags uint32) (fs.FileHandle, uint32, syscall.Errno) {
	h, err := e.disk.open(e.path(), flags, e.EmbeddedInode())
	return h, keepCache, fs.ToErrno(err)
}

// Create implements [fs.NodeCreater].
func (e *entry) Create(ctx context.Context, name string, flags, mode uint32, out *fuse.EntryOut) (
	*fs.Inode, fs.FileHandle, uint32, syscall.Errno,
) {
	if errno := e.disk.refusal.strikes(noFile, node.DiskFull, node.FullOnce); errno != 0 {
		return nil, nil, 0, errno
	}
	var made fs.FileHandle
	child, errno := e.create(ctx, name, func() (child *fs.Inode, errno syscall.Errno) {
		child, made, _, errno = e.LoopbackNode.Create(ctx, name, flags&^unix.O_TRUNC, mode, out)
		return child, errno
	})
	if errno != 0 {
		return nil, nil, 0, errno
	}
	h, err := e.disk.open(filepath.Join(e.path(), name), flags, child)
	if err == nil {
		e.disk.reserved.truncate(h.id, 0) // the inode may have been reused
	}
	if released := made.(*fs.LoopbackFile).Release(ctx); err == nil && released != 0 {
		err = released
	}
	return child, h, keepCache, fs.ToErrno(err)
}

// Setattr implements [fs.NodeSetattrer]. It also handles truncation by path, without an open handle.
func (e *entry) Setattr(ctx context.Context, h fs.FileHandle, in *fuse.SetAttrIn, out *fuse.AttrOut) syscall.Errno {
	if _, resized := in.GetSize(); resized && h == nil {
		opened, err := e.disk.open(e.path(), unix.O_RDWR, e.EmbeddedInode())
		if err != nil {
			return fs.ToErrno(err)
		}
		defer func() { _ = opened.Release(ctx) }() // it cannot fail
		h = opened
	}
	return e.LoopbackNode.Setattr(ctx, h, in, out)
}

// CopyFileRange implements [fs.NodeCopyFileRanger]. It makes the caller fall back to reads and writes.
func (e *entry) CopyFileRange(
	context.Context, fs.FileHandle, uint64, *fs.Inode, fs.FileHandle, uint64, uint64, uint64,
) (uint32, syscall.Errno) {
	return 0, syscall.ENOSYS
}

// file is a file of the underlying directory that is open, or that has unsynced changes. It is identified by its
// device and inode and not by its name, because servers rename files that are open.
type file struct {
	*fs.LoopbackFile
	id    identity
	disk  *Disk
	below *os.File

	// Guarded by the disk's lock.
	handles int
	cached  *fs.Inode // the kernel's inode

	writes atomic.Uint64

	mu       sync.Mutex
	unsynced unsynced
	evicts   bool // the data of its failed sync leaves the cache when the file is closed
}

// handle is an open file.
type handle struct {
	*file
	synced bool // opened with O_SYNC or O_DSYNC
	// writers are the threads whose last call was such a write. The kernel follows it with a sync that does not say
	// which range it is for, and that must not make other writes durable. Guarded by the file's lock.
	writers map[uint32]bool
	// cutAt is the offset at which a short write has ended, or 0 once the write of its rest has failed.
	cutAt atomic.Int64
}

// open opens a file of the underlying directory for reading and writing, whatever the flags say: even if a process
// only writes to it, the old content must be read before it is overwritten.
func (d *Disk) open(path string, flags uint32, cached *fs.Inode) (*handle, error) {
	below, err := os.OpenFile(path, os.O_RDWR|unix.O_NOFOLLOW, 0)
	if errors.Is(err, os.ErrPermission) && flags&unix.O_ACCMODE == unix.O_RDONLY {
		below, err = os.OpenFile(path, os.O_RDONLY|unix.O_NOFOLLOW, 0)
	}
	if err != nil {
		return nil, err
	}
	var is unix.Stat_t
	if err := unix.Fstat(int(below.Fd()), &is); err != nil {
		return nil, errors.Join(err, below.Close())
	}
	d.mu.Lock()
	d.forget()
	id := identity{is.Dev, is.Ino}
	f := d.files[id]
	if f == nil {
		f = &file{id: id, disk: d, below: below, LoopbackFile: fs.NewLoopbackFileFromOS(below)}
		d.files[id] = f
	} else {
		err = below.Close()
	}
	f.handles++
	f.cached = cached
	d.mu.Unlock()
	h := &handle{file: f, synced: flags&(unix.O_SYNC|unix.O_DSYNC) != 0, writers: map[uint32]bool{}}
	if flags&unix.O_TRUNC != 0 {
		err = errors.Join(err, f.resize(0, func() error { return f.below.Truncate(0) }))
	}
	return h, err
}

// forget closes the files that have neither handles nor unsynced changes. The caller holds the lock.
func (d *Disk) forget() {
	for id, f := range d.files {
		f.mu.Lock()
		f.unsynced.age(time.Now())
		idle := f.handles == 0 && f.unsynced.idle()
		f.mu.Unlock()
		if idle {
			_ = f.below.Close() // nothing is buffered
			delete(d.files, id)
		}
	}
}

// PassthroughFd implements [fs.FilePassthroughFder]. It refuses, because the disk must see every write.
func (h *handle) PassthroughFd() (int, bool) { return 0, false }

// Flush implements [fs.FileFlusher]. The error stops the kernel from asking. Otherwise this process, if it was killed
// with a file of its own disk open, would wait for its own answer forever.
func (h *handle) Flush(context.Context) syscall.Errno { return syscall.ENOSYS }

// Release implements [fs.FileReleaser].
func (h *handle) Release(context.Context) syscall.Errno {
	h.disk.mu.Lock()
	defer h.disk.mu.Unlock()
	h.handles--
	if h.handles > 0 {
		return 0
	}
	return fs.ToErrno(h.evict())
}

// evict drops the pages that a failed sync has left only in the cache. They are clean, so Linux may do that at any
// time, and it may write back the others. The caller holds the disk's lock, and the file is not open.
func (f *file) evict() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.evicts {
		return nil
	}
	f.evicts = false
	f.unsynced.sync()
	_, err := f.unsynced.lose(f.below, func() bool { return false })
	return errors.Join(err, f.invalidate())
}

// invalidate drops the file from the kernel's page cache.
func (f *file) invalidate() error {
	if errno := f.cached.NotifyContent(0, 0); errno != 0 && errno != unix.ENOENT { // ENOENT: the file is not cached
		return fmt.Errorf("invalidate the page cache: %w", errno)
	}
	return nil
}

// Read implements [fs.FileReader].
func (h *handle) Read(ctx context.Context, into []byte, at int64) (fuse.ReadResult, syscall.Errno) {
	if errno := h.disk.refusal.strikes(h.id, node.ReadsFail); errno != 0 {
		return nil, errno
	}
	return h.LoopbackFile.Read(ctx, into, at)
}

// admit returns how many bytes of a write the disk accepts, or the injected error.
func (h *handle) admit(at int64, length int) (int, syscall.Errno) {
	if at > 0 && h.cutAt.CompareAndSwap(at, 0) {
		return 0, syscall.ENOSPC
	}
	refusal := &h.disk.refusal
	if errno := refusal.strikes(h.id, node.WritesFail, node.OneWriteFails); errno != 0 {
		return 0, errno
	}
	end := at + int64(length)
	if h.disk.reserved.covers(h.id, extent{at, end}) {
		return length, 0
	}
	if lastPage := (end - 1) / pageSize * pageSize; lastPage > at && refusal.strikes(h.id, node.ShortWrite) != 0 {
		h.cutAt.Store(lastPage)
		return int(lastPage - at), 0
	}
	return length, refusal.strikes(h.id, node.DiskFull, node.FullOnce)
}

// Write implements [fs.FileWriter].
func (h *handle) Write(ctx context.Context, data []byte, at int64) (uint32, syscall.Errno) {
	h.writes.Add(1)
	admitted, errno := h.admit(at, len(data))
	if errno != 0 {
		return 0, errno
	}
	data = data[:admitted]

	h.mu.Lock()
	defer h.mu.Unlock()
	size, err := h.size()
	if err == nil {
		err = h.unsynced.write(h.below, size, at, int64(len(data)), time.Now())
	}
	if err != nil {
		return 0, fs.ToErrno(err)
	}
	n, err := h.below.WriteAt(data, at)
	if err != nil || !h.synced {
		return uint32(n), fs.ToErrno(err)
	}
	if errno := h.syncFails(); errno != 0 {
		return 0, errno
	}
	h.unsynced.syncLast(data, time.Now())
	if caller, ok := fuse.FromContext(ctx); ok && caller.Pid != 0 {
		h.writers[caller.Pid] = true
	}
	return uint32(n), 0
}

// Fsync implements [fs.FileFsyncer].
func (h *handle) Fsync(ctx context.Context, flags uint32) syscall.Errno {
	const dataOnly = 1 // the flag of fdatasync
	began := time.Now()
	errno := h.fsync(ctx)
	if errno == 0 {
		h.mu.Lock()
		h.disk.names.Load().syncFile(h.id, h.unsynced.reshaped, flags&dataOnly != 0)
		h.mu.Unlock()
		h.disk.synced(began)
	}
	return errno
}

func (h *handle) fsync(ctx context.Context) syscall.Errno {
	caller, _ := fuse.FromContext(ctx)
	if caller == nil || !own(caller.Pid) {
		killed := func() bool { return caller != nil && dying(caller.Pid) }
		if err := cmp.Or(h.disk.pace.wait(killed), h.waitIfCaught(killed)); err != nil {
			return syscall.EINTR
		}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if caller != nil && h.writers[caller.Pid] {
		delete(h.writers, caller.Pid)
		return 0
	}
	return h.sync()
}

// sync makes the file's changes durable, or returns the injected error. The caller holds the file's lock.
func (f *file) sync() syscall.Errno {
	if len(f.unsynced.changes) == 0 {
		return 0 // there is nothing that could fail
	}
	if errno := f.syncFails(); errno != 0 {
		return errno
	}
	f.unsynced.sync()
	return 0
}

// waitIfCaught blocks a sync that a power failure is waiting for.
func (f *file) waitIfCaught(killed func() bool) error {
	if !f.disk.refusal.catching() || !f.catch() {
		return nil
	}
	for f.disk.refusal.catching() {
		if killed() {
			return errDying
		}
		time.Sleep(killCheckInterval)
	}
	return nil
}

// catch reports whether the file's unsynced writes are of the kind that is awaited, and then marks them as in flight.
func (f *file) catch() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	tears, grows := f.unsynced.shape()
	kinds := []node.DiskError{node.CatchSync}
	if grows {
		kinds = append(kinds, node.CatchGrowth)
	}
	if !tears || f.disk.refusal.strikes(f.id, kinds...) == 0 {
		return false
	}
	f.unsynced.inFlight = true
	return true
}

// syncFails returns the injected error of a sync, or 0. The caller holds the file's lock.
func (f *file) syncFails() syscall.Errno {
	evicting := f.disk.refusal.strikes(f.id, node.OneSyncFails, node.EverySyncFails)
	errno := cmp.Or(evicting, f.disk.refusal.strikes(f.id, node.SyncFails))
	if errno == 0 {
		return 0
	}
	f.evicts = evicting != 0
	size, err := f.size()
	if err == nil {
		err = f.unsynced.fail(f.below, size)
	}
	return cmp.Or(fs.ToErrno(err), errno)
}

// own reports whether a thread belongs to this process. The controller works on the files of nodes that are down, and
// their slow disk must not delay it.
func own(thread uint32) bool {
	_, err := os.Stat(fmt.Sprintf("/proc/self/task/%d", thread))
	return err == nil
}

// dying reports whether a thread has been sent SIGKILL. FUSE reports only a thread's first signal, which is seldom
// SIGKILL: Go's runtime sends its threads other signals all the time.
func dying(thread uint32) bool {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", thread))
	if err != nil {
		return errors.Is(err, os.ErrNotExist)
	}
	_, pending, _ := strings.Cut(string(status), "\nSigPnd:")
	pending, _, _ = strings.Cut(pending, "\n")
	signals, err := strconv.ParseUint(strings.TrimSpace(pending), 16, 64)
	return err == nil && signals&(1<<(unix.SIGKILL-1)) != 0
}

// Setattr implements [fs.FileSetattrer].
func (h *handle) Setattr(ctx context.Context, in *fuse.SetAttrIn, out *fuse.AttrOut) (errno syscall.Errno) {
	to, resized := in.GetSize()
	if !resized {
		return h.LoopbackFile.Setattr(ctx, in, out)
	}
	return fs.ToErrno(h.resize(int64(to), func() error {
		if errno := h.LoopbackFile.Setattr(ctx, in, out); errno != 0 {
			return errno
		}
		return nil
	}))
}

// Allocate implements [fs.FileAllocater].
func (h *handle) Allocate(ctx context.Context, at, length uint64, mode uint32) syscall.Errno {
	if mode&^unix.FALLOC_FL_KEEP_SIZE != 0 {
		return syscall.EOPNOTSUPP // programs fall back if punching holes is not supported
	}
	if errno := h.disk.refusal.strikes(h.id, node.DiskFull, node.FullOnce); errno != 0 {
		return errno
	}
	allocate := func() error {
		if errno := h.LoopbackFile.Allocate(ctx, at, length, mode); errno != 0 {
			return errno
		}
		h.disk.reserved.add(h.id, extent{int64(at), int64(at + length)})
		return nil
	}
	if size, err := h.size(); err != nil || mode != 0 || int64(at+length) <= size { // the size does not change
		return fs.ToErrno(errors.Join(err, allocate()))
	}
	return fs.ToErrno(h.resize(int64(at+length), allocate))
}

// resize changes the size of a file, after saving the part that is cut off.
func (f *file) resize(to int64, do func() error) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	size, err := f.size()
	if err == nil {
		err = f.unsynced.resize(f.below, size, to, time.Now())
	}
	if err != nil {
		return err
	}
	if to < size {
		f.disk.reserved.truncate(f.id, to)
	}
	return do()
}

func (f *file) size() (int64, error) {
	info, err := f.below.Stat()
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}

// go-fuse finds these methods by type assertion.
var (
	_ fs.NodeWrapChilder     = (*entry)(nil)
	_ fs.NodeOpener          = (*entry)(nil)
	_ fs.NodeCreater         = (*entry)(nil)
	_ fs.NodeSetattrer       = (*entry)(nil)
	_ fs.NodeCopyFileRanger  = (*entry)(nil)
	_ fs.FilePassthroughFder = (*handle)(nil)
	_ fs.FileFlusher         = (*handle)(nil)
	_ fs.FileReleaser        = (*handle)(nil)
	_ fs.FileReader          = (*handle)(nil)
	_ fs.FileWriter          = (*handle)(nil)
	_ fs.FileFsyncer         = (*handle)(nil)
	_ fs.FileSetattrer       = (*handle)(nil)
	_ fs.FileAllocater       = (*handle)(nil)
)
