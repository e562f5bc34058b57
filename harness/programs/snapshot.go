package programs

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/mod/modfile"
)

// A snapshot is a directory in the cache with the source of a [Checkout], and the programs that were built from it. The
// source is a module that requires the program's, and has a copy of all that is not in the module cache.
type snapshot struct {
	dir string
	manifest
}

type manifest struct {
	// Package is the main package, and Module the one that has it.
	Package, Module string
	// Modules are all that the program uses, and Copied those that are in the snapshot.
	Modules, Copied []string
	// Local are the modules that are directories of the user. Releases has the versions of the others, except forks.
	Local    []string
	Releases map[string]string
	// Packages are those of the copied modules.
	Packages []sourcePackage
	// LeftOutCgo are the packages that would use cgo if the build allowed it.
	LeftOutCgo []string
	// NativeHash is the hash of [nativeFiles], if there are any.
	NativeHash string
	// Go is the version that the go command selects in the tree.
	Go string
	// Settings are the values of [buildSettings]. They are here so that other values give another snapshot.
	Settings string
}

const (
	sourceDir    = "source"
	manifestFile = "manifest.json"
	sumFile      = "go.sum"
)

// copyDir returns the directory of a copied module in the source.
func copyDir(module string) string { return "modules/" + strings.ReplaceAll(module, "/", "+") }

// path returns the place of a file of the source.
func (s *snapshot) path(name string) string {
	return filepath.Join(s.dir, sourceDir, filepath.FromSlash(name))
}

// A fileSet has the content of files, by their paths with slashes.
type fileSet map[string][]byte

// read adds a file, unless the set has one of that name.
func (f fileSet) read(name, from string) error {
	if _, ok := f[name]; ok {
		return nil
	}
	text, err := os.ReadFile(from)
	if err == nil {
		f[name] = text
	}
	return err
}

// write writes the files below dir.
func (f fileSet) write(dir string) error {
	for name, text := range f {
		file := filepath.Join(dir, filepath.FromSlash(name))
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, text, 0o644)); err != nil {
			return err
		}
	}
	return nil
}

func (f fileSet) hash() string {
	h := sha256.New()
	for _, name := range slices.Sorted(maps.Keys(f)) {
		fmt.Fprintf(h, "%q %d\n%s", name, len(f[name]), f[name])
	}
	return hex.EncodeToString(h.Sum(nil)[:8])
}

// storeSnapshot returns the directory of the snapshot with these files, and makes it if necessary.
func storeSnapshot(files fileSet) (dir string, err error) {
	all, err := cacheDir("checkouts")
	if err != nil {
		return "", err
	}
	dir = filepath.Join(all, files.hash())
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		return dir, err
	}
	if err := errors.Join(os.MkdirAll(all, 0o755), evict(all, time.Now())); err != nil {
		return "", err
	}
	partial := snapshot{}
	if partial.dir, err = os.MkdirTemp(all, "copying-"); err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(partial.dir)) }()
	if err := files.write(partial.path(".")); err != nil {
		return "", err
	}
	if err := os.Rename(partial.dir, dir); !errors.Is(err, fs.ErrExist) { // another process may have been faster
		return dir, err
	}
	return dir, nil
}

// Every edit makes a snapshot and a program. The cache keeps the latest few, and those that a search may still need.
const (
	keptSnapshots = 5
	keptFor       = 24 * time.Hour
)

// evict removes the other snapshots from their directory.
func evict(all string, now time.Time) error {
	entries, err := os.ReadDir(all)
	var infos []fs.FileInfo
	for _, e := range entries {
		if info, err := e.Info(); err == nil { // another process may have removed it
			infos = append(infos, info)
		}
	}
	slices.SortFunc(infos, func(a, b fs.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	for i, info := range infos {
		// The rename keeps an interrupted removal from leaving a part under the name of the whole.
		dir := filepath.Join(all, info.Name())
		if i >= keptSnapshots && now.Sub(info.ModTime()) > keptFor && os.Rename(dir, dir+"~") == nil {
			err = errors.Join(err, os.RemoveAll(dir+"~"))
		}
	}
	return err
}

// openSnapshot reads a snapshot's manifest, and marks it as used.
func openSnapshot(dir string) (*snapshot, error) {
	s := &snapshot{dir: dir}
	text, err := os.ReadFile(s.path(manifestFile))
	if err != nil {
		return nil, err
	}
	_ = os.Chtimes(dir, time.Time{}, time.Now()) // nothing is evicted from a read-only cache
	return s, json.Unmarshal(text, &s.manifest)
}

// unpack copies the source into dir, and returns its go.mod.
func (s *snapshot) unpack(dir string) (*modfile.File, error) {
	if err := os.CopyFS(dir, os.DirFS(s.path("."))); err != nil {
		return nil, err
	}
	text, err := os.ReadFile(s.path("go.mod"))
	if err != nil {
		return nil, err
	}
	return modfile.Parse("go.mod", text, nil)
}
