package fieldref

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/doc"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"maps"
	"path"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/sunder-dev/sunder/nemesis"
)

const updateCommand = "go test ./cmd/internal/fieldref -update"

type page struct {
	file, intro string
	sections    []section
}

// A section has the comment of a type, such as "history.Test", and a table. Either may be missing. The fields of a
// struct without a section appear in the table of the struct that contains it.
type section struct {
	heading, typeName string
	table             table
}

type table func(g *generator, pkg string, t *doc.Type) string

type generator struct {
	packages map[string]*doc.Package
	types    map[string]*doc.Type // by qualified name
	links    map[string]string    // to the sections, by the qualified name of their type
	problems []string
}

// load parses packages. It does not check their types, which would take a build of their dependencies.
func load(tree fs.FS, dirs []string, pages []page) (*generator, error) {
	g := &generator{packages: map[string]*doc.Package{}, types: map[string]*doc.Type{}, links: map[string]string{}}
	for _, dir := range dirs {
		pkg, err := parse(tree, dir)
		if err != nil {
			return nil, err
		}
		g.packages[pkg.Name] = pkg
		for _, t := range pkg.Types {
			g.types[pkg.Name+"."+t.Name] = t
		}
	}
	anchor := strings.NewReplacer(" ", "-", ".", "")
	for _, p := range pages {
		for _, s := range p.sections {
			if s.typeName != "" && g.types[s.typeName] == nil {
				return nil, fmt.Errorf("there is no type %s", s.typeName)
			}
			title := strings.ToLower(strings.TrimLeft(s.heading, "# "))
			g.links[s.typeName] = fmt.Sprintf("[%s](%s#%s)", title, p.file, anchor.Replace(title))
		}
	}
	return g, nil
}

func parse(tree fs.FS, dir string) (*doc.Package, error) {
	names, err := fs.Glob(tree, dir+"/*.go")
	if err != nil {
		return nil, err
	}
	positions, files := token.NewFileSet(), make([]*ast.File, len(names))
	for i, name := range names {
		text, err := fs.ReadFile(tree, name)
		if err != nil {
			return nil, err
		}
		if files[i], err = parser.ParseFile(positions, name, text, parser.ParseComments); err != nil {
			return nil, err
		}
	}
	return doc.NewFromFiles(positions, files, dir, doc.AllDecls)
}

func (g *generator) render(p page) string {
	parts := []string{p.intro}
	for _, s := range p.sections {
		parts = append(parts, s.heading)
		pkg, _, _ := strings.Cut(s.typeName, ".")
		t := g.types[s.typeName]
		if t != nil {
			parts = append(parts, g.translate(pkg, t.Name, t.Doc, nil))
		}
		if s.table != nil {
			parts = append(parts, strings.TrimSpace(s.table(g, pkg, t)))
		}
	}
	parts = append(parts, "<!-- Generated from the comments of Go types. To update: "+updateCommand+" -->\n")
	return strings.ReplaceAll(strings.Join(parts, "\n\n"), "("+p.file+"#", "(#")
}

// A field is a field of a struct, or a method that templates can call.
type field struct {
	name, key, comment string
	typ                ast.Expr
}

func definition(t *doc.Type) ast.Expr { return t.Decl.Specs[0].(*ast.TypeSpec).Type }

// fieldsOf returns the fields of a struct that appear in a file.
func fieldsOf(structType ast.Expr) (all []field) {
	for _, f := range structType.(*ast.StructType).Fields.List {
		var tag string
		if f.Tag != nil {
			tag, _ = strconv.Unquote(f.Tag.Value) // the parser has checked it
		}
		key, _, _ := strings.Cut(cmp.Or(reflect.StructTag(tag).Get("yaml"), reflect.StructTag(tag).Get("json")), ",")
		if f.Names == nil {
			panic("embedded fields are not supported: " + types.ExprString(f.Type))
		}
		comment := cmp.Or(f.Doc.Text(), f.Comment.Text())
		for _, name := range f.Names {
			if name.IsExported() && key != "-" {
				all = append(all, field{name.Name, cmp.Or(key, name.Name), comment, f.Type})
				comment = "" // the other names share this row
			}
		}
	}
	return all
}

const tableHead = "| field | type | description |\n| --- | --- | --- |\n"

// fields is the table of a struct that is encoded by its tags.
func fields(g *generator, pkg string, t *doc.Type) string {
	return tableHead + g.rows(pkg, "", fieldsOf(definition(t)))
}

// onlyFields is like fields, for the keys in a list. Keys that share a comment go with the first of them.
func onlyFields(keys string) table { return someFields(keys, true) }

