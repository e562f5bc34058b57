// Package outdir keeps commands from replacing files that are not theirs.
package outdir

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// CheckFree returns an error if a directory has a file with one of the names. A command calls it before it writes
// anything, with the names of its outputs, unless the directory has an earlier result of that command.
func CheckFree(dir string, names ...string) error {
	for _, name := range names {
		path := filepath.Join(dir, name)
		if _, err := os.Lstat(path); err == nil {
			return fmt.Errorf("this command would replace %s; move that file, or use another directory", path)
		}
	}
	return nil
}

// CheckNotInput returns an error if an output file is the input under any name, or an existing file in the input
// directory. The input "-" is standard input.
func CheckNotInput(out, input string) error {
	written, err := os.Stat(out)
	if err != nil || !written.Mode().IsRegular() {
		return nil //nolint:nilerr // there is nothing to lose, and the write reports any other problem
	}

	isInput := false
	note := func(info fs.FileInfo, err error) { isInput = isInput || err == nil && os.SameFile(info, written) }
	if input == "-" {
		note(os.Stdin.Stat())
	} else if root, err := filepath.EvalSymlinks(input); err == nil { // such as runs/latest
		_ = filepath.WalkDir(root, func(path string, _ fs.DirEntry, _ error) error { // it skips what it cannot read
			note(os.Stat(path))
			return nil
		})
	}
	if isInput {
		return fmt.Errorf("%s is part of this command's input; choose another file", out)
	}
	return nil
}

// Unlink removes the link "latest" beside a run's directory, if it leads to that run.
func Unlink(run string) {
	link := filepath.Join(filepath.Dir(run), "latest")
	if name, _ := os.Readlink(link); name == filepath.Base(run) {
		_ = os.Remove(link) // it is only a convenience
	}
}
