//go:build unix

package process

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"

	"github.com/sunder-dev/sunder/harness/node"
)

// pageSize is the unit of damage.
const pageSize = 4096

var errNoFiles = errors.New("it has stored nothing")

// Damage implements [node.Corruptible].
func (p *Node) Damage(how node.Damage, r *rand.Rand) (what string, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.running() {
		return "", errors.New("the files of a running node cannot be damaged")
	}
	files, err := written(p.spec.DataDir)
	files = slices.DeleteFunc(files, func(f writtenFile) bool { // they are rewritten at each start
		return p.spec.Files[f.name] != ""
	})
	switch {
	case err != nil:
		return "", err
	case len(files) == 0:
		return "", errNoFiles
	}
	if err := errors.Join(os.RemoveAll(p.copies()), copyAll(p.spec.DataDir, p.copies())); err != nil {
		return "", fmt.Errorf("back up the files: %w", err)
	}
	chosen := files[r.IntN(len(files))]
	f, err := os.OpenFile(filepath.Join(p.spec.DataDir, chosen.name), os.O_RDWR, 0)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	where, err := damage(f, chosen.pages, how, r)
	if err != nil {
		return "", err
	}
	return chosen.name + ": " + where, f.Sync() // or a power failure would undo it
}

// Restore implements [node.Corruptible].
func (p *Node) Restore() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.running() {
		return errors.New("the files of a running node cannot be restored")
	}
	if _, err := os.Stat(p.copies()); errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err := errors.Join(empty(p.spec.DataDir), copyAll(p.copies(), p.spec.DataDir)); err != nil {
		return err
	}
	return os.RemoveAll(p.copies())
}

// Accept implements [node.Corruptible].
func (p *Node) Accept() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return os.RemoveAll(p.copies())
}

// copies returns the directory for the undamaged files. It is outside the data directory, which may be a mount point.
func (p *Node) copies() string { return cmp.Or(p.backup, p.spec.DataDir+".whole") }

// BackUpTo chooses where [Node.Damage] keeps the undamaged files, instead of next to the data directory. Call it before
// the first start.
func (p *Node) BackUpTo(dir string) { p.backup = dir }

// writtenFile is a file and its pages that are not all zeros. The other pages are probably preallocated space.
type writtenFile struct {
	name  string
	pages []int64
}

func written(dir string) (files []writtenFile, err error) {
	err = filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return err
		}
		f, err := os.Open(path)
		if err != nil {
			return err
		}
		defer f.Close()
		var pages []int64
		page, zeros := make([]byte, pageSize), make([]byte, pageSize)
		for i := int64(0); ; i++ {
			n, err := io.ReadFull(f, page)
			if !bytes.Equal(page[:n], zeros[:n]) {
				pages = append(pages, i)
			}
			if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
				break
			}
			if err != nil {
				return err
			}
		}
		if len(pages) > 0 {
			name, err := filepath.Rel(dir, path)
			files = append(files, writtenFile{name, pages})
			return err
		}
		return nil
	})
	return files, err
}

// damage damages one of the given pages of a file, and describes the position.
func damage(f *os.File, pages []int64, how node.Damage, r *rand.Rand) (where string, err error) {
	at := pages[r.IntN(len(pages))] * pageSize
	if how == node.Truncated {
		at = pages[len(pages)-1] * pageSize
	}
	page := make([]byte, pageSize)
	n, err := f.ReadAt(page, at)
	if err != nil && !errors.Is(err, io.EOF) {
		return "", err
	}
	page = page[:n]
	var used []int
	for i, b := range page {
		if b != 0 {
			used = append(used, i)
		}
	}
	i := used[r.IntN(len(used))]
	switch how {
	case node.BitFlipped:
		page[i] ^= 1 << r.IntN(8)
		_, err = f.WriteAt(page[i:i+1], at+int64(i))
		return fmt.Sprintf("a bit of byte %d is flipped", at+int64(i)), err
	case node.PageZeroed:
		clear(page)
		_, err = f.WriteAt(page, at)
		return fmt.Sprintf("%d bytes from %d on are zero", n, at), err
	case node.Truncated:
		return fmt.Sprintf("it ends at byte %d", at+int64(i)), f.Truncate(at + int64(i))
	}
	return "", fmt.Errorf("unknown kind of damage %q", how)
}

// copyAll copies a directory, and syncs the copied files.
func copyAll(from, to string) error {
	if err := os.CopyFS(to, os.DirFS(from)); err != nil {
		return err
	}
	return filepath.WalkDir(to, func(path string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return err
		}
		f, err := os.Open(path)
		if err != nil {
			return err
		}
		return errors.Join(f.Sync(), f.Close())
	})
}

// empty removes the contents of a directory, but not the directory, which may be a mount point.
func empty(dir string) error {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		err = errors.Join(err, os.RemoveAll(filepath.Join(dir, e.Name())))
	}
	return err
}