// fieldsExcept is like fields, for the keys that are not in a list.
func fieldsExcept(keys string) table { return someFields(keys, false) }

func someFields(list string, keepListed bool) table {
	return func(g *generator, pkg string, t *doc.Type) string {
		keys := strings.Fields(list)
		var kept []field
		listed := false
		for _, f := range fieldsOf(definition(t)) {
			if f.comment != "" {
				listed = slices.Contains(keys, f.key)
				keys = slices.DeleteFunc(keys, func(key string) bool { return key == f.key })
			}
			if listed == keepListed {
				kept = append(kept, f)
			}
		}
		if len(keys) > 0 {
			g.problems = append(g.problems, fmt.Sprintf("%s: no row of %s begins with %s", pkg, t.Name, keys))
		}
		return tableHead + g.rows(pkg, "", kept)
	}
}

// variables is the table of the data of a template.
func variables(g *generator, pkg string, t *doc.Type) string {
	all := fieldsOf(definition(t))
	for _, m := range t.Methods {
		if ast.IsExported(m.Name) {
			key := m.Name + strings.Repeat(` "NAME"`, m.Decl.Type.Params.NumFields())
			all = append(all, field{m.Name, key, m.Doc, m.Decl.Type.Results.List[0].Type})
		}
	}
	for i := range all {
		all[i].key = "." + all[i].key
	}
	return tableHead + g.rows(pkg, "", all)
}

// eventFields is the table of history.Event, which has its own encoder and no tags.
func eventFields(g *generator, pkg string, t *doc.Type) string {
	all := slices.Concat(fieldsOf(definition(t)), fieldsOf(definition(g.types["history.Stamp"])))
	all = slices.DeleteFunc(all, func(f field) bool { return f.name == "Stamp" || f.name == "ProcessName" })
	for i := range all {
		all[i].key = strings.ToLower(all[i].key)
	}
	return tableHead + g.rows(pkg, "", all)
}

// actions lists the fault actions, and then their settings. Actions with the same settings share their rows.
func actions(g *generator, _ string, _ *doc.Type) string {
	kinds := nemesis.Default().Deeds()
	text := "| `deed` | applies to | effect | settings in `with` |\n| --- | --- | --- | --- |\n"
	var settings []reflect.Type
	users := map[reflect.Type][]string{}
	for _, name := range slices.Sorted(maps.Keys(kinds)) {
		kind, subject := kinds[name], "`nodes`"
		switch {
		case kind.OnLinks:
			subject = "`links`"
		case name == "pause-clients":
			subject = "all clients"
		}
		var keys []string
		for _, f := range reflect.VisibleFields(kind.Settings) {
			if key, _, _ := strings.Cut(f.Tag.Get("json"), ","); key != "" {
				keys = append(keys, "`"+key+"`")
			}
		}
		text += row("`"+name+"`", subject, kind.About, strings.Join(keys, ", "))
		for _, t := range settingsTypes(kind.Settings) {
			if users[t] == nil {
				settings = append(settings, t)
			}
			users[t] = append(users[t], "`"+name+"`")
		}
	}

	text += "\n| `deed` | setting | type | description |\n| --- | --- | --- | --- |\n"
	for _, t := range settings {
		pkg, _, _ := strings.Cut(t.String(), ".")
		own := *definition(g.types[t.String()]).(*ast.StructType).Fields
		own.List = slices.DeleteFunc(slices.Clone(own.List), func(f *ast.Field) bool { return f.Names == nil })
		for line := range strings.Lines(g.rows(pkg, "", fieldsOf(&ast.StructType{Fields: &own}))) {
			text += "| " + strings.Join(users[t], ", ") + " " + line
		}
	}
	return text
}

// settingsTypes returns a struct and those that it embeds, or nothing if it has no fields.
func settingsTypes(t reflect.Type) (all []reflect.Type) {
	if t.NumField() == 0 {
		return nil
	}
	for f := range t.Fields() {
		if f.Anonymous {
			all = append(all, settingsTypes(f.Type)...)
		}
	}
	return append(all, t)
}

func row(cells ...string) string {
	line := "|"
	for _, cell := range cells {
		line += " " + strings.ReplaceAll(strings.Join(strings.Fields(cell), " "), "|", `\|`) + " |"
	}
	return line + "\n"
}

