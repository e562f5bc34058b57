package disk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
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

	"github.com/sunder-dev/sunder/harness/capability"
)

// names is the undo log of directories. A sync of a directory makes its changes durable, and so does an age of
// [committed]. The removal of a directory is durable at once.
//
// [Disk.LoseNames] loses the rest, as POSIX allows, except for renames between directories. [Disk.LoseMetadata] keeps
// what ext4, XFS and btrfs all keep. The first two commit all changes whenever a sync has metadata to record. btrfs
// commits a log of only the files and directories that were synced. The tests in realdisks compare all three.
type names struct {
	keep *os.File // a directory for displaced files; on the same file system, but outside the disk

	mu      sync.Mutex
	from    time.Time // earlier changes are durable
	next    int       // the number of the next displaced file
	folders map[identity]*folder
	changes []*renaming // the oldest first

	lastSync time.Time              // of any file or directory; it may have committed all earlier changes
	logged   map[identity]time.Time // the files and directories that btrfs has in its log, with their last sync
}

// folder is an open directory.
type folder struct {
	id    identity
	below *os.File
}

// place is a directory entry.
type place struct {
	in   *folder
	name string
}

// former is the state of a directory entry before a change.
type former struct {
	place
	path string   // relative to the disk
	was  identity // zero if the entry did not exist
	kept string   // the old file's hard link in keep; empty for a directory
}

// renaming is a call that creates, renames or removes a file or directory.
type renaming struct {
	entries    []former // of a rename: the source, and then the destination
	file       identity
	when       time.Time
	arrival    *renaming // the other half of a rename between directories, which this one needs
	creates    bool
	beforeMove bool // it is, or precedes, a rename into or out of its directory
	logged     bool // btrfs has added it to its log
	synced     bool // it is durable on all three file systems
}

func (c *renaming) touches(f *folder) bool {
	return slices.ContainsFunc(c.entries, func(e former) bool { return e.in == f })
}

func (c *renaming) matches(pattern string) bool {
	return slices.ContainsFunc(c.entries, func(e former) bool {
		matched, _ := filepath.Match(pattern, e.name) // the nemesis refuses malformed patterns
		return matched
	})
}

// KeepNames makes the disk track changes of directories, so that it can lose them. Changes before the given time are
// durable at once. Call it before the disk is used, and again when it is wiped.
func (d *Disk) KeepNames(from time.Time) error {
	if n := d.names.Load(); n != nil {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.from = from
		return n.settle(func(*renaming) bool { return true })
	}
	dir := d.dir + ".names"
	if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o700)); err != nil { // a killed process leaves it behind
		return err
	}
	if !allowsLinks(dir) { // only the faults that lose names must fail, and not the server's own calls
		return os.RemoveAll(dir)
	}
	keep, err := os.Open(dir)
	if err != nil {
		return err
	}
	d.names.Store(&names{keep: keep, from: from, folders: map[identity]*folder{}, logged: map[identity]time.Time{}})
	return nil
}

// allowsLinks reports whether files in a directory can have hard links. It leaves its trial files there.
func allowsLinks(dir string) bool {
	trial := filepath.Join(dir, "trial")
	return os.WriteFile(trial, nil, 0o600) == nil && os.Link(trial, trial+"-link") == nil
}

// LoseNames undoes the unsynced changes of directories: new files lose their names, and others get theirs back. It
// returns the number of affected entries. No process may have files open.
func (d *Disk) LoseNames() (lost int, err error) {
	paths, err := d.names.Load().lose(func(c *renaming) bool { return c.beforeMove })
	return len(paths), err
}

// LoseMetadata begins a power failure as on a real file system, which [Disk.LoseUnsynced] completes. survives decides
// about each change that may have reached the disk. A change of a name that matches a pattern in keep always survives;
// see [filepath.Match]. The result has the paths of the entries that were changed back.
func (d *Disk) LoseMetadata(survives func() bool, keep ...string) (paths []string, err error) {
	d.mu.Lock()
	for _, f := range d.sortedFiles() {
		f.mu.Lock()
		f.unsynced.keepSome(survives)
		f.mu.Unlock()
	}
	d.mu.Unlock()
	inJournal := false // a commit of the journal has all earlier changes too
	n := d.names.Load()
	return n.lose(func(c *renaming) bool {
		inJournal = inJournal || slices.ContainsFunc(keep, c.matches) || survives()
		return inJournal || c.synced || c.when.Before(n.lastSync) && survives()
	})
}

