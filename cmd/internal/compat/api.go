package compat

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/txtar"
)

// Module is a compiled Go module.
type Module struct {
	path     string
	public   []string // import paths of the packages that other modules can import
	fset     *token.FileSet
	compiled types.Importer
}

// Load compiles the module in dir. It reads export data with the standard library, which always understands the
// toolchain that it came with.
func Load(ctx context.Context, dir string) (*Module, error) {
	m := &Module{fset: token.NewFileSet()}
	exports := map[string]string{}
	list := func(pattern string) error {
		const format = "{{.ImportPath}}\t{{.Name}}\t{{.Export}}\t{{with .Module}}{{if .Main}}{{.Path}}{{end}}{{end}}"
		cmd := exec.CommandContext(ctx, "go", "list", "-export", "-deps", "-f", format, pattern)
		var stderr bytes.Buffer
		cmd.Dir, cmd.Stderr = dir, &stderr
		out, err := cmd.Output()
		if err != nil {
			return fmt.Errorf("go list %s: %w: %s", pattern, err, &stderr)
		}
		for line := range strings.Lines(string(out)) {
			f := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
			path, name, export, module := f[0], f[1], f[2], f[3]
			exports[path] = export
			if module != "" && export != "" && name != "main" && !isInternal(path) {
				m.path, m.public = module, append(m.public, path)
			}
		}
		return nil
	}
	if err := list("./..."); err != nil {
		return nil, err
	}
	m.compiled = importer.ForCompiler(m.fset, "gc", func(path string) (io.ReadCloser, error) {
		if exports[path] == "" { // only the API of an earlier release uses it
			if err := list(path); err != nil {
				return nil, err
			}
		}
		return os.Open(exports[path])
	})
	return m, nil
}

func isInternal(path string) bool { return slices.Contains(strings.Split(path, "/"), "internal") }

// owns reports whether an import path belongs to the module.
func (m *Module) owns(path string) bool { return path == m.path || strings.HasPrefix(path, m.path+"/") }

// API returns the exported API as a txtar archive with one file of sorted Go declarations for each package. Unlike
// export data, Go source can be reviewed, and every later toolchain reads it.
func (m *Module) API() (string, error) {
	d := newDeclarations(m.owns)
	for _, path := range m.public {
		pkg, err := m.compiled.Import(path)
		if err != nil {
			return "", fmt.Errorf("importing %s: %w", path, err)
		}
		d.addPackage(pkg)
	}
	archive, err := d.archive()
	if err != nil {
		return "", err
	}
	return string(txtar.Format(archive)), nil
}

// Incompatible compares two results of [Module.API], and returns the changes that can break a program, in apidiff's
// words: "./harness.Run: removed".
func (m *Module) Incompatible(released, current string) ([]string, error) {
	before, err := m.parse(released)
	if err != nil {
		return nil, fmt.Errorf("the released API: %w", err)
	}
	after, err := m.parse(current)
	if err != nil {
		return nil, fmt.Errorf("the current API: %w", err)
	}
	var changes []string
	for _, c := range apidiff.ModuleChanges(before, after).Changes {
		if !c.Compatible {
			changes = append(changes, c.Message)
		}
	}
	slices.Sort(changes)
	return slices.Compact(changes), nil
}

// parse type-checks a result of [Module.API] against today's dependencies.
func (m *Module) parse(api string) (*apidiff.Module, error) {
	l := listingImporter{module: m, sources: map[string][]byte{}, checked: map[string]*types.Package{}}
	files := txtar.Parse([]byte(api)).Files
	if len(files) == 0 {
		return nil, errors.New("the listing has no packages")
	}
	for _, f := range files {
		l.sources[f.Name] = f.Data
	}
	parsed := &apidiff.Module{Path: m.path}
	for _, f := range files {
		pkg, err := l.Import(f.Name)
		if err != nil {
			return nil, err
		}
		parsed.Packages = append(parsed.Packages, pkg)
	}
	return parsed, nil
}

// listingImporter imports the module's own packages from an API listing, and all others from export data.
type listingImporter struct {
	module  *Module
	sources map[string][]byte
	checked map[string]*types.Package
}

// Import implements [types.Importer].
func (l listingImporter) Import(path string) (*types.Package, error) {
	if !l.module.owns(path) {
		return l.module.compiled.Import(path)
	}
	if pkg := l.checked[path]; pkg != nil {
		return pkg, nil
	}
	source, ok := l.sources[path]
	if !ok {
		return nil, fmt.Errorf("the listing has no package %s", path)
	}
	file, err := parser.ParseFile(l.module.fset, path, source, parser.SkipObjectResolution)
	if err != nil {
		return nil, fmt.Errorf("parsing the listing: %w", err)
	}
	config := types.Config{Importer: l, IgnoreFuncBodies: true}
	pkg, err := config.Check(path, l.module.fset, []*ast.File{file}, nil)
	if err != nil {
		return nil, fmt.Errorf("type-checking the listing: %w", err)
	}
	l.checked[path] = pkg
	return pkg, nil
}
