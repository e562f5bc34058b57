package consul

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/hashicorp/hcl"
	"github.com/hashicorp/hcl/hcl/ast"
	"github.com/hashicorp/hcl/hcl/parser"
	"github.com/hashicorp/hcl/hcl/scanner"
	"github.com/hashicorp/hcl/hcl/token"
	jsonscanner "github.com/hashicorp/hcl/json/scanner"
	jsontoken "github.com/hashicorp/hcl/json/token"

	"github.com/sunder-dev/sunder/targets/internal/deploy"
)

// Limits on a configuration file. The memory for the paths of its settings grows with the square of their depth.
const (
	maxConfigBytes = 4 << 20
	maxConfigDepth = 100
)

// parseConfig reads HCL or JSON with the same parsers as Consul.
func parseConfig(text string) (given deploy.Tree, err error) {
	defer func() {
		if recover() != nil { // it panics on some malformed numbers and escapes
			err = errMalformed
		}
	}()
	if len(text) > maxConfigBytes {
		return nil, fmt.Errorf("the text is larger than the limit of %d MiB", maxConfigBytes>>20)
	}
	tooDeep, isJSON := tooDeepHCL, strings.HasPrefix(strings.TrimSpace(text), "{")
	if isJSON {
		tooDeep = tooDeepJSON
	}
	if line := tooDeep([]byte(strings.ReplaceAll(text, "\r\n", "\n"))); line > 0 {
		return nil, fmt.Errorf("line %d: values are nested more than %d deep", line, maxConfigDepth)
	}
	if isJSON {
		return parseJSON(text)
	}
	file, err := hcl.Parse(text)
	if at, ok := errors.AsType[*parser.PosError](err); ok {
		return nil, fmt.Errorf("line %d, column %d: %w", at.Pos.Line, at.Pos.Column, errMalformed)
	}
	if err != nil {
		return nil, errMalformed
	}
	given = deploy.Tree{}
	return given, merge(given, file.Node.(*ast.ObjectList))
}

// errMalformed replaces the parsers' errors, which quote text that may be secret.
var errMalformed = errors.New("malformed HCL or JSON; check the quotes, commas and brackets")

func parseJSON(text string) (given deploy.Tree, err error) {
	err = json.Unmarshal([]byte(text), &given)
	if at, ok := errors.AsType[*json.SyntaxError](err); ok {
		return nil, fmt.Errorf("line %d: %w", 1+strings.Count(text[:max(0, at.Offset-1)], "\n"), errMalformed)
	}
	if err != nil {
		return nil, errMalformed
	}
	return given, nil
}

// tooDeepHCL returns the first line that is nested too deeply, or 0. Each label of a block is a level.
func tooDeepHCL(text []byte) (line int) {
	s := scanner.New(text)
	s.Error = func(token.Pos, string) {} // the parser reports it
	depths, labels, isValue := []int{0}, 0, false
	for t := s.Scan(); t.Type != token.EOF; t = s.Scan() {
		switch t.Type {
		case token.COMMENT:
			continue
		case token.IDENT, token.STRING:
			if !isValue {
				labels++
			}
		case token.LBRACE, token.LBRACK:
			depths, labels = append(depths, depths[len(depths)-1]+max(labels, 1)), 0
		case token.RBRACE, token.RBRACK:
			depths, labels = depths[:max(len(depths)-1, 1)], 0
		default:
			labels = 0
		}
		isValue = t.Type == token.ASSIGN
		if depths[len(depths)-1] > maxConfigDepth {
			return t.Pos.Line
		}
	}
	return 0
}

// tooDeepJSON returns the first line that is nested too deeply, or 0.
func tooDeepJSON(text []byte) (line int) {
	s := jsonscanner.New(text)
	s.Error = func(jsontoken.Pos, string) {} // the parser reports it
	depth := 0
	for t := s.Scan(); t.Type != jsontoken.EOF; t = s.Scan() {
		switch t.Type {
		case jsontoken.LBRACE, jsontoken.LBRACK:
			depth++
		case jsontoken.RBRACE, jsontoken.RBRACK:
			depth = max(depth-1, 0)
		}
		if depth > maxConfigDepth {
			return t.Pos.Line
		}
	}
	return 0
}

// merge adds the items of a block to a section, and combines the blocks of one name. The library's decoder would search
// all items for each block that has a label.
func merge(into deploy.Tree, block *ast.ObjectList) error {
	for _, item := range block.Items {
		section, key := into, ""
		for i, label := range item.Keys {
			if i > 0 {
				section = section.Section(key)
			}
			key = fmt.Sprint(label.Token.Value())
		}
		if inner, ok := item.Val.(*ast.ObjectType); ok {
			if err := merge(section.Section(key), inner.List); err != nil {
				return err
			}
			continue
		}
		var value any
		if list, ok := section[key].([]any); ok { // a second list extends the first
			value = list
		}
		if err := hcl.DecodeObject(&value, item.Val); err != nil {
			return fmt.Errorf("line %d: the value is malformed, or its key already has another type", item.Pos().Line)
		}
		section[key] = value
	}
	return nil
}
