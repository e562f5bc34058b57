package disk

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"github.com/sunder-dev/sunder/harness/node"
)

// names tracks the unsynced changes of directories. POSIX allows a power failure to undo them: a file that was created,
// renamed or removed may get its former name back, or none, even if the file itself was synced.
//
// Changes older than [committed] are durable. Two changes that journaling file systems keep atomic are durable at once:
// the removal of a directory, and a rename between two directories. The rename also makes all earlier changes of both
// directories durable.
type names struct {
	keep *os.File // a directory for displaced files; on the same file system, but outside the disk

	mu      sync.Mutex
	from    time.Time // earlier changes are durable
	next    int       // the number of the next displaced file
	folders map[identity]*folder
	changes []renaming // the oldest first
}

// folder is an open directory.
type folder struct {
	id    identity
	below *os.File
}

// renaming is a change of one directory entry.
type renaming struct {
	in   *folder
	name string
	was  identity // zero if the entry did not exist
	kept string   // the old file's hard link in keep; empty for a directory
	when time.Time
}

// KeepNames makes the disk track changes of directories, for [Disk.LoseNames]. Changes before the given time are
// durable at once. Call it before the disk is used, and again after it was wiped.
func (d *Disk) KeepNames(from time.Time) error {
	if n := d.names.Load(); n != nil {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.from = from
		return nil
	}
	dir := d.dir + ".names"
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	keep, err := os.Open(dir)
	if err != nil {
		return err
	}
	d.names.Store(&names{keep: keep, from: from, folders: make(map[identity]*folder)})
	return nil
}

// LoseNames undoes the unsynced changes of directories: new files lose their names, and others get theirs back. It
// returns the number of affected entries. No process may have files open. It makes the content of files durable, so
// call [Disk.LoseUnsynced] first.
func (d *Disk) LoseNames() (lost int, err error) {
	n := d.names.Load()
	if n == nil {
		return 0, errors.New("the disk does not track changes of directories")
	}
	if err := d.unmount(); err != nil { // the kernel caches directory entries
		return 0, err
	}
	lost, err = n.lose()
	return lost, errors.Join(err, d.mount())
}

