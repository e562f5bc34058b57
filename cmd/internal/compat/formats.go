package compat

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// Formats lists the JSON and YAML fields and the HTTP routes in Go source, as sorted lines:
//
//	json reports.Suite: name           a field of an exported type
//	json reports: schema summary ...   all fields of an unexported or unnamed type, and those that it embeds
//	route reports: GET /api/live
//
// Lines of the last two kinds name only the top-level directory, because such code may be renamed or moved. Files that
// skip accepts, and tests, are left out. A type that has moved is also listed under the alias that it left behind.
func Formats(source fs.FS, skip func(path string) bool) (string, error) {
	files := map[string][]*ast.File{} // by directory
	err := fs.WalkDir(source, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && name != "." && (skip(name) || d.Name() == "testdata" || d.Name()[0] == '.'):
			return fs.SkipDir
		case skip(name) || path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go"):
			return nil
		}
		text, err := fs.ReadFile(source, name)
		if err != nil {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		files[path.Dir(name)] = append(files[path.Dir(name)], file)
		return nil
	})
	if err != nil {
		return "", fmt.Errorf("listing formats: %w", err)
	}

	all := structsOf(files)
	lines := aliasFormats(files, all)
	for dir, inDir := range files {
		for _, file := range inDir {
			lines = append(lines, formatsOf(file, dir, all)...)
		}
	}
	return Listing(lines), nil
}

// A declaration is a struct type in its file.
type declaration struct {
	*ast.StructType
	file *ast.File
	dir  string
}

// structs has the named struct types by directory.Name.
type structs map[string]declaration

func structsOf(files map[string][]*ast.File) structs {
	all := structs{}
	for dir, inDir := range files {
		for _, file := range inDir {
			for n := range ast.Preorder(file) {
				if spec, ok := n.(*ast.TypeSpec); ok {
					if s, ok := spec.Type.(*ast.StructType); ok {
						all[dir+"."+spec.Name.Name] = declaration{s, file, dir}
					}
				}
			}
		}
	}
	return all
}

// find returns the struct that an expression in a file names, if any.
func (all structs) find(name ast.Expr, file *ast.File, dir string) (d declaration, ok bool) {
	var key string
	switch name := name.(type) {
	case *ast.Ident:
		key = dir + "." + name.Name
	case *ast.SelectorExpr:
		key = importedAs(file, name.X.(*ast.Ident).Name) + "." + name.Sel.Name
	}
	for ; key != "" && !ok; _, key, _ = strings.Cut(key, "/") { // remove the module's path
		d, ok = all[key]
	}
	return d, ok
}

// promoted returns the JSON keys that a struct has through the structs that it embeds.
func (all structs) promoted(d declaration) (keys []string) {
	for _, field := range d.Fields.List {
		if embedded, ok := all.find(field.Type, d.file, d.dir); ok && field.Names == nil && field.Tag == nil {
			keys = slices.Concat(keys, keysOf(embedded.StructType, "json"), all.promoted(embedded))
		}
	}
	return keys
}

// aliasFormats lists the fields of structs under their exported aliases.
func aliasFormats(files map[string][]*ast.File, all structs) (lines []string) {
	for dir, inDir := range files {
		for _, file := range inDir {
			for n := range ast.Preorder(file) {
				spec, ok := n.(*ast.TypeSpec)
				if !ok || !spec.Name.IsExported() || !spec.Assign.IsValid() || isInternal(dir) {
					continue
				}
				to, ok := all.find(spec.Type, file, dir)
				for i := 0; ok && i < len(encodings); i++ {
					for _, key := range keysOf(to.StructType, encodings[i]) {
						lines = append(lines, encodings[i]+" "+dir+"."+spec.Name.Name+": "+key)
					}
				}
			}
		}
	}
	return lines
}

// importedAs returns the path of the package that a file knows by this name.
func importedAs(file *ast.File, name string) string {
	for _, spec := range file.Imports {
		if imported := stringOf(spec.Path); spec.Name.String() == name || spec.Name == nil && path.Base(imported) == name {
			return imported
		}
	}
	return ""
}

var encodings = []string{"json", "yaml"}

func formatsOf(file *ast.File, dir string, all structs) (lines []string) {
	tree, _, _ := strings.Cut(dir, "/")
	if strings.HasPrefix(dir, "harness/fleet/ssh") {
		tree = "cmd" // where the releases list the hosts file
	}
	exported := map[ast.Expr]string{}
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.TypeSpec:
			if n.Name.IsExported() && !isInternal(dir) {
				exported[n.Type] = dir + "." + n.Name.Name
			}
		case *ast.StructType:
			for _, encoding := range encodings {
				keys := keysOf(n, encoding)
				if name, ok := exported[n]; ok {
					for _, key := range keys {
						lines = append(lines, encoding+" "+name+": "+key)
					}
				} else if len(keys) > 0 {
					if encoding == "json" {
						keys = slices.Concat(keys, all.promoted(declaration{n, file, dir}))
						keys = slices.Compact(slices.Sorted(slices.Values(keys)))
					}
					lines = append(lines, encoding+" "+tree+": "+strings.Join(keys, " "))
				}
			}
		case *ast.CallExpr:
			if pattern, ok := routeOf(n); ok {
				lines = append(lines, "route "+tree+": "+pattern)
			}
		}
		return true
	})
	return lines
}

// keysOf returns the sorted keys of a struct in an encoding, or none if no field has a tag for it.
func keysOf(s *ast.StructType, encoding string) (keys []string) {
	tagged := false
	for _, field := range s.Fields.List {
		tag, ok := reflect.StructTag(stringOf(field.Tag)).Lookup(encoding)
		tagged = tagged || ok
		switch key, _, _ := strings.Cut(tag, ","); key {
		case "-":
		case "":
			for _, name := range field.Names {
				if name.IsExported() {
					keys = append(keys, name.Name)
				}
			}
		default:
			keys = append(keys, key)
		}
	}
	if !tagged {
		return nil
	}
	slices.Sort(keys)
	return keys
}

// routeOf returns the pattern of a call such as mux.HandleFunc("GET /status", ...).
func routeOf(call *ast.CallExpr) (pattern string, ok bool) {
	method, ok := call.Fun.(*ast.SelectorExpr)
	if !ok || method.Sel.Name != "Handle" && method.Sel.Name != "HandleFunc" || len(call.Args) != 2 {
		return "", false
	}
	literal, _ := call.Args[0].(*ast.BasicLit)
	pattern = stringOf(literal)
	return pattern, strings.Contains(pattern, "/")
}

// stringOf returns the value of a string literal, and "" for anything else.
func stringOf(literal *ast.BasicLit) string {
	if literal == nil {
		return ""
	}
	text, _ := strconv.Unquote(literal.Value)
	return text
}

// MissingFormats returns the lines of a released result of [Formats] that the current one does not cover. A struct
// that has gained fields still covers its former line.
func MissingFormats(released, current string) []string {
	return slices.DeleteFunc(Missing(released, current), func(line string) bool {
		owner, keys, _ := strings.Cut(line, ": ")
		return slices.ContainsFunc(Lines(current), func(other string) bool {
			more, ok := strings.CutPrefix(other, owner+": ")
			return ok && len(without(strings.Fields(keys), strings.Fields(more))) == 0
		})
	})
}
