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
//	json reports: schema summary ...   all fields of an unexported or unnamed type
//	route reports: GET /api/live
//
// Lines of the last two kinds name only the top-level directory, because such code may be renamed or moved. Files that
// skip accepts, and tests, are left out. A type that has moved is also listed under the alias that it left behind.
func Formats(source fs.FS, skip func(path string) bool) (string, error) {
	var lines []string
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
		lines = append(lines, formatsOf(file, path.Dir(name))...)
		files[path.Dir(name)] = append(files[path.Dir(name)], file)
		return nil
	})
	if err != nil {
		return "", fmt.Errorf("listing formats: %w", err)
	}
	return Listing(append(lines, aliasFormats(files)...)), nil
}

// aliasFormats lists the fields of structs under their exported aliases.
func aliasFormats(files map[string][]*ast.File) (lines []string) {
	structs, aliases := map[string]*ast.StructType{}, map[string]string{} // by directory.Name
	for dir, inDir := range files {
		for _, file := range inDir {
			for n := range ast.Preorder(file) {
				spec, ok := n.(*ast.TypeSpec)
				if !ok || !spec.Name.IsExported() {
					continue
				}
				name := dir + "." + spec.Name.Name
				switch to := spec.Type.(type) {
				case *ast.StructType:
					structs[name] = to
				case *ast.Ident:
					aliases[name] = dir + "." + to.Name
				case *ast.SelectorExpr:
					aliases[name] = importedAs(file, to.X.(*ast.Ident).Name) + "." + to.Sel.Name
				}
				if !spec.Assign.IsValid() || isInternal(dir) {
					delete(aliases, name)
				}
			}
		}
	}
	for alias, to := range aliases {
		for to != "" && structs[to] == nil { // remove the module's path
			_, to, _ = strings.Cut(to, "/")
		}
		if to == "" {
			continue
		}
		for _, encoding := range encodings {
			for _, key := range keysOf(structs[to], encoding) {
				lines = append(lines, encoding+" "+alias+": "+key)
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

func formatsOf(file *ast.File, dir string) (lines []string) {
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
