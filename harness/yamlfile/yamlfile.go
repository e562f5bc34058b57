// Package yamlfile reads the YAML files that users write: suites, target files, schedules and sunder.yaml. It accepts
// them as editors save them, and refuses those that would exhaust the memory of a YAML decoder. It is not meant to be
// imported by users.
package yamlfile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode/utf16"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/parser"

	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/internal/limits"
)

// Read returns the content of a file, or an error if it is too large for any use.
func Read(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, limits.FileBytes+1))
	if len(text) > limits.FileBytes {
		return nil, fmt.Errorf("%s is larger than the limit of %d MiB", path, limits.FileBytes>>20)
	}
	return text, err
}

// Check returns text as UTF-8 without a byte order mark, if it is one YAML document that is safe to decode. Errors
// begin with name, unless that is empty.
func Check(name string, text []byte) ([]byte, error) {
	text, err := normalize(text)
	if err == nil {
		err = check(text)
	}
	var at placedError
	switch {
	case err == nil:
		return text, nil
	case name == "":
		return nil, err
	case errors.As(err, &at):
		return nil, fmt.Errorf("%s:%w", name, err)
	}
	return nil, fmt.Errorf("%s: %w", name, err)
}

// placedError is an error whose text begins with a line and a column.
type placedError struct{ error }

func errorAt(n ast.Node, format string, args ...any) error {
	at := n.GetToken().Position
	return placedError{fmt.Errorf("%d:%d: %s", at.Line, at.Column, fmt.Sprintf(format, args...))}
}

// normalize returns text as UTF-8 with Unix line ends. Windows PowerShell writes UTF-16.
func normalize(text []byte) ([]byte, error) {
	if len(text) > limits.YAMLBytes {
		return nil, fmt.Errorf("the text is larger than the limit of %d KiB", limits.YAMLBytes>>10)
	}
	const mark = '\ufeff'
	for _, order := range []binary.ByteOrder{binary.LittleEndian, binary.BigEndian} {
		if len(text) >= 2 && order.Uint16(text) == mark {
			units := make([]uint16, len(text)/2)
			if n, err := binary.Decode(text, order, units); err != nil || n != len(text) {
				return nil, errors.New("the text ends in the middle of a UTF-16 character")
			}
			text = []byte(string(utf16.Decode(units)))
		}
	}
	return bytes.ReplaceAll(bytes.TrimPrefix(text, []byte(string(mark))), []byte("\r\n"), []byte("\n")), nil
}

func check(text []byte) error {
	tokens := lexer.Tokenize(string(text))
	if err := checkDepth(tokens); err != nil {
		return err
	}
	file, err := parser.Parse(tokens, 0)
	if err != nil {
		// The parser quotes whole lines, which may be long.
		return errors.New(foreign.Clip(strings.TrimSpace(yaml.FormatError(err, false, true)), 1000))
	}
	seen := false
	for _, doc := range file.Docs {
		if doc.Body == nil || doc.Body.Type() == ast.DirectiveType {
			continue
		}
		if seen {
			return errorAt(doc.Body, "the file has a second YAML document, but only one is allowed")
		}
		seen = true
		if err := checkExpansion(doc.Body); err != nil {
			return err
		}
	}
	return nil
}

// Locate returns the line and column of the value at a path such as "runs[2].seed", in a text that [Check] returned.
// The line is 0 if there is no such value.
func Locate(text []byte, path string) (line, column int) {
	p, err := yaml.PathString("$." + path)
	if err != nil {
		return 0, 0
	}
	node, err := p.ReadNode(bytes.NewReader(text))
	if err != nil {
		return 0, 0
	}
	at := node.GetToken().Position
	return at.Line, at.Column
}
