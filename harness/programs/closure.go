package programs

import (
	"debug/elf"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Closure returns everything that the given paths need in an empty image: the files themselves, the contents of
// directories, the targets of symbolic links, and the shared libraries and loaders of ELF programs. The result is
// absolute and sorted, so directories come before their contents. It includes the links themselves.
func Closure(paths []string) ([]string, error) {
	c := closure{seen: make(map[string]bool)}
	for _, p := range paths {
		if !filepath.IsAbs(p) {
			return nil, fmt.Errorf("%s is not absolute", p)
		}
		if err := c.add(p, true); err != nil {
			return nil, fmt.Errorf("%s: %w", p, err)
		}
	}
	all := make([]string, 0, len(c.seen))
	for p := range c.seen {
		all = append(all, p)
	}
	slices.Sort(all)
	return all, nil
}

type closure struct{ seen map[string]bool }

// maxLinks is how many links one path may lead through.
const maxLinks = 40

// add adds a path and everything that it needs. For a file that is merely in an added directory, a missing library is
// not an error, because the file may never be used.
func (c *closure) add(p string, needed bool) error {
	resolved, err := c.resolve(p)
	if err != nil || c.seen[resolved] {
		return err
	}
	c.seen[resolved] = true
	info, err := os.Stat(resolved)
	if err != nil {
		return err
	}
	if info.IsDir() {
		entries, err := os.ReadDir(resolved)
		if err != nil {
			return err
		}
		for _, e := range entries {
			if err := c.add(filepath.Join(resolved, e.Name()), false); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err // a dangling link is not an error
			}
		}
		return nil
	}
	return c.libraries(resolved, needed)
}

// resolve adds the symbolic links in a path, and returns the resolved path.
func (c *closure) resolve(p string) (string, error) {
	for range maxLinks {
		at, rest := "/", strings.Split(strings.Trim(filepath.Clean(p), "/"), "/")
		link := false
		for i, part := range rest {
			at = filepath.Join(at, part)
			target, err := os.Readlink(at)
			if err != nil {
				if _, statErr := os.Lstat(at); statErr != nil {
					return "", statErr
				}
				continue // not a link
			}
			c.seen[at] = true
			if !filepath.IsAbs(target) {
				target = filepath.Join(filepath.Dir(at), target)
			}
			p, link = filepath.Join(append([]string{target}, rest[i+1:]...)...), true
			break
		}
		if !link {
			return filepath.Clean(p), nil
		}
	}
	return "", errors.New("too many links")
}

// libraryDirs returns the library search path of Debian, Fedora and Alpine.
func libraryDirs() []string {
	dirs := []string{"/lib64", "/usr/lib64", "/lib", "/usr/lib", "/usr/local/lib"}
	for _, pattern := range []string{"/lib/*-linux-gnu*", "/usr/lib/*-linux-gnu*", "/usr/local/lib/*-linux-gnu*"} {
		more, _ := filepath.Glob(pattern) // the pattern is well-formed
		dirs = append(more, dirs...)
	}
	return dirs
}

// libraries adds the loader and the shared libraries of an ELF file.
func (c *closure) libraries(p string, needed bool) error {
	f, err := elf.Open(p)
	if err != nil {
		return nil //nolint:nilerr // not an ELF file
	}
	defer f.Close()
	var dirs []string
	for _, tag := range []elf.DynTag{elf.DT_RPATH, elf.DT_RUNPATH} {
		list, _ := f.DynString(tag) // the tag is optional
		for _, d := range list {
			for dir := range strings.SplitSeq(d, ":") {
				dirs = append(dirs, strings.ReplaceAll(dir, "$ORIGIN", filepath.Dir(p)))
			}
		}
	}
	for _, prog := range f.Progs {
		if prog.Type != elf.PT_INTERP {
			continue
		}
		name := make([]byte, prog.Filesz)
		if _, err := prog.ReadAt(name, 0); err != nil {
			return err
		}
		if err := c.add(strings.TrimRight(string(name), "\x00"), needed); err != nil {
			return fmt.Errorf("interpreter: %w", err)
		}
	}
	names, err := f.ImportedLibraries()
	if err != nil {
		return err
	}
	for _, name := range names {
		err := c.library(name, append(dirs, libraryDirs()...), f.Class)
		if err != nil && needed {
			return fmt.Errorf("library %s: %w", name, err)
		}
	}
	return nil
}

func (c *closure) library(name string, dirs []string, class elf.Class) error {
	for _, dir := range dirs {
		f, err := elf.Open(filepath.Join(dir, name))
		if err != nil {
			continue
		}
		_ = f.Close() // it was only read
		if f.Class == class {
			return c.add(filepath.Join(dir, name), true)
		}
	}
	return fs.ErrNotExist
}
