package programs

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// This file asks the go command what a program is made of. Build tags, replace directives, workspaces and vendor
// directories therefore mean what they mean to "go build".

// A listedPackage is what "go list" says about a package.
type listedPackage struct {
	Dir, ImportPath, Name string
	Module                *listedModule // nil in the standard library

	GoFiles, CgoFiles, IgnoredGoFiles, IgnoredOtherFiles, EmbedFiles []string
	CFiles, CXXFiles, FFiles, HFiles, SFiles, SysoFiles              []string
}

const listedFields = "Dir,ImportPath,Name,Module,GoFiles,CgoFiles,IgnoredGoFiles,IgnoredOtherFiles,EmbedFiles," +
	"CFiles,CXXFiles,FFiles,HFiles,SFiles,SysoFiles"

type listedModule struct {
	Path, Version, Dir, GoVersion string
	Main                          bool
	Replace                       *listedModule
}

// listPackages returns the dependencies of the package that ends args, and then that package.
func (t toolchain) listPackages(
	ctx context.Context, arch string, progress io.Writer, args ...string,
) ([]listedPackage, error) {
	args = slices.Concat([]string{"list", "-deps", "-json=" + listedFields}, t.selection(), args)
	out, err := t.forNodes(arch).run(ctx, progress, args...)
	if err != nil {
		return nil, err
	}
	var all []listedPackage
	for d := json.NewDecoder(bytes.NewReader(out)); d.More() || len(all) == 0; {
		var p listedPackage
		if err := d.Decode(&p); err != nil {
			return nil, fmt.Errorf("the output of go list: %w", err)
		}
		all = append(all, p)
	}
	return all, nil
}

// inModule returns the package's directory in its module, with slashes.
func (p listedPackage) inModule() string {
	return path.Join(".", strings.TrimPrefix(p.ImportPath, p.Module.Path))
}

// vendored reports whether a package is in a vendor directory, and not with the rest of its module.
func (p listedPackage) vendored() bool {
	return !p.Module.Main && strings.HasSuffix(filepath.ToSlash(p.Dir), "/vendor/"+p.ImportPath)
}

// editable reports whether a package can change without a change of its version.
func (p listedPackage) editable() bool { return p.vendored() || p.Module.local() }

// local reports whether a module is a directory of the user, and not a release.
func (m *listedModule) local() bool { return m.Main || m.Replace != nil && m.Replace.Version == "" }

// A sourcePackage is a package of a program, independent of where its module is.
type sourcePackage struct {
	Module string
	Dir    string // in the module, with slashes
	// Files are the Go files that are compiled, sorted. Those that the program also embeds are in Embedded instead. They
	// must stay as they are, because the program can read them.
	Files, Embedded []string
}

// sourcePackages returns the packages of a program that are outside the standard library.
func sourcePackages(listed []listedPackage) (all []sourcePackage) {
	embedded := map[string]bool{}
	for _, p := range listed {
		for _, name := range p.EmbedFiles {
			embedded[filepath.Join(p.Dir, name)] = true
		}
	}
	for _, p := range listed {
		if p.Module == nil {
			continue
		}
		s := sourcePackage{Module: p.Module.Path, Dir: p.inModule()}
		for _, name := range slices.Sorted(slices.Values(slices.Concat(p.GoFiles, p.CgoFiles))) {
			if embedded[filepath.Join(p.Dir, name)] {
				s.Embedded = append(s.Embedded, name)
			} else {
				s.Files = append(s.Files, name)
			}
		}
		all = append(all, s)
	}
	return all
}

// copied returns the path of one of the package's files in the copy of its module, below root.
func (p sourcePackage) copied(root, file string) string {
	return filepath.Join(root, filepath.FromSlash(path.Join(copyDir(p.Module), p.Dir, file)))
}

// fullName returns the name of one of the package's files, as in a stack trace.
func (p sourcePackage) fullName(file string) string { return path.Join(p.Module, p.Dir, file) }
