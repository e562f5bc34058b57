package programs

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"go/ast"
	"go/token"
	"slices"
	"unicode"

	"github.com/sunder-dev/sunder/harness/failpoint"
)

// This file gives each block of a program a counter, under the same rules as for failpoints. The blocks are like those
// of "go test -cover", but without their braces, so that a line seldom belongs to two of them.

// A blockTable numbers the blocks of a program.
type blockTable struct {
	blocks []failpoint.Block
	// source is a hash of the files that have them.
	source [sha256.Size]byte
}

// countsBlocksOf reports whether a module's blocks get counters: it is the server's own, one of the user's, or a
// library for consensus or storage.
func (b *build) countsBlocksOf(module string) bool {
	library := consensusLibrary.MatchString(module) || storageEngine.MatchString(module)
	return b.owns(module) || library || slices.Contains(b.Points, module)
}

// owns reports whether a module is the server's own, or another one of the user's.
func (b *build) owns(module string) bool {
	return module == b.Module || b.tree != nil && slices.Contains(b.tree.Local, module)
}

// mark adds the counters of a file. The names of its functions begin with prefix. Generated code gets none: it is
// large, busy, and not what a person has changed.
func (t *blockTable) mark(f *sourceFile, prefix string, mayHold bool) {
	if ast.IsGenerated(f.syntax) {
		return
	}
	t.source = sha256.Sum256(slices.Concat(t.source[:], []byte(f.name), f.text))
	for _, d := range f.syntax.Decls {
		m := blockMarker{blockTable: t, file: f, function: prefix + ".init", mayHold: mayHold} // in a variable
		if function, ok := d.(*ast.FuncDecl); ok {
			m.function = prefix + "." + nameOf(function)
		}
		ast.Inspect(d, m.visit)
	}
}

// finish returns the ID of the program and its table. Blocks with one name get their number and their count, as twins
// among failpoints do.
func (t *blockTable) finish() (program, table string) {
	twins := map[string][]int{}
	for i, b := range t.blocks {
		twins[b.Name()] = append(twins[b.Name()], i)
	}
	for _, same := range twins {
		for ordinal, i := range same {
			if len(same) > 1 {
				t.blocks[i].ID += fmt.Sprintf("~%dof%d", ordinal+1, len(same))
			}
		}
	}
	return fmt.Sprintf("%x", t.source[:8]), failpoint.Table(t.blocks)
}

// A blockMarker finds the blocks of one declaration.
type blockMarker struct {
	*blockTable
	file     *sourceFile
	function string
	mayHold  bool // a trap may hold a goroutine at its blocks
}

func (m blockMarker) visit(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.IfStmt:
		if next, ok := n.Else.(*ast.IfStmt); ok { // its condition is a block
			m.file.insert(next.Pos(), "{ ")
			m.markList(next.Pos(), []ast.Stmt{next})
			m.file.insert(next.End(), " }")
		}
	case *ast.CaseClause:
		m.markClause(n, n.Colon)
	case *ast.CommClause:
		m.markClause(n, n.Colon)
	case *ast.BlockStmt:
		if list := statements(n); len(list) > 0 && !isClause(list[0]) {
			m.markList(list[0].Pos(), list)
		}
	}
	return true
}

func isClause(s ast.Stmt) bool {
	switch s.(type) {
	case *ast.CaseClause, *ast.CommClause:
		return true
	}
	return false
}

// markClause marks a case. Its first block includes its condition, because a changed case has not run until it was
// taken.
func (m blockMarker) markClause(clause ast.Stmt, colon token.Pos) {
	if len(statements(clause)) == 0 {
		m.add(span{clause.Pos(), colon + 1}, 0, colon+1)
	}
	m.markList(clause.Pos(), statements(clause))
}

// A span is the code from one position up to another.
type span struct{ from, to token.Pos }

