package programs

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/prose"
)

// nativeExtensions mark the files that C code, assembly and the linker may refer to. The go command does not know which
// of them a package uses, unless they are sources in its own directory.
var nativeExtensions = []string{
	".a", ".c", ".cc", ".cpp", ".cxx", ".def", ".h", ".hh", ".hpp", ".hxx", ".inc", ".inl", ".ld", ".o", ".s", ".S",
}

// nativeFiles returns such files of each editable module that has C or assembly, by their paths in a snapshot.
func nativeFiles(packages []listedPackage) (fileSet, error) {
	files := fileSet{}
	done := map[string]bool{}
	for _, p := range packages {
		hasNativeCode := len(p.CgoFiles)+len(p.SFiles) > 0
		if !hasNativeCode || !p.editable() || done[p.Module.Path] {
			continue
		}
		done[p.Module.Path] = true
		// A vendored module has no directory of its own in the output of "go list".
		root := filepath.Clean(strings.TrimSuffix(p.Dir, filepath.FromSlash("/"+p.inModule())))
		err := fs.WalkDir(os.DirFS(root), ".", func(name string, d fs.DirEntry, err error) error {
			switch {
			case err != nil: // what the user cannot read, the compiler cannot either
				return fs.SkipDir
			case d.IsDir() && name != "." && strings.HasPrefix(d.Name(), "."):
				return fs.SkipDir
			case d.IsDir() || !slices.Contains(nativeExtensions, path.Ext(name)):
				return nil
			}
			return files.read(path.Join(copyDir(p.Module.Path), name), filepath.Join(root, name))
		})
		if err != nil {
			return nil, err
		}
	}
	return files, nil
}

// withNativeFiles makes a hash of [nativeFiles] part of the keys of Go's build cache, which would not notice a change
// of a file that C code includes from another directory.
func (t toolchain) withNativeFiles(hash string) toolchain {
	if hash == "" {
		return t
	}
	return t.with("CGO_CPPFLAGS=" + t.cppFlags + " -DSUNDER_NATIVE_FILES=" + hash)
}

// cgoPackages returns the import paths of the packages outside the standard library that use cgo.
func cgoPackages(packages []listedPackage) (paths []string) {
	for _, p := range packages {
		if p.Module != nil && len(p.CgoFiles) > 0 {
			paths = append(paths, p.ImportPath)
		}
	}
	return paths
}

// cgoAdvice is for a program that is built without cgo, although some of its packages use it.
func cgoAdvice(packages []string) string {
	return `the build leaves out the files that import "C" in ` + prose.List(packages) +
		`; to include them, set "cgo: true" under build in the target file`
}
