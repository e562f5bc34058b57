package programs

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"go/ast"
	"go/token"
	"slices"

	"github.com/sunder-dev/sunder/harness/failpoint"
)

// This file gives each block of a program a counter, under the same rules as for failpoints. The blocks are those of
// "go test -cover", but without their braces, so that a line of code seldom belongs to two of them.

// A blockTable numbers the blocks of a program.
type blockTable struct {
	blocks []failpoint.Block
	// source is a hash of the files that have them.
	source [sha256.Size]byte
}

// countsBlocksOf reports whether a module's blocks get counters: it is the server's own, one of the user's, or a
// library for consensus or storage.
func (b *build) countsBlocksOf(module string) bool {
	own := module == b.Module || b.tree != nil && slices.Contains(b.tree.Local, module)
	library := consensusLibrary.MatchString(module) || storageEngine.MatchString(module)
	return own || library || slices.Contains(b.Points, module)
}

// mark adds the counters of a file. The names of its functions begin with prefix. Generated code gets none: it is
// large, busy, and not what a person has changed.
func (t *blockTable) mark(f *sourceFile, prefix string) {
	if ast.IsGenerated(f.syntax) {
		return
	}
	t.source = sha256.Sum256(slices.Concat(t.source[:], []byte(f.name), f.text))
	for _, d := range f.syntax.Decls {
		m := blockMarker{blockTable: t, file: f, function: prefix + ".init"} // for a literal in a variable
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
}

func (m blockMarker) visit(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.IfStmt:
		if next, ok := n.Else.(*ast.IfStmt); ok { // its condition is a block
			m.file.insert(next.Pos(), "{ ")
			m.markList(next.Pos(), []ast.Stmt{next})
			m.file.insert(next.End(), " }")
		}
	case *ast.CaseClause, *ast.CommClause:
		m.markList(n.Pos(), statements(n)) // a changed case has not run until it was taken
	case *ast.BlockStmt:
		if len(n.List) > 0 && !isClause(n.List[0]) {
			m.markList(n.List[0].Pos(), n.List)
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

// markList divides a list of statements into blocks, of which the first begins at from.
func (m blockMarker) markList(from token.Pos, list []ast.Stmt) {
	first := 0
	for i, s := range list {
		end, branches := straightUntil(s)
		if i+1 < len(list) {
			_, labeled := list[i+1].(*ast.LabeledStmt)
			if !branches && !labeled {
				continue
			}
		}
		if first > 0 {
			from = list[first].Pos()
		}
		m.add(from, end, list[first:i+1])
		first = i + 1
	}
}

// straightUntil returns where the code ends that runs whenever a statement begins, and whether a branch follows.
func straightUntil(s ast.Stmt) (end token.Pos, branches bool) {
	end = s.End()
	ast.Inspect(s, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.BlockStmt: // also that of a function literal
			end = min(end, n.Lbrace)
			branches = true
			return false
		case *ast.BranchStmt, *ast.ReturnStmt:
			branches = true
		}
		return true
	})
	return end, branches
}

// add records a block, and inserts the call that counts it.
func (m blockMarker) add(from, to token.Pos, list []ast.Stmt) {
	if from >= to { // it is only the brace of a nested block
		return
	}
	at := list[0].Pos()
	if labeled, ok := list[0].(*ast.LabeledStmt); ok {
		switch labeled.Stmt.(type) {
		case *ast.ForStmt, *ast.RangeStmt, *ast.SwitchStmt, *ast.TypeSwitchStmt, *ast.SelectStmt, *ast.LabeledStmt:
		default: // only a goto can name it, and must not skip the counter
			at = labeled.Stmt.Pos()
		}
	}
	m.file.insert(at, fmt.Sprintf("%s.Pass(%d); ", hookName, len(m.blocks)))

	start := m.file.offsets.PositionFor(from, false)
	end := m.file.offsets.PositionFor(to, false)
	m.blocks = append(m.blocks, failpoint.Block{
		Function: m.function, File: m.file.name, ID: m.file.blockID(start.Offset), Statements: len(list),
		Line: start.Line, Column: start.Column, EndLine: end.Line, EndColumn: end.Column,
	})
}

// blockID returns a hash of a block's first line, and of the line before, which usually has its condition.
func (f *sourceFile) blockID(offset int) string {
	before := bytes.TrimSpace(f.text[:offset])
	before = before[bytes.LastIndexByte(before, '\n')+1:]
	line, _, _ := bytes.Cut(f.text[offset:], []byte("\n"))
	sum := sha256.Sum256(bytes.Join(slices.Concat(bytes.Fields(before), bytes.Fields(line)), nil))
	return fmt.Sprintf("%x", sum[:3])
}
