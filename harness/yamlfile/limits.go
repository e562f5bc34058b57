package yamlfile

import (
	"fmt"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"

	"github.com/sunder-dev/sunder/harness/internal/limits"
)

// nodeSize is the number of bytes that each node of an expanded document counts for, beside its text.
const nodeSize = 16

// checkDepth limits the kinds of nesting that need no indentation: brackets, and nested lists that begin on the same
// line. Indented nesting is already limited by the size of the text.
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
		if brackets+entries > limits.YAMLDepth {
			return placedError{
				fmt.Errorf("%d:%d: values are nested more than %d deep", line, t.Position.Column, limits.YAMLDepth),
			}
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
		case e.size+size > limits.YAMLExpandedBytes:
			e.err = errorAt(n, "aliases expand to more than the limit of %d MiB", limits.YAMLExpandedBytes>>20)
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
