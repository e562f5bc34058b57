package targetset

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"

	"github.com/sunder-dev/sunder/cmd/internal/suggest"
	"github.com/sunder-dev/sunder/docs/examples"
	"github.com/sunder-dev/sunder/harness/target"
)

// ExamplePrefix begins the name of a built-in file.
const ExamplePrefix = "example:"

// ErrExampleNotInstalled means that a built-in target file is correct, but its programs are missing.
var ErrExampleNotInstalled = errors.New("the first lines of this file say what to install")

// describeExample is [Set].Describe for a built-in target file.
func (s Set) describeExample(example string) (name string, entry target.Entry, err error) {
	files, _ := fs.Glob(examples.Files, "*/*.yaml") // the pattern is valid
	known := map[string]string{}
	for _, file := range files {
		if path.Dir(file) != flagExamples {
			known[strings.TrimSuffix(path.Base(file), ".yaml")] = file
		}
	}
	file, err := suggest.Find("example", known, example)
	if err != nil {
		return "", entry, err
	}
	dir, err := unpack(examples.Files)
	if err != nil {
		return "", entry, fmt.Errorf("unpack the examples: %w", err)
	}
	name, entry, err = s.Describe(filepath.Join(dir, file))
	if errors.Is(err, exec.ErrNotFound) || errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("%w; %w", err, ErrExampleNotInstalled)
	}
	return name, entry, err
}

// flagExamples is the directory of the built-in files that are not target files.
const flagExamples = "deployment"

// ResolveExample returns the value of a suite's flag, with the path of a built-in file in place of each "example:FILE".
func ResolveExample(flag, value string) (string, error) {
	if flag != "server-config" && flag != "accept" {
		return value, nil
	}
	paths := strings.Split(value, ",")
	for i, name := range paths {
		file, ok := strings.CutPrefix(name, ExamplePrefix)
		if !ok {
			continue
		}
		dir, err := unpack(examples.Files)
		if err != nil {
			return "", fmt.Errorf("unpack the examples: %w", err)
		}
		paths[i] = filepath.Join(dir, flagExamples, file)
	}
	return strings.Join(paths, ","), nil
}

// unpack returns a directory with a copy of files in the user's cache. Its name depends on their contents, so that
// different releases can run at the same time.
func unpack(files fs.FS) (dir string, err error) {
	sum := sha256.New()
	err = fs.WalkDir(files, ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		text, err := fs.ReadFile(files, name)
		fmt.Fprintf(sum, "%q %q\n", name, text)
		return err
	})
	cache, cacheErr := os.UserCacheDir()
	if err = errors.Join(err, cacheErr); err != nil {
		return "", err
	}
	dir = filepath.Join(cache, "sunder", "examples", fmt.Sprintf("%.6x", sum.Sum(nil)))
	if _, err := os.Stat(dir); err == nil {
		return dir, nil
	}
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return "", err
	}
	partial, err := os.MkdirTemp(filepath.Dir(dir), "partial-")
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(partial)) }()
	if err := os.CopyFS(partial, files); err != nil {
		return "", err
	}
	if err := os.Rename(partial, dir); err != nil && !errors.Is(err, fs.ErrExist) { // another run may have been faster
		return "", err
	}
	return dir, nil
}
