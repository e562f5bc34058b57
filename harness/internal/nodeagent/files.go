package nodeagent

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/sunder-dev/sunder/harness/internal/nodehost"
)

// An Entry is a regular file or a directory below a data directory.
type Entry struct {
	Name string
	Mode fs.FileMode
	Size int64
}

// A Chunk is a part of an entry. One without data stands for the entry's end.
type Chunk struct {
	Entry
	Offset int64
	Data   []byte
}

const chunkSize = 512 << 10

// tree is a data directory, here or at an agent.
type tree interface {
	// list returns the entries, each directory before its content.
	list() ([]Entry, error)
	// read returns the next data at or after the chunk's offset.
	read(Chunk) (Chunk, error)
	write(Chunk) error
}

// copyTree copies files into an empty tree. It skips holes, which make up most of a preallocated log.
func copyTree(to, from tree) error {
	entries, err := from.list()
	if err != nil {
		return err
	}
	return copyEntries(to, from, entries)
}

func copyEntries(to, from tree, entries []Entry) (err error) {
	for _, e := range entries {
		for offset, more := int64(0), true; more; {
			c := Chunk{Entry: e, Offset: offset}
			if offset < e.Size {
				c, err = from.read(c)
			}
			if err == nil {
				err = to.write(c)
			}
			if err != nil {
				return fmt.Errorf("copy %q: %w", e.Name, err)
			}
			offset, more = c.Offset+int64(len(c.Data)), len(c.Data) > 0
		}
	}
	return nil
}

// localTree is a directory of this machine. No name or symbolic link leads out of it.
type localTree struct {
	root *os.Root
	// durable syncs each written file, so that a simulated power failure does not take it back.
	durable bool
}

func (t localTree) list() (entries []Entry, err error) {
	err = fs.WalkDir(t.root.FS(), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		switch info, err := d.Info(); {
		case err != nil:
			return err
		case info.IsDir():
			entries = append(entries, Entry{name, info.Mode(), 0})
		case info.Mode().IsRegular():
			entries = append(entries, Entry{name, info.Mode(), info.Size()})
		}
		return nil
	})
	return entries, err
}

func (t localTree) read(c Chunk) (Chunk, error) {
	f, err := t.root.Open(c.Name)
	if err != nil {
		return c, err
	}
	defer f.Close()
	// A file system may report preallocated space as data once it was read, so the content is checked too.
	data := make([]byte, min(c.Size, chunkSize))
	for {
		c.Offset, err = f.Seek(c.Offset, unix.SEEK_DATA)
		if errors.Is(err, unix.ENXIO) { // only a hole is left
			return c, nil
		} else if err != nil {
			return c, err
		}
		n, err := f.Read(data)
		if err != nil || n == 0 || bytes.Count(data[:n], []byte{0}) < n {
			c.Data = data[:n]
			return c, err
		}
		c.Offset += int64(n)
	}
}

func (t localTree) write(c Chunk) (err error) {
	if c.Mode.IsDir() {
		return t.root.MkdirAll(c.Name, c.Mode.Perm()|0o700)
	}
	f, err := t.root.OpenFile(c.Name, os.O_WRONLY|os.O_CREATE, c.Mode.Perm()|0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	if len(c.Data) > 0 {
		_, err = f.WriteAt(c.Data, c.Offset)
		return err
	}
	if err := f.Truncate(c.Size); err != nil || !t.durable {
		return err
	}
	return f.Sync()
}

// remoteTree is the data directory of an agent's node.
type remoteTree struct {
	ctx  context.Context
	conn *Conn
}

func (t remoteTree) list() ([]Entry, error)      { return Call[[]Entry](t.ctx, t.conn, "Node.List", None{}) }
func (t remoteTree) read(c Chunk) (Chunk, error) { return Call[Chunk](t.ctx, t.conn, "Node.Read", c) }
func (t remoteTree) write(c Chunk) error         { return Do(t.ctx, t.conn, "Node.Write", c) }

// Download implements [node.DiskCopier].
func (n *Node) Download(ctx context.Context, dir string) error {
	_, err := n.DownloadUpTo(ctx, dir, math.MaxInt64)
	return err
}

// DownloadUpTo is like Download, but leaves out the largest files until the others fit into limit bytes.
func (n *Node) DownloadUpTo(ctx context.Context, dir string, limit int64) (omitted []Entry, err error) {
	if err := errors.Join(os.RemoveAll(dir), os.MkdirAll(dir, 0o755)); err != nil {
		return nil, err
	}
	from := remoteTree{ctx, n.agent()}
	if from.conn == nil {
		return nil, errors.New("the node was never set up")
	}
	entries, err := from.list()
	if err != nil {
		return nil, err
	}

	// Directories have no size, so they stay ahead of their content.
	slices.SortStableFunc(entries, func(a, b Entry) int { return cmp.Compare(a.Size, b.Size) })
	fit := 0
	for fit < len(entries) && entries[fit].Size <= limit {
		limit -= entries[fit].Size
		fit++
	}
	return entries[fit:], inTree(dir, false, func(t localTree) error { return copyEntries(t, from, entries[:fit]) })
}

// Upload implements [node.DiskCopier].
func (n *Node) Upload(ctx context.Context, dir string) error {
	return inTree(dir, false, func(t localTree) error { return copyTree(remoteTree{ctx, n.agent()}, t) })
}

func inTree(dir string, durable bool, do func(localTree) error) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	return do(localTree{root, durable})
}

// List lists the node's files as the node sees them.
func (s *Service) List(_ None, entries *[]Entry) error {
	return s.with(func(*nodehost.Node) error {
		return inTree(s.dataDir, false, func(t localTree) (err error) {
			*entries, err = t.list()
			return err
		})
	})
}

// Read reads below the disk that can fail, which is faster and knows where the holes are.
func (s *Service) Read(c Chunk, read *Chunk) error {
	return s.with(func(*nodehost.Node) (err error) {
		*read, err = localTree{root: s.below}.read(c)
		return err
	})
}

// Write writes to the node's disk.
func (s *Service) Write(c Chunk, _ *None) error {
	return s.with(func(*nodehost.Node) error {
		return inTree(s.dataDir, true, func(t localTree) error { return t.write(c) })
	})
}
