package yamlfile

import (
	"encoding"
	"errors"
	"fmt"
	"reflect"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"
)

// Decode stores the document in the value that v points to. The fields of a struct need yaml tags, and a key without a
// field is an error. Maps have strings as keys. A type may implement [encoding.TextUnmarshaler] or
// [yaml.InterfaceUnmarshaler].
//
// A string gets its text as typed, where YAML would turn 1.10 into 1.1 and 010 into 8. A null leaves a value unset,
// except in a list of strings, such as a command, where null and ~ are words too.
func (d *Document) Decode(v any) error {
	if d.body == nil {
		return nil
	}
	return d.named(d.decode(d.body, reflect.ValueOf(v).Elem()))
}

// wrongValue returns an error with the position and the path of a value.
func wrongValue(n ast.Node, format string, args ...any) error {
	if path, ok := strings.CutPrefix(n.GetPath(), "$."); ok && n.Type() != ast.MappingType { // that has its first key's
		return errorAt(n, "%.200s: %s", path, fmt.Sprintf(format, args...))
	}
	return errorAt(n, format, args...)
}

// content returns the scalar, list or mapping that a node stands for, and its tag if it has one.
func (d *Document) content(n ast.Node) (_ ast.Node, tag *ast.TagNode) {
	for {
		switch outer := n.(type) {
		case *ast.AliasNode:
			n = d.aliases[outer]
		case *ast.AnchorNode:
			n = outer.Value
		case *ast.MappingKeyNode:
			n = outer.Value
		case *ast.LiteralNode:
			n = outer.Value
		case *ast.TagNode:
			n, tag = outer.Value, outer
		default:
			return n, tag
		}
	}
}

// text returns a scalar as it was typed, without its quotes.
func (d *Document) text(n ast.Node) (string, error) {
	content, _ := d.content(n)
	scalar, ok := content.(ast.ScalarNode)
	switch {
	case !ok:
		return "", wrongValue(n, "expected a single value; put it in quotes if it has brackets, braces or a colon")
	case scalar.GetToken().Type == token.ImplicitNullType:
		return "", nil
	}
	return scalar.GetToken().Value, nil
}

func (d *Document) decode(n ast.Node, v reflect.Value) error {
	content, _ := d.content(n)
	if content == nil || content.Type() == ast.NullType {
		return nil
	}
	switch u := v.Addr().Interface().(type) {
	case yaml.InterfaceUnmarshaler:
		err := u.UnmarshalYAML(func(into any) error { return d.decode(n, reflect.ValueOf(into).Elem()) })
		if err != nil && !errors.As(err, new(placedError)) {
			return wrongValue(n, "%v", err)
		}
		return err
	case encoding.TextUnmarshaler:
		text, err := d.text(n)
		if err == nil && u.UnmarshalText([]byte(text)) != nil { // its error may quote the text
			return wrongValue(n, "the value is not a valid %s", v.Type())
		}
		return err
	}
	switch kind := v.Kind(); {
	case kind == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		return d.decode(n, v.Elem())
	case kind == reflect.String:
		return d.decodeString(n, v)
	case kind == reflect.Slice:
		return d.decodeList(n, v)
	case kind == reflect.Map:
		return d.decodeMap(n, v)
	case kind == reflect.Struct:
		return d.decodeStruct(n, v)
	case kind == reflect.Interface && content.Type() == ast.SequenceType:
		return decodeAs[[]any](d, n, v)
	case kind == reflect.Interface && content.Type() == ast.MappingType:
		return decodeAs[map[string]any](d, n, v)
	}
	return d.decodeScalar(n, v)
}

// decodeAs stores a T in an interface.
func decodeAs[T any](d *Document, n ast.Node, v reflect.Value) error {
	value := reflect.ValueOf(new(T)).Elem()
	err := d.decode(n, value)
	v.Set(value)
	return err
}

func (d *Document) decodeString(n ast.Node, v reflect.Value) error {
	text, err := d.text(n)
	v.SetString(text)
	return err
}

// decodeScalar leaves the spellings of numbers and booleans to the YAML library.
func (d *Document) decodeScalar(n ast.Node, v reflect.Value) error {
	content, tag := d.content(n)
	if tag != nil {
		content = tag
	}
	switch {
	case yaml.NodeToValue(content, v.Addr().Interface()) == nil:
		return nil
	case v.Kind() == reflect.Bool:
		return wrongValue(n, "expected true or false")
	case v.Kind() == reflect.Interface:
		return wrongValue(n, "the value does not fit its tag")
	}
	return wrongValue(n, "expected a number without a unit, in the range of %s", v.Kind())
}

func (d *Document) decodeList(n ast.Node, v reflect.Value) error {
	content, _ := d.content(n)
	list, ok := content.(*ast.SequenceNode)
	if !ok {
		return wrongValue(n, "expected a list")
	}
	decode := d.decode
	if v.Type().Elem().Kind() == reflect.String {
		decode = d.decodeString
	}
	v.Set(reflect.MakeSlice(v.Type(), len(list.Values), len(list.Values)))
	for i, element := range list.Values {
		if err := decode(element, v.Index(i)); err != nil {
			return err
		}
	}
	return nil
}

func (d *Document) decodeMap(n ast.Node, v reflect.Value) error {
	v.Set(reflect.MakeMap(v.Type()))
	return d.eachPair(n, map[string]bool{}, func(key string, pair *ast.MappingValueNode) error {
		value := reflect.New(v.Type().Elem()).Elem()
		err := d.decode(pair.Value, value)
		v.SetMapIndex(reflect.ValueOf(key), value)
		return err
	})
}

func (d *Document) decodeStruct(n ast.Node, v reflect.Value) error {
	return d.eachPair(n, map[string]bool{}, func(key string, pair *ast.MappingValueNode) error {
		for field, value := range v.Fields() {
			tag, ok := field.Tag.Lookup("yaml")
			if name, _, _ := strings.Cut(tag, ","); ok && name == key { // the options are for encoding
				return d.decode(pair.Value, value)
			}
		}
		return errorAt(pair.Key, "%w %.60q", ErrUnknownField, key)
	})
}

// eachPair visits the keys of a mapping that are not in seen: first its own, and then those that it merges.
func (d *Document) eachPair(n ast.Node, seen map[string]bool, visit func(string, *ast.MappingValueNode) error) error {
	content, _ := d.content(n)
	mapping, ok := content.(*ast.MappingNode)
	if !ok {
		return wrongValue(n, `expected a mapping, with lines such as "name: value"`)
	}
	var merged []ast.Node
	for _, pair := range mapping.Values {
		if pair.Key.IsMergeKey() {
			value, _ := d.content(pair.Value)
			if list, ok := value.(*ast.SequenceNode); ok {
				merged = append(merged, list.Values...)
			} else {
				merged = append(merged, pair.Value)
			}
			continue
		}
		key, err := d.text(pair.Key)
		if err == nil && !seen[key] {
			seen[key] = true
			err = visit(key, pair)
		}
		if err != nil {
			return err
		}
	}
	for _, other := range merged {
		if err := d.eachPair(other, seen, visit); err != nil {
			return err
		}
	}
	return nil
}
