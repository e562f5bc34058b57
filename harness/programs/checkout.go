package programs

import (
	"context"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
)

// SourceEdition names a server that is built from a working tree, as in "v3.7.5+source".
const SourceEdition = "source"

// A Checkout is a main package in a working tree. sunder never writes into the tree. It copies the files that the
// program is made of into a snapshot in the cache, once for each Checkout, and builds from that. So all editions of a
// program have the same source, even if the tree changes meanwhile.
type Checkout struct {
	// Dir is the directory of the package.
	Dir string
	// Tags are build tags, besides those in GOFLAGS. Cgo says that the program needs cgo; it is then linked statically.
	Tags []string
	Cgo  bool
	// Pinned, if set, is a result of [Checkout.Snapshot] to use instead of the tree.
	Pinned string

	once  sync.Once
	taken *snapshot
	read  []string // the directories that the snapshot was copied from
	// dirs has the directory of each package, also in the module cache, by its import path.
	dirs map[string]string
	err  error
}

// Snapshot returns the directory of the snapshot, whose name is a hash of its content. The first call takes it, which
// may download modules; the go command's output goes to progress. The first use of a [Recipe] does the same silently.
func (c *Checkout) Snapshot(ctx context.Context, progress io.Writer) (dir string, err error) {
	c.once.Do(func() {
		dir := c.Pinned
		if dir == "" {
			dir, c.err = c.take(ctx, progress)
		}
		if c.err == nil {
			c.taken, c.err = openSnapshot(dir)
		}
	})
	if c.err != nil {
		return "", fmt.Errorf("read the source in %s: %w", c.Dir, c.err)
	}
	return c.taken.dir, nil
}

// snapshot is for the methods of [Recipe] that have no context.
func (c *Checkout) snapshot() (*snapshot, error) {
	_, err := c.Snapshot(context.Background(), io.Discard)
	return c.taken, err
}

// take copies the program's files from the tree into the cache.
func (c *Checkout) take(ctx context.Context, progress io.Writer) (dir string, err error) {
	tree, err := c.list(ctx, progress)
	if err != nil {
		return "", err
	}
	c.dirs = map[string]string{}
	for _, p := range tree.packages {
		c.dirs[p.ImportPath] = p.Dir
		if dir, err := filepath.EvalSymlinks(p.Dir); err == nil && p.editable() {
			c.read = append(c.read, dir)
		}
	}
	files, err := tree.files()
	if err != nil {
		return "", err
	}
	return storeSnapshot(files)
}

// consensusLibrary and storageEngine match the paths of the libraries that get failpoints without being named.
var (
	consensusLibrary = regexp.MustCompile(`(?i)\b(multi)?(raft|paxos|dragonboat)`)
	storageEngine    = regexp.MustCompile(`(?i)/(b?bolt|badger|pebble|goleveldb|buntdb|nutsdb|rosedb|bitcask|wal|` +
		`etcd|etcd/server|etcd/client/pkg)(/v\d+)?$`)
)

// Libraries returns the versions of the released modules that the program uses, by their paths. A fork or a local
// replacement is no release of the module that it replaces.
func (c *Checkout) Libraries() (map[string]string, error) {
	s, err := c.snapshot()
	if err != nil {
		return nil, err
	}
	return maps.Clone(s.Releases), nil
}

// resolved returns the recipe of a checkout with what only its source can tell.
func (r Recipe) resolved() (Recipe, *snapshot, error) {
	s, err := r.Checkout.snapshot()
	if err != nil {
		return r, nil, err
	}
	for _, module := range r.Points {
		if !slices.Contains(s.Modules, module) {
			return r, nil, fmt.Errorf("%s cannot have failpoints in %s, because it does not use that module", r.Name, module)
		}
	}
	if r.Module == "" {
		r.Module, r.Points = s.Module, slices.Clone(r.Points)
		for _, module := range s.Modules {
			if slices.Contains(s.Local, module) || consensusLibrary.MatchString(module) || storageEngine.MatchString(module) {
				r.Points = append(r.Points, module)
			}
		}
	}
	r.Package = s.Package
	return r, s, nil
}
