package compat

import (
	"fmt"
	"go/constant"
	"go/format"
	"go/types"
	"maps"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/tools/txtar"
)

// declarations prints exported objects as Go source without function bodies, parameter names and unexported fields.
// Unexported and internal types are printed too if the API refers to them.
type declarations struct {
	owns  func(path string) bool
	files map[string]*file // by import path
	err   error
}

// file is the listing of one package.
type file struct {
	*declarations
	pkg     *types.Package
	imports map[string]string // local names by import path
	decls   map[string]string // by name; the entry of a type includes its methods
}

func newDeclarations(owns func(path string) bool) *declarations {
	return &declarations{owns: owns, files: map[string]*file{}}
}

func (d *declarations) file(pkg *types.Package) *file {
	if d.files[pkg.Path()] == nil {
		d.files[pkg.Path()] = &file{d, pkg, map[string]string{}, map[string]string{}}
	}
	return d.files[pkg.Path()]
}

func (d *declarations) addPackage(pkg *types.Package) {
	f := d.file(pkg)
	for _, name := range pkg.Scope().Names() {
		if obj := pkg.Scope().Lookup(name); obj.Exported() {
			f.add(obj)
		}
	}
}

func (d *declarations) archive() (*txtar.Archive, error) {
	archive := &txtar.Archive{}
	for _, path := range slices.Sorted(maps.Keys(d.files)) {
		f := d.files[path]
		var b strings.Builder
		fmt.Fprintf(&b, "package %s\n\n", f.pkg.Name())
		for _, imported := range slices.Sorted(maps.Keys(f.imports)) {
			fmt.Fprintf(&b, "import %s %q\n", f.imports[imported], imported)
		}
		for _, name := range slices.Sorted(maps.Keys(f.decls)) {
			b.WriteString(f.decls[name] + "\n")
		}
		// Formatting only checks the syntax: aligned fields would turn one new field into a diff of many lines.
		if _, err := format.Source([]byte(b.String())); err != nil {
			return nil, fmt.Errorf("the listing of %s: %w", path, err)
		}
		archive.Files = append(archive.Files, txtar.File{Name: path, Data: []byte(b.String() + "\n")})
	}
	return archive, d.err
}

func (f *file) add(obj types.Object) {
	name := obj.Name()
	if _, ok := f.decls[name]; ok {
		return
	}
	f.decls[name] = "" // types can refer to themselves
	switch obj := obj.(type) {
	case *types.Const:
		f.decls[name] = "const " + name + f.constant(obj)
	case *types.Var:
		f.decls[name] = "var " + name + " " + f.typ(obj.Type())
	case *types.Func:
		sig := obj.Signature()
		f.decls[name] = "func " + name + f.typeParams(sig.TypeParams()) + f.signature(sig) + " {}"
	case *types.TypeName:
		f.decls[name] = f.typeDecl(obj)
	}
}

func (f *file) constant(c *types.Const) string {
	value := c.Val().ExactString()
	basic := c.Type().Underlying().(*types.Basic)
	if basic.Info()&types.IsFloat != 0 { // an exact float prints as a fraction, which Go would divide as integers
		value = constant.Num(c.Val()).ExactString() + ".0 / " + constant.Denom(c.Val()).ExactString()
	}
	switch {
	case basic.Kind() == types.UntypedRune:
		return ` = '\x00' + ` + value
	case basic.Info()&types.IsUntyped != 0:
		return " = " + value
	}
	return " " + f.typ(c.Type()) + " = " + value
}

func (f *file) typeDecl(obj *types.TypeName) string {
	if alias, ok := obj.Type().(*types.Alias); ok {
		return "type " + obj.Name() + f.typeParams(alias.TypeParams()) + " = " + f.typ(alias.Rhs())
	}
	named := obj.Type().(*types.Named)
	text := "type " + obj.Name() + f.typeParams(named.TypeParams()) + " "
	switch u := named.Underlying().(type) {
	case *types.Struct:
		text += "struct" + block(f.visibleFields(u))
	case *types.Interface:
		text += "interface" + block(f.elements(u))
	default:
		text += f.typ(u)
	}
	methods := slices.SortedFunc(named.Methods(), func(a, b *types.Func) int {
		return strings.Compare(a.Name(), b.Name())
	})
	for _, m := range methods {
		if sig := m.Signature(); m.Exported() {
			text += "\nfunc (" + f.typ(sig.Recv().Type()) + ") " + m.Name() + f.signature(sig) + " {}"
		}
	}
	return text
}

func block(lines []string) string {
	if len(lines) == 0 {
		return "{}"
	}
	return " {\n\t" + strings.Join(lines, "\n\t") + "\n}"
}

// visibleFields returns what other packages can observe of a struct: exported fields, embedded fields that promote
// something exported, and whether it is comparable.
func (f *file) visibleFields(s *types.Struct) (fields []string) {
	incomparable := false
	for v := range s.Fields() {
		if v.Exported() || v.Embedded() && promotes(v.Type(), map[types.Type]bool{}) {
			fields = append(fields, f.field(v))
		} else if !types.Comparable(v.Type()) {
			incomparable = true
		}
	}
	if incomparable {
		fields = append(fields, "_ func()")
	}
	return fields
}

