package programs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"
)

// edition must change whenever the code that sunder adds to programs does, so that cached programs are rebuilt.
const edition = "3"

// cacheDir returns a directory in sunder's part of the user's cache.
func cacheDir(name string) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("find the cache for programs: %w; set XDG_CACHE_HOME", err)
	}
	return filepath.Join(cache, "sunder", name), nil
}

// Cached returns the path of a recipe's program in the user's cache, and whether it exists.
func Cached(r Recipe, arch string) (path string, there bool, err error) {
	if err := r.Check(); err != nil { // its version becomes part of a path
		return "", false, err
	}
	cache, err := cacheDir("programs")
	if err != nil {
		return "", false, err
	}
	if r.Checkout != nil { // the program is evicted with its source
		cache = r.Checkout.taken.dir
	}
	name := fmt.Sprintf("%s@%s-%s-%s", r.Name, r.Called(), arch, r.Fingerprint())
	path = filepath.Join(cache, name, r.Name)
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, os.ErrNotExist):
		return path, false, nil
	case err != nil:
		return "", false, err
	}
	return path, info.Mode().IsRegular(), nil
}

// notesSuffix names the file beside a cached program that has the notes of its build.
const notesSuffix = ".notes"

// Program returns the path of a recipe's program. If it is not cached, or anew is set, Program builds it and writes
// progress messages to log; see [buildProgram]. If another process is building it, Program waits for that one. The
// build's warnings and its numbers of failpoints go to log even if the program was cached.
func Program(ctx context.Context, r Recipe, arch string, anew bool, log io.Writer) (path string, err error) {
	path, there, err := Cached(r, arch)
	if err != nil {
		return "", err
	}
	defer func() {
		if notes, _ := os.ReadFile(path + notesSuffix); err == nil { // most programs have none
			fmt.Fprintf(log, "%s", notes)
		}
	}()
	if there && !anew {
		return path, nil
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return "", err
	}
	unlock, err := lock(ctx, filepath.Dir(path)+".lock")
	if err != nil {
		return "", fmt.Errorf("wait for another build: %w", err)
	}
	defer unlock()
	_, there, err = Cached(r, arch)
	if err != nil || there && !anew {
		return path, err
	}
	dir, err := os.MkdirTemp(filepath.Dir(path), "building-*") // on the same file system, so that the rename is atomic
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	began := time.Now()
	fmt.Fprintf(log, "building %s %s from %s; this can take minutes\n", r.Name, r.Called(), r.source())
	if r.Licence != "" {
		fmt.Fprintf(log, "licence: %s\n", r.Licence)
	}
	progress := newPulse(log, r.Name)
	building := progress.watch(ctx)
	built, notes, err := r.buildIn(building, arch, dir, progress)
	progress.stop()
	if err != nil {
		return "", cmp.Or(context.Cause(building), err)
	}
	if err := os.WriteFile(path+notesSuffix, []byte(notes), 0o644); err != nil {
		return "", err
	}
	if err := os.Rename(built, path); err != nil {
		return "", err
	}
	fmt.Fprintf(log, "%s %s is built (%.0f s): %s\n", r.Name, r.Called(), time.Since(began).Seconds(), path)
	return path, nil
}