// markList divides a list of statements into blocks, of which the first begins at from.
func (m blockMarker) markList(from token.Pos, list []ast.Stmt) {
	first := 0
	for i, s := range list {
		parts, ends := straightParts(s)
		if i+1 < len(list) {
			if _, labeled := list[i+1].(*ast.LabeledStmt); !ends && !labeled {
				continue
			}
		}
		if first > 0 {
			from = list[first].Pos()
		}
		m.add(span{from, parts[0].to}, i+1-first, entriesOf(list[first], list)...)
		for _, rest := range parts[1:] {
			if int(rest.to-rest.from) > len("())") {
				m.add(rest, 0, entriesOf(s, list)...)
			}
		}
		first = i + 1
	}
}

// straightParts returns the code that runs whenever a statement begins: all before its body, except for the bodies of
// function literals. It also reports whether the statement ends a block. One that waits for another goroutine does,
// unlike in "go test -cover", because the code after it may never run.
func straightParts(s ast.Stmt) (parts []span, ends bool) {
	rest := span{s.Pos(), s.End()}
	ast.Inspect(s, func(n ast.Node) bool {
		if n == nil || n.Pos() >= rest.to {
			return false
		}
		switch n := n.(type) {
		case *ast.FuncLit:
			parts = append(parts, span{rest.from, n.Body.Pos()})
			rest.from = n.End()
			return false
		case *ast.BlockStmt:
			rest.to = n.Pos()
			return false
		case *ast.BranchStmt, *ast.ReturnStmt:
			ends = true
		case *ast.UnaryExpr:
			ends = ends || n.Op == token.ARROW
		case *ast.SelectorExpr:
			ends = ends || n.Sel.Name == "Wait"
		}
		return true
	})
	return append(parts, rest), ends || len(parts) > 0 || rest.to < s.End()
}

// entriesOf returns the places for the counter of a statement in a list. That is after a label, which a goto may jump
// to. If the label must stay with its loop or switch, they are before it and before each such goto.
func entriesOf(s ast.Stmt, list []ast.Stmt) []token.Pos {
	entries := []token.Pos{s.Pos()}
	labeled, ok := s.(*ast.LabeledStmt)
	if !ok {
		return entries
	}
	switch labeled.Stmt.(type) {
	case *ast.ForStmt, *ast.RangeStmt, *ast.SwitchStmt, *ast.TypeSwitchStmt, *ast.SelectStmt:
		ast.Inspect(&ast.BlockStmt{List: list}, func(n ast.Node) bool {
			if jump, ok := n.(*ast.BranchStmt); ok && jump.Tok == token.GOTO && jump.Label.Name == labeled.Label.Name {
				entries = append(entries, jump.Pos())
			}
			_, hasOwnLabels := n.(*ast.FuncLit)
			return !hasOwnLabels
		})
		return entries
	}
	return entriesOf(labeled.Stmt, list)
}

// add records a block, and inserts the calls that count it.
func (m blockMarker) add(code span, statements int, entries ...token.Pos) {
	if code.from >= code.to { // it is only the brace of a nested block
		return
	}
	for _, at := range entries {
		m.file.insert(at, fmt.Sprintf("%s.Pass(%d, %t); ", hookName, len(m.blocks), m.mayHold))
	}

	start := m.file.offsets.PositionFor(code.from, false)
	end := m.file.offsets.PositionFor(code.to, false)
	m.blocks = append(m.blocks, failpoint.Block{
		Function: m.function, File: m.file.name, ID: m.file.blockID(start.Offset), Statements: statements,
		Line: start.Line, Column: start.Column, EndLine: end.Line, EndColumn: end.Column,
	})
}

// blockID returns a hash of a block's first line and the two before it. Those usually have its condition, and the call
// whose error that tests.
func (f *sourceFile) blockID(offset int) string {
	from := offset
	for range 2 {
		before := bytes.TrimRightFunc(f.text[:from], unicode.IsSpace)
		from = bytes.LastIndexByte(before, '\n') + 1
	}
	line, _, _ := bytes.Cut(f.text[offset:], []byte("\n"))
	sum := sha256.Sum256(bytes.Join(bytes.Fields(f.text[from:offset+len(line)]), nil))
	return fmt.Sprintf("%x", sum[:3])
}
