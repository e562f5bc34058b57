package compat

import (
	"bytes"
	"context"
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"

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