// rows returns the rows of some fields, each followed by the rows of the fields inside it.
func (g *generator) rows(pkg, prefix string, all []field) (text string) {
	keys := map[string]string{}
	for _, f := range all {
		keys[f.name] = f.key
	}
	for len(all) > 0 {
		subject, comment, n := all[0].name, all[0].comment, 1
		for n < len(all) && all[n].comment == "" && slices.Contains(element.FindAllString(comment, -1), all[n].name) {
			subject = "" // a shared comment keeps all its names
			n++
		}
		var names, kinds, inner []string
		for _, f := range all[:n] {
			kind, rows := g.describe(pkg, prefix+f.key, f.typ)
			names, kinds, inner = append(names, "`"+prefix+f.key+"`"), append(kinds, kind), append(inner, rows)
		}
		if len(slices.Compact(slices.Clone(kinds))) == 1 {
			kinds = kinds[:1]
		}
		text += row(strings.Join(names, ", "), strings.Join(kinds, ", "), g.translate(pkg, subject, comment, keys))
		text += strings.Join(inner, "")
		all = all[n:]
	}
	return text
}

// scalars names the basic types, and those that have an encoding of their own.
var scalars = map[string]string{
	"string": "string", "bool": "boolean", "float64": "number", "[]byte": "base64",
	"int": "integer", "int64": "integer", "uint16": "integer", "uint32": "integer", "uint64": "integer",
	"time.Duration": "nanoseconds", "time.Time": "timestamp", "json.RawMessage": "any", "netip.Addr": "string",
	"fault.Duration": "duration", "fault.Trigger": "string", "checking.Verdict": "string", "history.Kind": "string",
	"history.Harm": "string", "suite.many": "value or list", "reproducer.Step": "string or object",
}

// describe returns the name of the type of a key, and the rows of its fields unless they have a section.
func (g *generator) describe(pkg, key string, typ ast.Expr) (kind, rows string) {
	name := qualify(pkg, types.ExprString(typ))
	if kind = cmp.Or(scalars[types.ExprString(typ)], scalars[name], g.links[name]); kind != "" {
		return kind, ""
	}
	switch typ := typ.(type) {
	case *ast.StarExpr:
		return g.describe(pkg, key, typ.X)
	case *ast.ArrayType:
		kind, rows = g.describe(pkg, key+"[]", typ.Elt)
		return "list of " + kind, rows
	case *ast.MapType:
		kind, rows = g.describe(pkg, key+".*", typ.Value)
		return "map of " + kind, rows
	case *ast.StructType:
		return "object", g.rows(pkg, key+".", fieldsOf(typ))
	}
	if g.types[name] == nil {
		g.problems = append(g.problems, fmt.Sprintf("%s has the type %s; add it to packages or scalars", key, name))
		return "", ""
	}
	pkg, _, _ = strings.Cut(name, ".")
	return g.describe(pkg, key, definition(g.types[name]))
}

func qualify(pkg, name string) string {
	if strings.Contains(name, ".") {
		return name
	}
	return pkg + "." + name
}

// element matches the parts of a comment: a line of code, code, a quotation, a flag, a page, a doc link or a word.
var element = regexp.MustCompile("\t.*|`[^`]*`" + `|"[^"]+"|--[\w-]+|docs/\S+\.md(#[\w-]+)?|\[[\w.]+\]|\w+`)

// translate turns the comment of subject into Markdown, by the rules in the package's comment.
func (g *generator) translate(pkg, subject, comment string, keys map[string]string) string {
	comment = regexp.MustCompile(`(?s)In\sGo,.*`).ReplaceAllString(comment, "")
	comment = regexp.MustCompile(`^(An? )?`+subject+`,? (is |are |has |returns )?`).ReplaceAllString(comment, "")
	text := element.ReplaceAllStringFunc(strings.TrimSpace(comment), func(e string) string {
		switch {
		case e == "nil":
			return "absent"
		case keys[e] != "":
			return "`" + keys[e] + "`"
		case e[0] == '"' || e[0] == '-':
			return "`" + strings.Trim(e, `"`) + "`"
		case strings.HasPrefix(e, "docs/"):
			file, _, _ := strings.Cut(path.Base(e), "#")
			return fmt.Sprintf("[%s](..%s)", file, strings.TrimPrefix(e, "docs"))
		case e[0] == '[':
			if link := g.links[qualify(pkg, strings.Trim(e, "[]"))]; link != "" {
				return link
			}
			g.problems = append(g.problems, fmt.Sprintf("%s: %s has no section", pkg, e))
		}
		return e
	})
	if text == "" {
		g.problems = append(g.problems, fmt.Sprintf("%s: %s has no description", pkg, subject))
		return ""
	}
	if !strings.HasSuffix(text, ".") && !strings.Contains(text, "\n") { // a comment at the end of a line
		text += "."
	}
	return strings.ToUpper(text[:1]) + text[1:]
}
