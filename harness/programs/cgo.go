package programs

import (
	"errors"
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
		root, to := p.moduleRoot()
		err := fs.WalkDir(os.DirFS(root), ".", func(name string, d fs.DirEntry, err error) error {
			switch {
			case err != nil: // what the user cannot read, the compiler cannot either
				return fs.SkipDir
			case d.IsDir() && name != "." && strings.HasPrefix(d.Name(), "."):
				return fs.SkipDir
			case d.IsDir() || !slices.Contains(nativeExtensions, path.Ext(name)):
				return nil
			}
			from := filepath.Join(root, name)
			if info, err := os.Stat(from); err != nil || !info.Mode().IsRegular() {
				return nil //nolint:nilerr // a link to nothing or to a directory is no source
			}
			if err := files.read(path.Join(to, name), from); !errors.Is(err, fs.ErrPermission) {
				return err
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return files, nil
}

// moduleRoot returns the directory of a package's module, and the path of its copy in a snapshot.
func (p listedPackage) moduleRoot() (dir, copied string) {
	if p.vendored() { // the module has no directory of its own in the output of "go list"
		return strings.TrimSuffix(p.Dir, filepath.FromSlash("/"+p.inModule())), copyDir(p.Module.Path)
	}
	below := filepath.ToSlash(strings.TrimPrefix(p.Dir, p.Module.Dir))
	root := strings.TrimSuffix("/"+p.inModule(), below) // see [renameUnrequirable]
	return p.Module.Dir, path.Join(copyDir(p.Module.Path), root)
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
