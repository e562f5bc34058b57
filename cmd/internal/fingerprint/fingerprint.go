// Package fingerprint identifies the files that a run depends on by their content, wherever they are checked out.
package fingerprint

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// Facts map a short name, such as "accept known.yaml", to a version or a hash.
type Facts map[string]string

// missing is the hash of a file that does not exist. The run that needs the file reports that.
const missing = "missing"

// Add records the hash of a path. Different files get different keys, unless their content is the same.
func (f Facts) Add(kind, path, hash string) {
	name := filepath.Clean(path)
	if filepath.IsAbs(path) {
		name = filepath.Base(path) + "@" + hash // the directory differs between machines
		if relative, ok := inWorkingDir(path); ok {
			name = relative
		}
	}
	f[kind+" "+name] = hash
}

func inWorkingDir(path string) (relative string, ok bool) {
	dir, err := os.Getwd()
	if err != nil {
		return "", false
	}
	relative, err = filepath.Rel(dir, path)
	return relative, err == nil && filepath.IsLocal(relative)
}

// AddFile records the content of a file, or of the files directly in a directory.
func (f Facts) AddFile(kind, path string) error {
	hash, err := hashPath(path)
	if err != nil {
		return fmt.Errorf("%s: %w", kind, err)
	}
	f.Add(kind, path, hash)
	return nil
}

func hashPath(path string) (string, error) {
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return missing, nil
	case err != nil:
		return "", err
	case info.IsDir():
		return hashDir(path)
	case !info.Mode().IsRegular(): // reading a pipe would take its content from the run
		return "not a regular file", nil
	}
	return hashFile(path)
}

func hashDir(dir string) (string, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return "", err
	}

	var listing []byte
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		if !isRegular(path) {
			continue
		}
		hash, err := hashFile(path)
		if errors.Is(err, fs.ErrPermission) { // such as a private key, which the run cannot read either
			continue
		}
		if err != nil {
			return "", err
		}
		listing = fmt.Appendf(listing, "%q %s\n", e.Name(), hash)
	}
	return fmt.Sprintf("%.8x", sha256.Sum256(listing)), nil
}

func hashFile(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()

	sum := sha256.New()
	if _, err := io.Copy(sum, file); err != nil {
		return "", err
	}
	return fmt.Sprintf("%.8x", sum.Sum(nil)), nil
}

func isRegular(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}
