package compat

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/ast/astutil"
	"golang.org/x/tools/txtar"
)

// Incompatible compares two results of [Module.API], and returns the changes that can break a program, in apidiff's
// words: "./harness.Run: removed".
//
// apidiff follows an alias only within a package, so it would report every type that has moved. Each listing is
// therefore merged into one package first. A moved type is then merely a renamed one, and apidiff compares its fields
// and methods as usual.
func (m *Module) Incompatible(released, current string) ([]string, error) {
	merger := &merger{module: m}
	before, oldPaths, err := merger.merge(released)
	if err != nil {
		return nil, fmt.Errorf("the released API: %w", err)
	}
	after, newPaths, err := merger.merge(current)
	if err != nil {
		return nil, fmt.Errorf("the current API: %w", err)
	}
	var changes []string
	removed := slices.DeleteFunc(without(oldPaths, newPaths), isInternal)
	for _, path := range removed {
		changes = append(changes, "package "+path+": removed")
	}
	for _, c := range apidiff.Changes(before, after).Changes {
		if c.Compatible || mergedField.MatchString(c.Message) {
			continue
		}
		if message, path := merger.unmerge(c.Message); !slices.Contains(removed, path) {
			changes = append(changes, message)
		}
	}
	slices.Sort(changes)
	return slices.Compact(changes), nil
}

// A merger turns the packages of a listing into one. It keeps their names apart by a suffix, the package's index in
// paths: harness.Run may become Run__3. Names of internal packages also get the prefix "_". That makes them unexported,
// so they may change as long as the public packages behave the same.
type merger struct {
	module *Module
	paths  []string
}

var (
	mergedName = regexp.MustCompile(`_?(\w+)__(\d+)`)
	// mergedField matches a change of a field that only merging has named; see [keepEmbeddedNames].
	mergedField = regexp.MustCompile(`^[^:]*\.\w+__\d+: `)
)

func (m *merger) name(path, name string) string {
	if !slices.Contains(m.paths, path) {
		m.paths = append(m.paths, path)
	}
	if isInternal(path) {
		name = "_" + name
	}
	return name + "__" + strconv.Itoa(slices.Index(m.paths, path))
}

// unmerge restores the names in a message of apidiff, and returns the package of its subject.
func (m *merger) unmerge(message string) (restored, path string) {
	if name := mergedName.FindStringSubmatch(message); name != nil {
		i, _ := strconv.Atoi(name[2])
		path = m.paths[i]
	}
	restored = mergedName.ReplaceAllString(message, "$1")
	if dir, ok := strings.CutPrefix(path, m.module.path+"/"); ok {
		restored = "./" + dir + "." + restored
	}
	return restored, path
}

// merge type-checks a listing as one package, against today's dependencies. It also returns the listed import paths.
func (m *merger) merge(api string) (merged *types.Package, paths []string, err error) {
	var files []*ast.File
	for _, f := range txtar.Parse([]byte(api)).Files {
		file, err := parser.ParseFile(m.module.fset, f.Name, f.Data, parser.SkipObjectResolution)
		if err != nil {
			return nil, nil, fmt.Errorf("parsing the listing: %w", err)
		}
		m.rename(file, f.Name)
		files, paths = append(files, file), append(paths, f.Name)
	}
	if len(files) == 0 {
		return nil, nil, errors.New("the listing has no packages")
	}
	config := types.Config{Importer: m.module.compiled, IgnoreFuncBodies: true}
	merged, err = config.Check(m.module.path, m.module.fset, files, nil)
	if err != nil {
		return nil, nil, fmt.Errorf("type-checking the listing: %w", err)
	}
	return merged, paths, nil
}

// rename gives the package-level names of the module their merged form, in the listing of one package.
func (m *merger) rename(file *ast.File, path string) {
	declared, imported := map[string]bool{}, map[string]string{}
	file.Decls = slices.DeleteFunc(file.Decls, func(decl ast.Decl) bool {
		if f, ok := decl.(*ast.FuncDecl); ok {
			if f.Recv == nil {
				f.Name.Name = m.name(path, f.Name.Name)
			}
			return false
		}
		switch spec := decl.(*ast.GenDecl).Specs[0].(type) { // a listing has no groups
		case *ast.ValueSpec:
			spec.Names[0].Name = m.name(path, spec.Names[0].Name)
		case *ast.TypeSpec:
			declared[spec.Name.Name] = true
			spec.Name.Name = m.name(path, spec.Name.Name)
		case *ast.ImportSpec:
			imported[spec.Name.Name] = stringOf(spec.Path)
			return m.module.owns(stringOf(spec.Path))
		}
		return false
	})
	file.Name.Name = "merged"
	astutil.Apply(file, nil, func(c *astutil.Cursor) bool {
		switch n := c.Node().(type) {
		case *ast.SelectorExpr:
			if from := imported[n.X.(*ast.Ident).Name]; m.module.owns(from) {
				c.Replace(ast.NewIdent(m.name(from, n.Sel.Name)))
			}
		case *ast.Ident:
			if isMember := slices.Contains([]string{"Name", "Names", "Sel"}, c.Name()); declared[n.Name] && !isMember {
				n.Name = m.name(path, n.Name)
			}
		case *ast.StructType:
			keepEmbeddedNames(n)
		}
		return true
	})
}

// keepEmbeddedNames adds a plain field for each embedded one, under the name that it had before merging. Programs
// select an embedded field by that name, so its type may move to another package, but must not be renamed.
func keepEmbeddedNames(s *ast.StructType) {
	for _, field := range s.Fields.List {
		name := mergedName.FindStringSubmatch(types.ExprString(field.Type))
		if len(field.Names) == 0 && name != nil && token.IsExported(name[1]) {
			s.Fields.List = append(s.Fields.List, &ast.Field{Names: []*ast.Ident{ast.NewIdent(name[1])}, Type: field.Type})
		}
	}
}