// promotes reports whether embedding a type adds exported fields or methods to a struct.
func promotes(t types.Type, seen map[types.Type]bool) bool {
	if p, ok := t.Underlying().(*types.Pointer); ok {
		t = p.Elem()
	}
	if seen[t] {
		return false
	}
	seen[t] = true
	for _, receiver := range []types.Type{t, types.NewPointer(t)} {
		for m := range types.NewMethodSet(receiver).Methods() {
			if m.Obj().Exported() {
				return true
			}
		}
	}
	s, ok := t.Underlying().(*types.Struct)
	return ok && slices.ContainsFunc(slices.Collect(s.Fields()), func(v *types.Var) bool {
		return v.Exported() || v.Embedded() && promotes(v.Type(), seen)
	})
}

func (f *file) field(v *types.Var) string {
	if v.Embedded() {
		return f.typ(v.Type())
	}
	return v.Name() + " " + f.typ(v.Type())
}

func (f *file) elements(i *types.Interface) (elements []string) {
	for t := range i.EmbeddedTypes() {
		elements = append(elements, f.typ(t))
	}
	for m := range i.ExplicitMethods() {
		elements = append(elements, m.Name()+f.signature(m.Signature()))
	}
	return elements
}

func (f *file) typeParams(list *types.TypeParamList) string {
	var params []string
	for p := range list.TypeParams() {
		params = append(params, p.Obj().Name()+" "+f.typ(p.Constraint()))
	}
	return brackets(params)
}

func brackets(list []string) string {
	if len(list) == 0 {
		return ""
	}
	return "[" + strings.Join(list, ", ") + "]"
}

func (f *file) signature(sig *types.Signature) string {
	tuple := func(t *types.Tuple) (list []string) {
		for v := range t.Variables() {
			list = append(list, f.typ(v.Type()))
		}
		return list
	}
	params, results := tuple(sig.Params()), tuple(sig.Results())
	if last := len(params) - 1; sig.Variadic() {
		params[last] = "..." + strings.TrimPrefix(params[last], "[]")
	}
	text := "(" + strings.Join(params, ", ") + ")"
	switch len(results) {
	case 0:
		return text
	case 1:
		return text + " " + results[0]
	}
	return text + " (" + strings.Join(results, ", ") + ")"
}

// typ prints a type, and adds the declarations and imports that it needs.
func (f *file) typ(t types.Type) string {
	switch t := t.(type) {
	case *types.Basic, *types.TypeParam:
		return t.String()
	case *types.Named:
		return f.reference(t.Origin().Obj(), t.TypeArgs())
	case *types.Alias:
		return f.reference(t.Origin().Obj(), t.TypeArgs())
	case *types.Pointer:
		return "*" + f.typ(t.Elem())
	case *types.Slice:
		return "[]" + f.typ(t.Elem())
	case *types.Array:
		return fmt.Sprintf("[%d]%s", t.Len(), f.typ(t.Elem()))
	case *types.Map:
		return "map[" + f.typ(t.Key()) + "]" + f.typ(t.Elem())
	case *types.Chan:
		keywords := map[types.ChanDir]string{types.SendRecv: "chan", types.SendOnly: "chan<-", types.RecvOnly: "<-chan"}
		return keywords[t.Dir()] + " (" + f.typ(t.Elem()) + ")"
	case *types.Signature:
		return "func" + f.signature(t)
	case *types.Interface:
		return "interface{" + strings.Join(f.elements(t), "; ") + "}"
	case *types.Struct: // unnamed, so every field and tag is part of its identity
		var fields []string
		for i := range t.NumFields() {
			fields = append(fields, strings.TrimSuffix(f.field(t.Field(i))+" "+strconv.Quote(t.Tag(i)), ` ""`))
		}
		return "struct{" + strings.Join(fields, "; ") + "}"
	case *types.Union:
		var terms []string
		for term := range t.Terms() {
			terms = append(terms, map[bool]string{true: "~"}[term.Tilde()]+f.typ(term.Type()))
		}
		return strings.Join(terms, " | ")
	}
	f.err = fmt.Errorf("cannot print the type %s (%T)", t, t)
	return "any"
}

func (f *file) reference(obj *types.TypeName, typeArgs *types.TypeList) string {
	var args []string
	for t := range typeArgs.Types() {
		args = append(args, f.typ(t))
	}
	name, pkg := obj.Name()+brackets(args), obj.Pkg()
	if pkg == nil { // predeclared
		return name
	}
	if f.owns(pkg.Path()) {
		f.file(pkg).add(obj)
	}
	if pkg == f.pkg {
		return name
	}
	if f.imports[pkg.Path()] == "" {
		local := pkg.Name()
		for f.pkg.Scope().Lookup(local) != nil || slices.Contains(slices.Collect(maps.Values(f.imports)), local) {
			local += "_"
		}
		f.imports[pkg.Path()] = local
	}
	return f.imports[pkg.Path()] + "." + name
}