// change saves some directory entries, and then calls do, which changes them. The controller's own changes are durable
// at once.
func (e *entry) change(ctx context.Context, paths []string, do func() syscall.Errno) syscall.Errno {
	n := e.disk.names.Load()
	if caller, ok := fuse.FromContext(ctx); n == nil || ok && own(caller.Pid) {
		return do()
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if time.Now().Before(n.from) {
		return do()
	}
	c := &renaming{when: time.Now()}
	err := n.age()
	for _, path := range paths {
		err = errors.Join(err, n.remember(c, e.RootData.Path, path))
	}
	if err != nil {
		return fs.ToErrno(err)
	}
	n.changes = append(n.changes, c)
	if errno := do(); errno != 0 {
		return errno
	}
	from, to := c.entries[0], c.entries[len(c.entries)-1]
	is, directory, err := to.in.lookup(to.name)
	c.file = cmp.Or(is, from.was)
	c.creates = from.was == identity{}
	c.logged = !c.creates && !cmp.Or(n.logged[is], n.logged[from.in.id]).IsZero() // a removal needs its directory
	if from.in != to.in {
		for _, earlier := range n.changes {
			earlier.synced = earlier.synced || directory // otherwise, the undo could put a directory inside itself
			earlier.beforeMove = earlier.beforeMove || earlier.touches(from.in) || earlier.touches(to.in)
		}
	}
	return fs.ToErrno(err)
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
func (n *names) remember(c *renaming, root, path string) error {
	f, err := n.folder(filepath.Join(root, filepath.Dir(path)))
	if err != nil {
		return err
	}
	name := filepath.Base(path)
	is, directory, err := f.lookup(name)
	e := former{place: place{f, name}, path: path, was: is}
	if is != (identity{}) && !directory {
		e.kept = n.another()
		err = unix.Linkat(int(f.below.Fd()), name, int(n.keep.Fd()), e.kept, 0)
	}
	c.entries = append(c.entries, e)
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

// syncDir makes the changes of a directory durable. Its removal has no undo, so that counts as a commit of all.
func (n *names) syncDir(dir string, removed bool) error {
	if n == nil {
		return nil
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	f, err := n.folder(dir)
	if err != nil {
		return err
	}
	n.commit(f.id, time.Time{}, func(c *renaming) bool { return removed || c.touches(f) || c.file == f.id })
	delete(n.folders, f.id)
	return errors.Join(n.settle(func(c *renaming) bool { return c.touches(f) }), f.below.Close())
}

// syncFile notes a sync of a file. fdatasync covers a rename only along with a change of the file's size or blocks.
func (n *names) syncFile(id identity, reshaped time.Time, dataOnly bool) {
	if n == nil {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	covers := func(c *renaming) bool { return c.file == id && (!dataOnly || c.creates || c.when.Before(reshaped)) }
	n.commit(id, reshaped, covers)
}

// commit notes a sync that covers some changes. If it is sure to have metadata to record, it commits the journal of
// ext4 or XFS, or the log of btrfs. A change that is in all of them is then durable.
func (n *names) commit(id identity, reshaped time.Time, covers func(*renaming) bool) {
	for i, c := range slices.Backward(n.changes) {
		if c.entries[0].in != c.entries[len(c.entries)-1].in { // btrfs may commit the new name and keep the old one
			c.arrival = new(*c)
			c.arrival.entries = c.entries[1:]
			c.entries = c.entries[:1]
			n.changes = slices.Insert(n.changes, i, c.arrival)
		}
	}
	pending := func(c *renaming) bool { return covers(c) && c.when.After(n.lastSync) }
	records := reshaped.After(n.lastSync) || slices.ContainsFunc(n.changes, pending)
	for _, c := range n.changes {
		inBtrfsLog := c.logged || c.file == id
		c.synced = c.synced || covers(c) || records && inBtrfsLog
	}
	n.lastSync = time.Now()
	if !reshaped.IsZero() || slices.ContainsFunc(n.changes, covers) { // btrfs logs nothing that is unchanged
		n.logged[id] = n.lastSync
	}
}

// outlivePowerFailure notes that the changes so far are on the disk, because a power failure has left them there.
func (n *names) outlivePowerFailure() {
	if n == nil {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, c := range n.changes {
		c.synced = true
	}
}

// age makes the changes durable that the journal would have committed by now.
func (n *names) age() error {
	maps.DeleteFunc(n.logged, func(_ identity, at time.Time) bool { return time.Since(at) > writtenBack })
	return n.settle(func(c *renaming) bool { return time.Since(c.when) > committed })
}

// settle makes the matching changes durable, and with each the earlier changes of its entries. It asks about the newest
// first. On real file systems, a durable entry also implies the creation of its directory.
func (n *names) settle(durable func(*renaming) bool) (err error) {
	settled := make(map[place]bool)
	parents := make(map[identity]bool)
	for i, c := range slices.Backward(n.changes) {
		c.synced = c.synced || c.creates && parents[c.file]
		needed := slices.ContainsFunc(c.entries, func(e former) bool { return settled[e.place] })
		if !durable(c) && !needed {
			continue
		}
		if c.arrival != nil {
			c.arrival.synced = true
		}
		for _, e := range c.entries {
			settled[e.place] = true
			parents[e.in.id] = true
			if e.kept != "" {
				err = errors.Join(err, unix.Unlinkat(int(n.keep.Fd()), e.kept, 0))
			}
		}
		n.changes[i] = nil
	}
	n.changes = slices.DeleteFunc(n.changes, func(c *renaming) bool { return c == nil })
	return err
}

// lose undoes all changes but the durable ones, the last first. It returns the sorted paths of the affected entries.
func (n *names) lose(durable func(*renaming) bool) (paths []string, err error) {
	if n == nil {
		return nil, fmt.Errorf("the disk tracks no changes of directories without hard links: %w", capability.ErrUnsupported)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	err = errors.Join(n.age(), n.settle(durable))
	var entries []former
	for _, c := range n.changes {
		entries = append(entries, c.entries...)
	}
	seen := make(map[place]bool)
	for _, e := range entries { // the oldest state of each entry comes back
		if is, _, _ := e.in.lookup(e.name); !seen[e.place] && is != e.was { // the undo reports errors
			paths = append(paths, e.path)
		}
		seen[e.place] = true
	}
	directories := make(map[identity]string) // their names in keep
	for _, c := range slices.Backward(entries) {
		is, directory, failed := c.in.lookup(c.name)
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
	n.changes = nil
	clear(n.logged)
	displaced, failed := os.ReadDir(n.keep.Name())
	for _, e := range displaced {
		err = errors.Join(err, os.RemoveAll(filepath.Join(n.keep.Name(), e.Name())))
	}
	return slices.Sorted(slices.Values(paths)), errors.Join(err, failed, n.forget())
}

// forget closes all directories.
func (n *names) forget() (err error) {
	for _, f := range n.folders {
		err = errors.Join(err, f.below.Close())
	}
	clear(n.folders)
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
