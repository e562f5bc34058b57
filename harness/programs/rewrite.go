package programs

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/failpoint"
)

// This file inserts failpoints into Go source. The program must otherwise behave as before, so it gains only calls with
// constant arguments, and one import. A package-level variable would change the order in which the others are
// initialized, and a new file could be embedded. Every line keeps its number.

// A rewriter adds failpoints to the files of one package: those that its authors marked with gofail comments, one
// before each statement that waits for a lock or a disk, and one at the head of each case of a select statement. A
// pause or a crash at these places is most likely to leave an unexpected state.
type rewriter struct {
	prefix string         // of the names of the failpoints
	counts map[string]int // by function, across the files
}

func newRewriter(prefix string) *rewriter { return &rewriter{prefix: prefix, counts: map[string]int{}} }

// A sourceFile is a parsed file, and the changes to make in it.
type sourceFile struct {
	name    string // see [sourcePackage.fullName]
	text    []byte
	syntax  *ast.File
	offsets *token.File
	splices []splice
	points  []failpoint.Point
}

// A splice replaces the bytes from start up to end.
type splice struct {
	start, end int
	text       string
}

func parseSource(name string, text []byte, mode parser.Mode) (*sourceFile, error) {
	files := token.NewFileSet()
	syntax, err := parser.ParseFile(files, name, text, mode|parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	return &sourceFile{name: name, text: text, syntax: syntax, offsets: files.File(syntax.Package)}, nil
}

func (f *sourceFile) insert(at token.Pos, text string) {
	offset := f.offsets.Offset(at)
	f.splices = append(f.splices, splice{offset, offset, text})
}

func (f *sourceFile) replace(n ast.Node, text string) {
	f.splices = append(f.splices, splice{f.offsets.Offset(n.Pos()), f.offsets.Offset(n.End()), text})
}

// addImport imports a package on the line of the package clause.
func (f *sourceFile) addImport(name, path string) {
	f.insert(f.syntax.Name.End(), fmt.Sprintf("; import %s %q", name, path))
}

// importHook imports the hook, if a change has added a call of it.
func (f *sourceFile) importHook() {
	if len(f.splices) > 0 {
		f.addImport(hookName, hookModule)
	}
}

// addPoint records a failpoint, and returns the call that reaches it.
func (f *sourceFile) addPoint(at token.Pos, point failpoint.Point) (call string) {
	point.Source = fmt.Sprintf("%s:%d", f.name, f.offsets.PositionFor(at, false).Line)
	f.points = append(f.points, point)
	return fmt.Sprintf("%s.Reach(%q)", hookName, hookKey(point))
}

// hookKey returns the argument with which the code reaches a failpoint.
func hookKey(p failpoint.Point) string { return cmp.Or(p.Numbered, p.Name) }

// result returns the text with all changes. Insertions at one place stay in the order in which they were made.
func (f *sourceFile) result() (text []byte) {
	slices.SortStableFunc(f.splices, func(a, b splice) int { return cmp.Compare(a.start, b.start) })
	done := 0
	for _, s := range f.splices {
		text = append(text, f.text[done:s.start]...)
		text = append(text, s.text...)
		done = s.end
	}
	return append(text, f.text[done:]...)
}

// rewrite adds the failpoints of the package's next file.
func (w *rewriter) rewrite(f *sourceFile) {
	w.markWaits(f)
	f.enableGofail()
}

// runtimeLink finds a link to the runtime's internals. After some of them, such as procPin, a goroutine must not sleep.
var runtimeLink = regexp.MustCompile(`(?m)^//go:linkname \w+ \S*runtime[._]`)

// gofailComment finds the gofail comments that a module's authors wrote. If a failpoint's variable is a string, the
// comments directly after it are code that returns the string as an error. Other code stays commented out.
var gofailComment = regexp.MustCompile(
	`(?m)^[ \t]*(// gofail(?:-go)?: var (\w+) (?:string\r?\n((?:[ \t]*//.*\n)*?[ \t]*// return .*)|.*))$`)

var commentMark = regexp.MustCompile(`(?m)^[ \t]*//`)

// enableGofail turns such comments into failpoints.
func (f *sourceFile) enableGofail() {
	for _, match := range gofailComment.FindAllSubmatchIndex(f.text, -1) {
		start, end := match[2], match[3]
		at := f.offsets.Pos(start)
		if !f.commentBeginsAt(at) || !f.allowsStatementAt(at) {
			continue
		}
		name := string(f.text[match[4]:match[5]])
		var code []byte
		if match[6] >= 0 {
			code = commentMark.ReplaceAll(f.text[match[6]:match[7]], nil)
			if !fitsInBlock(code) { // only the first line is replaced
				code, end = nil, match[6]-len("\n")
			}
		}
		canFail := code != nil
		text := f.addPoint(at, failpoint.Point{Name: name, CanFail: canFail})
		if canFail { // the checkers know this message, and excuse a server that stops with it
			text = fmt.Sprintf("if %s { const %s = %q\n%s }", text, name, "injected by sunder at "+name, code)
		}
		f.splices = append(f.splices, splice{start, end, text})
	}
}

// fitsInBlock reports whether code is a list of whole statements, which a brace on its last line can end. It is not if
// the return statement is inside an if statement, for example.
func fitsInBlock(code []byte) bool {
	_, err := parser.ParseExpr(fmt.Sprintf("func() {\n%s }", code))
	return err == nil
}

// commentBeginsAt tells a comment from the same text in a string, or within another comment.
func (f *sourceFile) commentBeginsAt(at token.Pos) bool {
	return slices.ContainsFunc(f.syntax.Comments, func(group *ast.CommentGroup) bool {
		return slices.ContainsFunc(group.List, func(c *ast.Comment) bool { return c.Slash == at })
	})
}

// allowsStatementAt reports whether a position is between the statements of a block.
func (f *sourceFile) allowsStatementAt(at token.Pos) bool {
	var innermost, parent ast.Node
	ast.Inspect(f.syntax, func(n ast.Node) bool {
		if n == nil || at < n.Pos() || at >= n.End() {
			return false
		}
		parent, innermost = innermost, n
		return true
	})
	before := slices.DeleteFunc(slices.Clone(statements(innermost)), func(s ast.Stmt) bool { return s.Pos() > at })
	switch innermost.(type) {
	case *ast.CaseClause, *ast.CommClause:
		return !endsWithJump(before)
	case *ast.BlockStmt:
	default:
		return false
	}
	switch parent.(type) {
	case *ast.SwitchStmt, *ast.TypeSwitchStmt, *ast.SelectStmt:
		// A clause ends with its last statement, so the comments after that are directly in the switch.
		return len(before) > 0 && !endsWithJump(statements(before[len(before)-1]))
	}
	return !endsWithJump(before)
}

// endsWithJump reports whether the last statement is one after which the compiler may allow no other.
func endsWithJump(list []ast.Stmt) bool {
	if len(list) == 0 {
		return false
	}
	switch list[len(list)-1].(type) {
	case *ast.ReturnStmt, *ast.BranchStmt:
		return true
	}
	return false
}

// The methods and functions that wait for a lock, and those that wait for a disk.
var (
	lockCalls = []string{"Lock", "RLock"}
	syncCalls = []string{"Sync", "Fsync", "Fdatasync", "fdatasync"}
)

// A place is where a function gets a failpoint.
type place struct {
	at    token.Pos
	wakes bool
	syncs bool
	// words name its statement, and next has the statements after that.
	words string
	next  []ast.Stmt
}

// markWaits puts a failpoint before each statement that waits, and after each wait of a select statement. Schedules of
// earlier releases name failpoints by number, so those numbers must stay as they are: the two kinds count separately.
func (w *rewriter) markWaits(f *sourceFile) {
	for _, d := range f.syntax.Decls {
		function, ok := d.(*ast.FuncDecl)
		if !ok || function.Body == nil {
			continue
		}
		name := w.prefix + "." + nameOf(function)
		places := placesIn(function.Body)
		for i, p := range places {
			series := name
			if p.wakes {
				series += ".select"
			}
			w.counts[series]++
			point := failpoint.Point{
				Name:     name + "~" + p.words + f.twinSuffix(places, i),
				Numbered: fmt.Sprintf("%s.%d", series, w.counts[series]),
				Wakes:    p.wakes,
				Syncs:    p.syncs,
			}
			f.insert(p.at, f.addPoint(p.at, point)+"; ")
		}
	}
}

// placesIn returns the places of a function, in the order of their numbers.
func placesIn(body *ast.BlockStmt) (all []place) {
	ast.Inspect(body, func(n ast.Node) bool {
		if c, ok := n.(*ast.CommClause); ok && c.Comm != nil && len(c.Body) > 0 {
			all = append(all, place{at: c.Colon + 1, wakes: true, words: "case." + words(channelOf(c)), next: c.Body})
		}
		list := statements(n)
		for i, s := range list {
			if call := waitingCall(s); call != nil {
				isSync := slices.Contains(syncCalls, calledName(call))
				all = append(all, place{at: s.Pos(), syncs: isSync, words: words(call), next: list[i+1:]})
			}
		}
		return true
	})
	return all
}

// channelOf returns the expression with the channel of a case, without the variables that it assigns or sends.
func channelOf(c *ast.CommClause) ast.Expr {
	switch s := c.Comm.(type) {
	case *ast.SendStmt:
		return s.Chan
	case *ast.AssignStmt:
		return s.Rhs[0]
	case *ast.ExprStmt:
		return s.X
	}
	return &ast.BadExpr{} // the compiler reports it
}

var word = regexp.MustCompile(`[\pL\pN_]+`)

// words joins the first words of an expression with dots. Schedules, YAML and shells accept that without quotes.
func words(e ast.Expr) string {
	const most = 8
	return strings.Join(word.FindAllString(types.ExprString(e), most), ".")
}

// twinSuffix tells a place from the others with the same words, as in "~2of3.9f1c". The count ends the name when a twin
// is added or removed. The hash, of the next line that is not deferred, ends it when twins change their order.
func (f *sourceFile) twinSuffix(places []place, i int) string {
	ordinal, count := 0, 0
	for j, other := range places {
		if other.words == places[i].words {
			count++
		}
		if j == i {
			ordinal = count
		}
	}
	if count == 1 {
		return ""
	}

	var line []byte
	for _, s := range places[i].next {
		if _, deferred := s.(*ast.DeferStmt); !deferred {
			line, _, _ = bytes.Cut(f.text[f.offsets.Offset(s.Pos()):f.offsets.Offset(s.End())], []byte("\n"))
			break
		}
	}
	sum := sha256.Sum256(bytes.Join(bytes.Fields(line), nil))
	return fmt.Sprintf("~%dof%d.%x", ordinal, count, sum[:2])
}

// nameOf names a function, and the type that it is a method of: "store.Write".
func nameOf(f *ast.FuncDecl) string {
	if f.Recv == nil {
		return f.Name.Name
	}
	t := f.Recv.List[0].Type
	for {
		switch of := t.(type) {
		case *ast.StarExpr:
			t = of.X
		case *ast.IndexExpr:
			t = of.X
		case *ast.IndexListExpr:
			t = of.X
		case *ast.Ident:
			return of.Name + "." + f.Name.Name
		default:
			return f.Name.Name
		}
	}
}

// statements returns the statements that a node holds, without empty ones, which may follow a function's last return.
func statements(n ast.Node) (list []ast.Stmt) {
	switch n := n.(type) {
	case *ast.BlockStmt:
		list = n.List
	case *ast.CaseClause:
		list = n.Body
	case *ast.CommClause:
		list = n.Body
	}
	return slices.DeleteFunc(slices.Clone(list), func(s ast.Stmt) bool {
		_, empty := s.(*ast.EmptyStmt)
		return empty
	})
}

// waitingCall returns the call with which a statement waits before it enters any block that it contains, or nil.
func waitingCall(s ast.Stmt) (found *ast.CallExpr) {
	if _, deferred := s.(*ast.DeferStmt); deferred {
		return nil
	}
	ast.Inspect(s, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.BlockStmt, *ast.FuncLit, *ast.CommClause, *ast.CaseClause, *ast.GoStmt:
			return false
		case *ast.CallExpr:
			waits := slices.Contains(lockCalls, calledName(n)) || slices.Contains(syncCalls, calledName(n))
			if found == nil && waits {
				found = n
			}
		}
		return found == nil
	})
	return found
}

// calledName returns the name of the function or method that is called, or "" if it has none.
func calledName(call *ast.CallExpr) string {
	switch f := call.Fun.(type) {
	case *ast.SelectorExpr:
		return f.Sel.Name
	case *ast.Ident:
		return f.Name
	}
	return ""
}
