// Package yamlfile is the one reader of the YAML files that users write. It accepts them as editors save them, and
// refuses those that would exhaust the time or memory of the parser. Its errors have a line and a column, and never
// quote a value, which may be a secret. It is not meant to be imported by users.
package yamlfile

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/token"

	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/limits"
)

// ErrUnknownField is wrapped by the error for a key that a struct has no field for.
var ErrUnknownField = errors.New("unknown field")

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

// ReadText returns a small text file in any format as UTF-8 with Unix line ends.
func ReadText(path string) (string, error) {
	text, err := Read(path)
	if err != nil {
		return "", err
	}
	return Text(path, text)
}

// Text is [ReadText] for the content of a file.
func Text(name string, content []byte) (string, error) {
	text, err := normalize(content)
	if err != nil {
		return "", fmt.Errorf("%s: %w", name, err)
	}
	return strings.ReplaceAll(string(text), "\r", "\n"), nil
}

// A Document is a parsed file.
type Document struct {
	name    string
	body    ast.Node // nil if the file is empty
	aliases map[*ast.AliasNode]ast.Node
}

// Load reads a file in one of sunder's formats. It calls [Document.TakeVersion] and [Document.Decode].
func Load(path string, v any) (*Document, error) {
	text, err := Read(path)
	if err != nil {
		return nil, err
	}
	d, err := Parse(path, text)
	if err != nil {
		return nil, err
	}
	if err := d.TakeVersion(); err != nil {
		return nil, err
	}
	return d, d.Decode(v)
}

// Version is the version of the formats that users write.
const Version = 1

// TakeVersion checks the optional key "version" of a file in one of sunder's formats, and removes it from the document.
func (d *Document) TakeVersion() error {
	body, _ := d.content(d.body)
	top, ok := body.(*ast.MappingNode)
	if !ok {
		return nil
	}
	for i, pair := range top.Values {
		key, _ := d.text(pair.Key) // Decode reports a key that is no text
		text, err := d.text(pair.Value)
		if key != "version" || err != nil { // sunder.yaml may have a section for the command of that name
			continue
		}

		version, err := strconv.Atoi(text)
		if err != nil || version < 1 {
			return d.Wrap("version", fmt.Errorf("expected the version of the file's format, which is %d", Version))
		}
		top.Values = slices.Delete(top.Values, i, i+1)
		return d.named(history.CheckVersion(version, Version))
	}
	return nil
}

// Parse parses a text that has at most one YAML document. Errors begin with name, unless that is empty.
func Parse(name string, text []byte) (*Document, error) {
	d := &Document{name: name}
	bodies, err := parseBodies(text)
	switch err = cmp.Or(checkTags(text), err); {
	case err != nil:
	case len(bodies) > 1:
		err = errorAt(bodies[1], "the file has a second YAML document, but only one is allowed")
	case len(bodies) == 1:
		d.body = bodies[0]
		d.aliases, err = resolveAliases(d.body)
	}
	if err != nil {
		return nil, d.named(err)
	}
	return d, nil
}

// named puts the name of the file before an error, if there is one.
func (d *Document) named(err error) error {
	switch {
	case err == nil || d.name == "":
		return err
	case errors.As(err, new(placedError)):
		return fmt.Errorf("%s:%w", d.name, err)
	}
	return fmt.Errorf("%s: %w", d.name, err)
}

// placedError is an error whose text begins with a line and a column.
type placedError struct{ error }

func (e placedError) Unwrap() error { return e.error }