// change saves some entries of a directory, and then calls do, which changes them. The controller's own changes are
// durable at once.
func (n *names) change(ctx context.Context, dir string, changed []string, do func() syscall.Errno) syscall.Errno {
	if caller, ok := fuse.FromContext(ctx); n == nil || ok && own(caller.Pid) {
		return do()
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if time.Now().Before(n.from) {
		return do()
	}
	f, err := n.folder(dir)
	err = errors.Join(err, n.age())
	for _, name := range changed {
		if err == nil {
			err = n.remember(f, name)
		}
	}
	if err != nil {
		return fs.ToErrno(err)
	}
	return do()
}

// folder opens a directory, unless it is open already.
func (n *names) folder(dir string) (*folder, error) {
	below, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	var is unix.Stat_t
	if err := unix.Fstat(int(below.Fd()), &is); err != nil {
		return nil, errors.Join(err, below.Close())
	}
	id := identity{is.Dev, is.Ino}
	if f := n.folders[id]; f != nil {
		return f, below.Close()
	}
	n.folders[id] = &folder{id, below}
	return n.folders[id], nil
}

// remember saves the current state of a directory entry.
func (n *names) remember(f *folder, name string) error {
	is, directory, err := f.lookup(name)
	if err != nil {
		return err
	}
	c := renaming{in: f, name: name, was: is, when: time.Now()}
	if is != (identity{}) && !directory {
		c.kept = n.another()
		err = unix.Linkat(int(f.below.Fd()), name, int(n.keep.Fd()), c.kept, 0)
	}
	n.changes = append(n.changes, c)
	return err
}

// lookup returns the file that an entry refers to, or zero, and whether it is a directory.
func (f *folder) lookup(name string) (id identity, directory bool, err error) {
	var is unix.Stat_t
	err = unix.Fstatat(int(f.below.Fd()), name, &is, unix.AT_SYMLINK_NOFOLLOW)
	if errors.Is(err, unix.ENOENT) {
		return id, false, nil
	}
	return identity{is.Dev, is.Ino}, is.Mode&unix.S_IFMT == unix.S_IFDIR, err
}

func (n *names) another() string {
	n.next++
	return strconv.Itoa(n.next)
}

// sync makes the changes of directories durable.
func (n *names) sync(dirs ...string) (err error) {
	if n == nil {
		return nil
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, dir := range dirs {
		f, failed := n.folder(dir)
		if failed != nil {
			return errors.Join(err, failed)
		}
		err = errors.Join(err, n.settle(func(c renaming) bool { return c.in == f }), f.below.Close())
		delete(n.folders, f.id)
	}
	return err
}

// age makes the changes durable that the journal would have committed by now.
func (n *names) age() error {
	return n.settle(func(c renaming) bool { return time.Since(c.when) > committed })
}

// settle makes the matching changes durable.
func (n *names) settle(there func(renaming) bool) (err error) {
	n.changes = slices.DeleteFunc(n.changes, func(c renaming) bool {
		if !there(c) {
			return false
		}
		if c.kept != "" {
			err = errors.Join(err, unix.Unlinkat(int(n.keep.Fd()), c.kept, 0))
		}
		return true
	})
	return err
}

// lose undoes all changes, the last first.
func (n *names) lose() (lost int, err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	err = n.age()
	type place struct {
		in   *folder
		name string
	}
	before := make(map[place]identity)
	directories := make(map[identity]string) // their names in keep
	for _, c := range slices.Backward(n.changes) {
		is, directory, failed := c.in.lookup(c.name)
		if _, seen := before[place{c.in, c.name}]; !seen {
			before[place{c.in, c.name}] = is
		}
		if is != (identity{}) {
			away := n.another()
			if directory {
				directories[is] = away
			}
			failed = errors.Join(failed, unix.Renameat(int(c.in.below.Fd()), c.name, int(n.keep.Fd()), away))
		}
		if c.kept == "" {
			c.kept = directories[c.was]
		}
		if c.kept != "" {
			failed = errors.Join(failed, unix.Renameat(int(n.keep.Fd()), c.kept, int(c.in.below.Fd()), c.name))
		}
		err = errors.Join(err, failed)
	}
	for at, was := range before {
		if is, _, failed := at.in.lookup(at.name); failed != nil || is != was {
			lost++
		}
	}
	n.changes = nil
	return lost, errors.Join(err, n.forget(), n.empty())
}

// forget closes all directories.
func (n *names) forget() (err error) {
	for _, f := range n.folders {
		err = errors.Join(err, f.below.Close())
	}
	clear(n.folders)
	return err
}

// empty removes all displaced files.
func (n *names) empty() error {
	rest, err := os.ReadDir(n.keep.Name())
	for _, e := range rest {
		err = errors.Join(err, os.RemoveAll(filepath.Join(n.keep.Name(), e.Name())))
	}
	return err
}

func (n *names) close() error {
	if n == nil {
		return nil
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	return errors.Join(n.forget(), n.keep.Close(), os.RemoveAll(n.keep.Name()))
}

// listing is an open directory.
type listing struct {
	fs.FileReaddirenter
	fs.FileSeekdirer
	fs.FileReleasedirer
	dir *entry
}

// Fsyncdir implements [fs.FileFsyncdirer].
func (l *listing) Fsyncdir(context.Context, uint32) syscall.Errno {
	if errno := l.dir.disk.refusal.strikes(noFile, node.SyncFails, node.OneSyncFails); errno != 0 {
		return errno
	}
	return fs.ToErrno(l.dir.disk.names.Load().sync(l.dir.path()))
}

// OpendirHandle implements [fs.NodeOpendirHandler].
func (e *entry) OpendirHandle(context.Context, uint32) (fs.FileHandle, uint32, syscall.Errno) {
	stream, errno := fs.NewLoopbackDirStream(e.path())
	if errno != 0 {
		return nil, 0, errno
	}
	opened, ok := stream.(interface {
		fs.FileReaddirenter
		fs.FileSeekdirer
		fs.FileReleasedirer
	})
	if !ok {
		stream.Close()
		return nil, 0, fs.ToErrno(fmt.Errorf("a %T is not an open directory", stream))
	}
	return &listing{opened, opened, opened, e}, 0, 0
}

// Mkdir implements [fs.NodeMkdirer].
func (e *entry) Mkdir(ctx context.Context, name string, mode uint32, out *fuse.EntryOut) (
	child *fs.Inode, errno syscall.Errno,
) {
	if errno := e.disk.refusal.strikes(noFile, node.DiskFull, node.FullOnce); errno != 0 {
		return nil, errno
	}
	errno = e.disk.names.Load().change(ctx, e.path(), []string{name}, func() syscall.Errno {
		child, errno = e.LoopbackNode.Mkdir(ctx, name, mode, out)
		return errno
	})
	return child, errno
}

// Symlink implements [fs.NodeSymlinker].
func (e *entry) Symlink(ctx context.Context, target, name string, out *fuse.EntryOut) (
	child *fs.Inode, errno syscall.Errno,
) {
	if errno := e.disk.refusal.strikes(noFile, node.DiskFull, node.FullOnce); errno != 0 {
		return nil, errno
	}
	errno = e.disk.names.Load().change(ctx, e.path(), []string{name}, func() syscall.Errno {
		child, errno = e.LoopbackNode.Symlink(ctx, target, name, out)
		return errno
	})
	return child, errno
}

// Link implements [fs.NodeLinker].
func (e *entry) Link(ctx context.Context, target fs.InodeEmbedder, name string, out *fuse.EntryOut) (
	child *fs.Inode, errno syscall.Errno,
) {
	errno = e.disk.names.Load().change(ctx, e.path(), []string{name}, func() syscall.Errno {
		child, errno = e.LoopbackNode.Link(ctx, target, name, out)
		return errno
	})
	return child, errno
}

// Unlink implements [fs.NodeUnlinker].
func (e *entry) Unlink(ctx context.Context, name string) syscall.Errno {
	return e.disk.names.Load().change(ctx, e.path(), []string{name}, func() syscall.Errno {
		return e.LoopbackNode.Unlink(ctx, name)
	})
}

// Rmdir implements [fs.NodeRmdirer].
func (e *entry) Rmdir(ctx context.Context, name string) syscall.Errno {
	if err := e.disk.names.Load().sync(filepath.Join(e.path(), name)); err != nil { // its entries go with it
		return fs.ToErrno(err)
	}
	return e.LoopbackNode.Rmdir(ctx, name)
}

// Rename implements [fs.NodeRenamer].
func (e *entry) Rename(
	ctx context.Context, name string, parent fs.InodeEmbedder, newName string, flags uint32,
) syscall.Errno {
	do := func() syscall.Errno { return e.LoopbackNode.Rename(ctx, name, parent, newName, flags) }
	to, ok := parent.(*entry)
	if ok {
		e.disk.replacing(filepath.Join(e.path(), name), filepath.Join(to.path(), newName))
	}
	if !ok || to.path() == e.path() {
		return e.disk.names.Load().change(ctx, e.path(), []string{name, newName}, do)
	}
	errno := do()
	if errno == 0 {
		errno = fs.ToErrno(e.disk.names.Load().sync(e.path(), to.path()))
	}
	return errno
}

// replacing is called before a rename. If that replaces a file, ext4 writes the new file's data with the next commit of
// its journal (auto_da_alloc).
func (d *Disk) replacing(from, to string) {
	var is, replaced unix.Stat_t
	if unix.Lstat(to, &replaced) != nil || unix.Lstat(from, &is) != nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if f := d.files[identity{is.Dev, is.Ino}]; f != nil {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.unsynced.hasten(time.Now().Add(committed))
	}
}

// go-fuse finds these methods by type assertion.
var (
	_ fs.FileFsyncdirer     = (*listing)(nil)
	_ fs.NodeOpendirHandler = (*entry)(nil)
	_ fs.NodeMkdirer        = (*entry)(nil)
	_ fs.NodeSymlinker      = (*entry)(nil)
	_ fs.NodeLinker         = (*entry)(nil)
	_ fs.NodeUnlinker       = (*entry)(nil)
	_ fs.NodeRmdirer        = (*entry)(nil)
	_ fs.NodeRenamer        = (*entry)(nil)
)
