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

	"github.com/sunder-dev/sunder/harness"
)

// names remembers how directories changed that were not synced since. POSIX promises no more: a file that was created,
// renamed or removed since may have its former name after a power failure, or none, even if the file itself was synced.
//
// Changes older than [committed] are on the disk, and so are some others at once, because file systems with a journal
// keep them whole: renames from one directory to another with all that was done in both before, and the removal of
// directories.
type names struct {
	keep *os.File // the directory of files that have lost their names; on the same file system, and not on the disk

	mu      sync.Mutex
	from    time.Time // before it, nothing is remembered
	next    int       // number of the next file that is kept
	folders map[identity]*folder
	changes []renaming // the oldest first
}

// folder is an open directory.
type folder struct {
	id    identity
	below *os.File
}

// renaming is a change of what a name stands for.
type renaming struct {
	in   *folder
	name string
	was  identity // zero if there was nothing by that name
	kept string   // what the file is called among those that are kept; empty for directories, which have one name only
	when time.Time
}

// KeepNames lets the disk forget names, too, when its power fails: see [Disk.LoseNames]. What changes before a certain
// time is on the disk at once. It is called before the disk is used, and again whenever a node is to begin anew.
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

// LoseNames undoes what changed in directories that were not synced since: files that are new lose their names, and
// others get theirs back. It returns how many names are affected. No process may have files open. What files hold is on
// the disk afterwards: [Disk.LoseUnsynced] comes first.
func (d *Disk) LoseNames() (lost int, err error) {
	n := d.names.Load()
	if n == nil {
		return 0, errors.New("the disk does not know what was called what")
	}
	if err := d.unmount(); err != nil { // the kernel remembers names, too
		return 0, err
	}
	lost, err = n.lose()
	return lost, errors.Join(err, d.mount())
}

// change calls do, which is about to change what some names in a directory stand for. What this process does to the
// files of a node is on the disk at once.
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

// folder returns a directory.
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

// remember keeps what a name stands for now.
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

// lookup returns what a name stands for now, and whether that is a directory; zero if there is nothing by that name.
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

// sync is told that directories are on the disk as they are.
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

// age forgets what is on the disk by now, although nobody synced it.
func (n *names) age() error {
	return n.settle(func(c renaming) bool { return time.Since(c.when) > committed })
}

// settle forgets changes that are on the disk.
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
	directories := make(map[identity]string) // those that are kept for now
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

// empty removes all that is kept.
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
	if errno := l.dir.disk.refusal.strikes(harness.SyncFails); errno != 0 {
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
		return nil, 0, fs.ToErrno(fmt.Errorf("a %T is no open directory", stream))
	}
	return &listing{opened, opened, opened, e}, 0, 0
}

// Mkdir implements [fs.NodeMkdirer].
func (e *entry) Mkdir(ctx context.Context, name string, mode uint32, out *fuse.EntryOut) (
	child *fs.Inode, errno syscall.Errno,
) {
	if errno := e.disk.refusal.strikes(harness.DiskFull); errno != 0 {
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
	if errno := e.disk.refusal.strikes(harness.DiskFull); errno != 0 {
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
	if err := e.disk.names.Load().sync(filepath.Join(e.path(), name)); err != nil { // what was in it goes with it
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