func errorAt(n ast.Node, format string, args ...any) error {
	at := n.GetToken().Position
	return placedError{fmt.Errorf("%d:%d: %w", at.Line, at.Column, fmt.Errorf(format, args...))}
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

// parseBodies returns the documents of a text that are not empty.
func parseBodies(text []byte) (bodies []ast.Node, err error) {
	if text, err = normalize(text); err != nil {
		return nil, err
	}
	tokens := lexer.Tokenize(string(text))
	if err := cmp.Or(checkDepth(tokens), checkKeys(tokens), checkSpaces(tokens)); err != nil {
		return nil, err
	}
	for _, part := range splitDocuments(tokens) {
		file, err := parser.Parse(part, 0)
		if err != nil {
			// After a colon, the parser quotes the rest of a line that begins like a block of text.
			message, _, _ := strings.Cut(yaml.FormatError(err, false, false), `: "`)
			return nil, cmp.Or(findNoBreakSpace(string(text), 1), errors.New(foreign.Clip(strings.TrimSpace(message), 1000)))
		}
		for _, doc := range file.Docs {
			if doc.Body != nil && doc.Body.Type() != ast.DirectiveType {
				bodies = append(bodies, doc.Body)
			}
		}
	}
	return bodies, nil
}

// splitDocuments separates the tokens of the documents, because the parser drops all that follows an empty one.
func splitDocuments(tokens token.Tokens) (parts []token.Tokens) {
	start, afterDirective := 0, false
	for i, t := range tokens {
		isHeader := t.Type == token.DocumentHeaderType
		if !afterDirective && (isHeader || t.Type == token.DirectiveType) {
			parts = append(parts, tokens[start:i])
			start = i
		}
		afterDirective = t.Type == token.DirectiveType || afterDirective && !isHeader
	}
	return append(parts, tokens[start:])
}

// noBreakSpace matches a line up to a no-break space in its indentation or after its key. Web pages put them there.
var noBreakSpace = regexp.MustCompile(`^[ -]*([\w./"'-]+:)?\x{a0}`)

// findNoBreakSpace returns an error for the first such line of a text that begins at a line.
func findNoBreakSpace(text string, line int) error {
	for content := range strings.Lines(text) {
		if found := noBreakSpace.FindString(content); found != "" {
			return placedError{fmt.Errorf("%d:%d: YAML does not take a no-break space (U+00A0) for a space; replace it",
				line, utf8.RuneCountInString(found))}
		}
		line++
	}
	return nil
}

// checkSpaces refuses a key and value that a no-break space has made into one text.
func checkSpaces(tokens token.Tokens) error {
	for _, t := range tokens {
		inBlock := t.Prev != nil && (t.Prev.Type == token.LiteralType || t.Prev.Type == token.FoldedType)
		beginsLine := t.Prev == nil || t.Prev.Position.Line < t.Position.Line
		if t.Type != token.StringType || inBlock || !beginsLine || !strings.Contains(t.Value, ":\u00a0") {
			continue
		}
		indent := strings.Repeat(" ", max(0, t.Position.Column-1))
		if err := findNoBreakSpace(indent+t.Value, t.Position.Line); err != nil {
			return err
		}
	}
	return nil
}

// checkTags refuses all tags but YAML's own. They begin a value such as !$.found, and the parser would drop them.
func checkTags(text []byte) error {
	text, _ = normalize(text)                               // parseBodies reports the error
	for _, t := range lexer.Tokenize(string(text) + "\n") { // the lexer omits a tag at the very end
		_, isStandard := token.ReservedTagKeywordMap[token.ReservedTagKeyword(t.Value)]
		isTag := t.Type == token.TagType || strings.Contains(t.Error, "tag character")
		if isTag && !isStandard {
			return placedError{fmt.Errorf("%d:%d: YAML takes a value that begins with ! for a tag; put it in quotes",
				t.Position.Line, t.Position.Column)}
		}
	}
	return nil
}

// Locate returns the line and column of the value at a path such as "runs[2].seed". The line is 0 if there is no such
// value.
func (d *Document) Locate(path string) (line, column int) {
	p, err := yaml.PathString("$." + path)
	if err != nil || d.body == nil {
		return 0, 0
	}
	node, err := p.FilterNode(d.body)
	if err != nil || node == nil {
		return 0, 0
	}
	at := node.GetToken().Position
	return at.Line, at.Column
}

// Wrap adds the file, the position and the path of a value to an error about it. A missing value has the position of
// its nearest parent.
func (d *Document) Wrap(path string, err error) error {
	for here := path; here != ""; here = here[:max(0, strings.LastIndexAny(here, ".["))] {
		if line, column := d.Locate(here); line > 0 {
			return d.named(placedError{fmt.Errorf("%d:%d: %s: %w", line, column, path, err)})
		}
	}
	return d.named(fmt.Errorf("%s: %w", path, err))
}
