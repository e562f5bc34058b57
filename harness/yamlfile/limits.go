package yamlfile

import (
	"fmt"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"

	"github.com/sunder-dev/sunder/harness/internal/limits"
)

// MaxDepth is the limit on nesting, for readers of what a document embeds, such as scripts.
const MaxDepth = limits.YAMLDepth

// AliasBytes returns how much the document grows if each alias is replaced by its value, for readers that need a lower
// limit than all files have.
func (d *Document) AliasBytes() int {
	e := &expansion{anchors: map[string]anchor{}, aliases: map[*ast.AliasNode]ast.Node{}}
	ast.Walk(e, d.body)
	return e.added
}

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

// checkKeys limits the keys of each mapping outside braces. Such keys begin in one column.
func checkKeys(tokens token.Tokens) error {
	type mapping struct{ column, keys int }
	var open []mapping // from the outermost
	brackets, line, column := 0, 0, 0
	for _, t := range tokens {
		if t.Position.Line != line && t.Type != token.CommentType {
			line, column = t.Position.Line, t.Position.Column
		}
		switch t.Type {
		case token.SequenceStartType, token.MappingStartType:
			brackets++
		case token.SequenceEndType, token.MappingEndType:
			brackets = max(brackets-1, 0)
		}
		if t.Type == token.DocumentHeaderType {
			open = nil
		}
		if brackets > 0 || t.Type != token.MappingValueType && t.Type != token.SequenceEntryType {
			continue
		}
		for len(open) > 0 && open[len(open)-1].column > column {
			open = open[:len(open)-1]
		}
		if t.Type == token.SequenceEntryType {
			line = 0 // a key after the dash has its own column
			continue
		}
		if len(open) == 0 || open[len(open)-1].column < column {
			open = append(open, mapping{column: column})
		}
		open[len(open)-1].keys++
		if open[len(open)-1].keys > limits.YAMLKeys {
			return placedError{fmt.Errorf("%d:%d: a mapping has more than the limit of %d keys", line, column, limits.YAMLKeys)}
		}
	}
	return nil
}

// resolveAliases returns the value of each alias, unless replacing them would make the document too large.
// The limit applies to all documents together.
func resolveAliases(documents ...ast.Node) (map[*ast.AliasNode]ast.Node, error) {
	e := &expansion{anchors: map[string]anchor{}, aliases: map[*ast.AliasNode]ast.Node{}}
	for _, document := range documents {
		clear(e.anchors)
		ast.Walk(e, document)
	}
	return e.aliases, e.err
}

type anchor struct {
	value ast.Node
	size  int
}

// expansion adds up the size of a document with its aliases replaced, without replacing them.
type expansion struct {
	size    int
	added   int // by aliases
	anchors map[string]anchor
	aliases map[*ast.AliasNode]ast.Node
	err     error
}

// Visit implements [ast.Visitor].
func (e *expansion) Visit(n ast.Node) ast.Visitor {
	if n == nil || e.err != nil {
		return nil
	}
	switch n := n.(type) {
	case *ast.AnchorNode:
		name, before := n.Name.GetToken().Value, e.size
		delete(e.anchors, name) // its value cannot refer to it
		ast.Walk(e, n.Value)
		e.anchors[name] = anchor{n.Value, e.size - before}
		return nil
	case *ast.AliasNode:
		name := n.Value.GetToken().Value
		switch a, defined := e.anchors[name]; {
		case !defined:
			e.err = errorAt(n, "the alias comes before the end of its anchor, or has none")
		case e.size+a.size > limits.YAMLExpandedBytes:
			e.err = errorAt(n, "aliases expand to more than the limit of %d MiB", limits.YAMLExpandedBytes>>20)
		default:
			e.size += a.size
			e.added += a.size
			e.aliases[n] = a.value
		}
		return nil
	case ast.ScalarNode:
		e.size += len(n.GetToken().Value)
	}
	e.size += nodeSize
	return e
}
