package programs

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
)

// A ChangedFile is a Go file of a program that differs between two checkouts.
type ChangedFile struct {
	// Name is as in a stack trace, and Path is its place in the working tree.
	Name, Path string
	// Before is empty if the file is new.
	Before, After []byte
}

// ChangedFiles returns the files of the recipe's [Checkout] that differ in another. It fails if the trees share a
// package. If the other tree uses a release of a module that this one has replaced, it compares with that release.
func (r Recipe) ChangedFiles(base *Checkout) (changed []ChangedFile, err error) {
	now, err := r.Checkout.snapshot()
	if err != nil {
		return nil, err
	}
	before, err := base.snapshot()
	if err != nil {
		return nil, err
	}
	for _, dir := range r.Checkout.read {
		if slices.Contains(base.read, dir) {
			return nil, fmt.Errorf("the base is built from %s too, so a change there would go unnoticed; it needs its own copy",
				dir)
		}
	}

	for _, p := range now.Packages {
		for _, name := range p.Files {
			f := ChangedFile{Name: p.fullName(name), Path: filepath.Join(r.Checkout.dirs[p.fullName(".")], name)}
			if f.After, err = os.ReadFile(p.copied(now.path("."), name)); err != nil {
				return nil, err
			}
			old := p.copied(before.path("."), name)
			if dir, ok := base.dirs[p.fullName(".")]; ok && !slices.Contains(before.Copied, p.Module) {
				old = filepath.Join(dir, name)
			}
			if f.Before, err = os.ReadFile(old); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return nil, err
			}
			if !bytes.Equal(f.Before, f.After) {
				changed = append(changed, f)
			}
		}
	}
	return changed, nil
}

// ChangedFailpoints returns the names of the failpoints in the result of [Recipe.ChangedFiles].
func (r Recipe) ChangedFailpoints(base *Checkout) (names []string, err error) {
	r, now, err := r.resolved()
	if err != nil {
		return nil, err
	}
	changed, err := r.ChangedFiles(base)
	if err != nil {
		return nil, err
	}
	for _, p := range now.Packages {
		if !slices.ContainsFunc(changed, func(c ChangedFile) bool { return path.Dir(c.Name) == p.fullName(".") }) {
			continue
		}
		files, _, err := r.rewritten(now.path("."), p)
		if err != nil {
			return nil, err
		}
		for _, f := range files {
			if slices.ContainsFunc(changed, func(c ChangedFile) bool { return c.Name == f.name }) {
				for _, point := range f.points {
					names = append(names, point.Name)
				}
			}
		}
	}
	return names, nil
}
