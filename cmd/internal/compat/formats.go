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
	var files []sourceFile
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
		files = append(files, sourceFile{file, path.Dir(name)})
		return nil
	})
	if err != nil {
		return "", fmt.Errorf("listing formats: %w", err)
	}

	all := structsOf(files)
	var lines []string
	for _, file := range files {
		lines = append(lines, formatsOf(file, all)...)
	}
	return Listing(lines), nil
}

// A sourceFile is a parsed file in its directory.
type sourceFile struct {
	*ast.File
	dir string
}

// A declaration is a struct type in its file.
type declaration struct {
	*ast.StructType
	file sourceFile
}

// structs has the named struct types by directory.Name.
type structs map[string]declaration

func structsOf(files []sourceFile) structs {
	all := structs{}
	for _, file := range files {
		for n := range ast.Preorder(file.File) {
			if spec, ok := n.(*ast.TypeSpec); ok {
				if s, ok := spec.Type.(*ast.StructType); ok {
					all[file.dir+"."+spec.Name.Name] = declaration{s, file}
				}
			}
		}
	}
	return all
}

// find returns the struct that an expression in a file names, if any.
func (all structs) find(name ast.Expr, file sourceFile) (d declaration, ok bool) {
	var key string
	switch name := name.(type) {
	case *ast.Ident:
		key = file.dir + "." + name.Name
	case *ast.SelectorExpr:
		key = importedAs(file.File, name.X.(*ast.Ident).Name) + "." + name.Sel.Name
	}
	for ; key != "" && !ok; _, key, _ = strings.Cut(key, "/") { // remove the module's path
		d, ok = all[key]
	}
	return d, ok
}

// promoted returns the JSON keys that a struct has through the structs that it embeds.
func (all structs) promoted(d declaration) (keys []string) {
	for _, field := range d.Fields.List {
		if embedded, ok := all.find(field.Type, d.file); ok && field.Names == nil && field.Tag == nil {
			keys = slices.Concat(keys, keysOf(embedded.StructType, "json"), all.promoted(embedded))
		}
	}
	return keys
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

// fieldLines lists the fields of a struct under an exported name, which may be an alias.
func fieldLines(name string, s *ast.StructType) (lines []string) {
	for _, encoding := range []string{"json", "yaml"} {
		for _, key := range keysOf(s, encoding) {
			lines = append(lines, encoding+" "+name+": "+key)
		}
	}
	return lines
}

func formatsOf(file sourceFile, all structs) (lines []string) {
	tree, _, _ := strings.Cut(file.dir, "/")
	if strings.HasPrefix(file.dir, "harness/fleet/ssh") {
		tree = "cmd" // where the releases list the hosts file
	}
	exported := map[ast.Expr]string{}
	ast.Inspect(file.File, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.TypeSpec:
			if n.Name.IsExported() && !isInternal(file.dir) {
				exported[n.Type] = file.dir + "." + n.Name.Name
				if aliased, ok := all.find(n.Type, file); ok && n.Assign.IsValid() {
					lines = append(lines, fieldLines(exported[n.Type], aliased.StructType)...)
				}
			}
		case *ast.StructType:
			if name, ok := exported[n]; ok {
				lines = append(lines, fieldLines(name, n)...)
				break
			}
			if keys := keysOf(n, "json"); len(keys) > 0 {
				keys = slices.Concat(keys, all.promoted(declaration{n, file}))
				slices.Sort(keys)
				lines = append(lines, "json "+tree+": "+strings.Join(slices.Compact(keys), " "))
			}
			if keys := keysOf(n, "yaml"); len(keys) > 0 {
				lines = append(lines, "yaml "+tree+": "+strings.Join(keys, " "))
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
