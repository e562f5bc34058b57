package yamlfile

import (
	"fmt"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"
)

// The limits, which docs/suites.md repeats.
const (
	maxFile     = 64 << 20  // bytes; the schedule of a long run is large, but is JSON and needs no YAML parser
	maxYAML     = 512 << 10 // bytes
	maxDepth    = 100       // levels; the parser's memory grows with the square of the depth
	maxExpanded = 32 << 20  // bytes, with each alias replaced by its value
	nodeSize    = 16        // bytes that each node counts for, beside its text
)

// checkDepth bounds the nesting that costs no indentation: brackets, and lists that begin on one line. The size of the
// text bounds the rest.
func checkDepth(tokens token.Tokens) error {
	brackets, entries, line := 0, 0, 0
	for _, t := range tokens {
		if t.Position.Line != line {
			entries, line = 0, t.Position.Line
		}
		switch t.Type {
		case token.SequenceStartType, token.MappingStartType:
			brackets++
		case token.SequenceEndType, token.MappingEndType:
			brackets = max(brackets-1, 0)
		case token.SequenceEntryType, token.MappingKeyType:
			entries++
		}
		if brackets+entries > maxDepth {
			return placedError{fmt.Errorf("%d:%d: values are nested more than %d deep", line, t.Position.Column, maxDepth)}
		}
	}
	return nil
}

func checkExpansion(document ast.Node) error {
	e := &expansion{anchors: make(map[string]int)}
	ast.Walk(e, document)
	return e.err
}

// expansion adds up the size of a document with its aliases replaced, without replacing them.
type expansion struct {
	size    int
	anchors map[string]int // their sizes; incomplete while their values are visited
	err     error
}

const incomplete = -1

// Visit implements [ast.Visitor].
func (e *expansion) Visit(n ast.Node) ast.Visitor {
	if n == nil || e.err != nil {
		return nil
	}
	switch n := n.(type) {
	case *ast.AnchorNode:
		name, before := n.Name.GetToken().Value, e.size
		e.anchors[name] = incomplete
		ast.Walk(e, n.Value)
		e.anchors[name] = e.size - before
		return nil
	case *ast.AliasNode:
		name := n.Value.GetToken().Value
		switch size, defined := e.anchors[name]; {
		case !defined || size == incomplete:
			e.err = errorAt(n, "the alias %.40q comes before the end of its anchor, or has none", name)
		case e.size+size > maxExpanded:
			e.err = errorAt(n, "aliases expand to more than the limit of %d MiB", maxExpanded>>20)
		default:
			e.size += size
		}
		return nil
	case ast.ScalarNode:
		e.size += len(n.GetToken().Value)
	}
	e.size += nodeSize
	return e
}
