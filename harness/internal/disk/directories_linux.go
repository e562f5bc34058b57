package disk

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"github.com/sunder-dev/sunder/harness/node"
)

// listing is an open directory.
type listing struct {
	fs.FileReaddirenter
	fs.FileSeekdirer
	fs.FileReleasedirer
	dir *entry
}

// Fsyncdir implements [fs.FileFsyncdirer].
func (l *listing) Fsyncdir(context.Context, uint32) syscall.Errno {
	if errno := l.dir.disk.refusal.strikes(noFile, node.SyncFails, node.OneSyncFails, node.EverySyncFails); errno != 0 {
		return errno
	}
	err := l.dir.disk.names.Load().syncDir(l.dir.path(), false)
	if errors.Is(err, os.ErrNotExist) { // a directory that was removed can still be synced
		return 0
	}
	return fs.ToErrno(err)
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

// create calls do, which adds an entry to the directory.
func (e *entry) create(ctx context.Context, name string, do func() (*fs.Inode, syscall.Errno)) (
	child *fs.Inode, errno syscall.Errno,
) {
	errno = e.change(ctx, []string{e.child(name)}, func() syscall.Errno {
		child, errno = do()
		return errno
	})
	return child, errno
}

// Mkdir implements [fs.NodeMkdirer].
func (e *entry) Mkdir(ctx context.Context, name string, mode uint32, out *fuse.EntryOut) (*fs.Inode, syscall.Errno) {
	if errno := e.disk.refusal.strikes(noFile, node.DiskFull, node.FullOnce); errno != 0 {
		return nil, errno
	}
	return e.create(ctx, name, func() (*fs.Inode, syscall.Errno) { return e.LoopbackNode.Mkdir(ctx, name, mode, out) })
}

// Symlink implements [fs.NodeSymlinker].
func (e *entry) Symlink(ctx context.Context, to, name string, out *fuse.EntryOut) (*fs.Inode, syscall.Errno) {
	if errno := e.disk.refusal.strikes(noFile, node.DiskFull, node.FullOnce); errno != 0 {
		return nil, errno
	}
	return e.create(ctx, name, func() (*fs.Inode, syscall.Errno) { return e.LoopbackNode.Symlink(ctx, to, name, out) })
}

// Link implements [fs.NodeLinker].
func (e *entry) Link(ctx context.Context, to fs.InodeEmbedder, name string, out *fuse.EntryOut) (
	*fs.Inode, syscall.Errno,
) {
	return e.create(ctx, name, func() (*fs.Inode, syscall.Errno) { return e.LoopbackNode.Link(ctx, to, name, out) })
}

// Unlink implements [fs.NodeUnlinker].
func (e *entry) Unlink(ctx context.Context, name string) syscall.Errno {
	return e.change(ctx, []string{e.child(name)}, func() syscall.Errno { return e.LoopbackNode.Unlink(ctx, name) })
}

// Rmdir implements [fs.NodeRmdirer].
func (e *entry) Rmdir(ctx context.Context, name string) syscall.Errno {
	dir := filepath.Join(e.path(), name)
	if rest, _ := os.ReadDir(dir); len(rest) > 0 { // the removal reports other errors
		return syscall.ENOTEMPTY
	}
	if err := e.disk.names.Load().syncDir(dir, true); err != nil { // its entries go with it
		return fs.ToErrno(err)
	}
	return e.LoopbackNode.Rmdir(ctx, name)
}

// Rename implements [fs.NodeRenamer].
func (e *entry) Rename(
	ctx context.Context, name string, parent fs.InodeEmbedder, newName string, flags uint32,
) syscall.Errno {
	do := func() syscall.Errno { return e.LoopbackNode.Rename(ctx, name, parent, newName, flags) }
	to := parent.(*entry) // WrapChild has made it
	e.disk.replacing(filepath.Join(e.path(), name), filepath.Join(to.path(), newName))
	return e.change(ctx, []string{e.child(name), to.child(newName)}, do)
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
