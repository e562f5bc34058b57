package described

import (
	"reflect"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"
)

// decode decodes validated YAML. Arguments, variables and bodies keep their original spelling: the decoder alone would
// turn 1.10 into "1.1" and 0022 into "18".
func decode(text []byte, d *Description) error {
	file, err := parser.ParseBytes(text, 0)
	if err != nil {
		return err
	}
	for _, doc := range file.Docs {
		if doc.Body != nil && doc.Body.Type() != ast.DirectiveType {
			return yaml.NodeToValue(anchors{}.asTyped(doc.Body, reflect.TypeOf(d)), d, yaml.Strict())
		}
	}
	return nil
}

// anchors are the values of a document's anchors, by name.
type anchors map[string]ast.Node

// asTyped converts to strings the scalars in n that will be decoded into string fields of type t.
func (a anchors) asTyped(n ast.Node, t reflect.Type) ast.Node {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch n := n.(type) {
	case *ast.IntegerNode, *ast.FloatNode, *ast.BoolNode, *ast.InfinityNode, *ast.NanNode:
		if t.Kind() == reflect.String {
			return ast.String(n.GetToken())
		}
	case *ast.AnchorNode:
		a[n.Name.GetToken().Value] = n.Value
		n.Value = a.asTyped(n.Value, t)
	case *ast.AliasNode:
		if scalar, ok := a[n.Value.GetToken().Value].(ast.ScalarNode); ok {
			return a.asTyped(scalar, t)
		}
	case *ast.SequenceNode:
		if t.Kind() == reflect.Slice {
			t = t.Elem()
		}
		for i, value := range n.Values {
			n.Values[i] = a.asTyped(value, t)
		}
	case *ast.MappingNode:
		for _, pair := range n.Values {
			pair.Value = a.asTyped(pair.Value, valueType(t, pair.Key))
		}
	}
	return n
}

// valueType returns the type of the value under a key of a map or a struct; t itself if the key is a merge or unknown.
func valueType(t reflect.Type, key ast.MapKeyNode) reflect.Type {
	switch {
	case key.IsMergeKey():
	case t.Kind() == reflect.Map:
		return t.Elem()
	case t.Kind() == reflect.Struct:
		for field := range t.Fields() {
			if field.Tag.Get("yaml") == key.GetToken().Value {
				return field.Type
			}
		}
	}
	return t
}
