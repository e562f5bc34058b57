package described

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/theory/jsonpath"
	"github.com/theory/jsonpath/spec"
)

// errAbsent reports that a JSON path does not exist.
var errAbsent = errors.New("the response has no such field")

// isQuery reports whether a path is a JSONPath query, rather than names joined by dots.
func isQuery(path string) bool {
	return path == "$" || strings.HasPrefix(path, "$.") || strings.HasPrefix(path, "$[")
}

func checkPath(path string) (err error) {
	if isQuery(path) {
		_, err = jsonpath.Parse(path)
	}
	return err
}

// decodeJSON decodes one JSON document. Numbers keep their original spelling.
func decodeJSON(body []byte) (document any, err error) {
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.UseNumber()
	if err := decoder.Decode(&document); err != nil {
		return nil, fmt.Errorf("the answer is not JSON: %w", err)
	}
	if _, err := decoder.Token(); !errors.Is(err, io.EOF) {
		return nil, errors.New("the answer is more than one JSON document")
	}
	return document, nil
}

func valueAt(body []byte, path string) (any, error) {
	document, err := decodeJSON(body)
	if err != nil {
		return nil, err
	}
	find := byNames
	if isQuery(path) {
		find = byQuery
	}
	found, err := find(document, path)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return found, nil
}

// jsonAt returns the string or number at a path in a JSON document, or nil for null.
func jsonAt(body []byte, path string) (*string, error) {
	found, err := valueAt(body, path)
	if value, ok := scalar(found); ok {
		return value, err
	}
	return nil, fmt.Errorf("%s is neither a string nor a number", path)
}

func byNames(now any, path string) (any, error) {
	for name := range strings.SplitSeq(path, ".") {
		object, ok := now.(map[string]any)
		if !ok {
			return nil, fmt.Errorf("cannot look up %q in a value that is not a JSON object; "+
				"an array needs a JSONPath, such as $.rows[0]", name)
		}
		now, ok = object[name]
		if !ok {
			return nil, fmt.Errorf("no %q: %w", name, errAbsent)
		}
	}
	return now, nil
}

func byQuery(document any, path string) (any, error) {
	query, err := jsonpath.Parse(path)
	if err != nil {
		return nil, err
	}
	switch found := query.Select(document); len(found) {
	case 0:
		return nil, errAbsent
	case 1:
		return found[0], nil
	default:
		return nil, fmt.Errorf("it selects %d values instead of one", len(found))
	}
}

// parseCondition parses a JSONPath filter expression about a response, such as "$.changed == 1". For a body that is not
// JSON, $ is its text.
func parseCondition(text string) (holds func(body []byte) bool, err error) {
	filter := "$[?" + text + "]"
	query, err := jsonpath.Parse(filter)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", filter, err)
	}
	segments := query.Query().Segments()
	if len(segments) != 1 || len(segments[0].Selectors()) != 1 {
		return nil, fmt.Errorf("%q is not one expression", text)
	}
	testTruth(segments[0].Selectors()[0].(*spec.FilterSelector).LogicalOr)
	return func(body []byte) bool {
		document, err := decodeJSON(body)
		if err != nil {
			document = string(bytes.TrimSpace(body))
		}
		return len(segments[0].Select([]any{document}, document)) > 0
	}, nil
}

// testTruth makes each bare field a test of its value. In JSONPath, $.success holds even for false, because it exists.
func testTruth(expression spec.LogicalOr) {
	for _, terms := range expression {
		for i, term := range terms {
			switch term := term.(type) {
			case *spec.ParenExpr:
				testTruth(term.LogicalOr)
			case *spec.NotParenExpr:
				testTruth(term.LogicalOr)
			case *spec.ExistExpr:
				terms[i] = spec.Paren(truthOf(term.PathQuery))
			case *spec.NonExistExpr:
				terms[i] = spec.NotParen(truthOf(term.PathQuery))
			}
		}
	}
}

// truthOf returns the test that a query selects something, and that a single field is not false. Values such as null
// and 0 still count as present, because they can be the result of a success, and released files may rely on that.
func truthOf(query *spec.PathQuery) spec.LogicalAnd {
	test := spec.And(spec.Existence(query))
	if field := query.Singular(); field != nil {
		test = append(test, spec.Comparison(field, spec.NotEqualTo, spec.Literal(false)))
	}
	return test
}

// scalar returns a decoded string or number as text, and null as nil. It reports false for other types.
func scalar(decoded any) (text *string, ok bool) {
	switch value := decoded.(type) {
	case nil:
		return nil, true
	case string:
		return &value, true
	case json.Number:
		text := value.String()
		return &text, true
	}
	return nil, false
}
