package described

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/theory/jsonpath"
	"github.com/theory/jsonpath/spec"

	"github.com/sunder-dev/sunder/harness/target"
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
// JSON, $ is its text. holds returns a [mistake] if a bare field is no truth value. It is not safe for concurrent use.
func parseCondition(text string) (holds func(body []byte) (bool, error), err error) {
	filter := "$[?" + text + "]"
	query, err := jsonpath.Parse(filter)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", filter, err)
	}
	segments := query.Query().Segments()
	if len(segments) != 1 || len(segments[0].Selectors()) != 1 {
		return nil, fmt.Errorf("%q is not one expression", text)
	}
	var wrong error
	testTruth(segments[0].Selectors()[0].(*spec.FilterSelector).LogicalOr, &wrong)
	return func(body []byte) (bool, error) {
		document, err := decodeJSON(body)
		if err != nil {
			document = string(bytes.TrimSpace(body))
		}
		wrong = nil
		selected := segments[0].Select([]any{document}, document)
		return len(selected) > 0, wrong
	}, nil
}

// A mistake is an error in a target file that only an answer can show. It ends the run.
type mistake struct{ error }

// Is makes it a mistake in the input, and not a failure of the harness.
func (mistake) Is(err error) bool { return err == target.ErrRejected }

// testTruth makes each bare field a test of its value. In JSONPath, $.success holds even for false, because it exists.
// Evaluating the expression then sets wrong if such a field is no truth value.
func testTruth(expression spec.LogicalOr, wrong *error) {
	for _, terms := range expression {
		for i, term := range terms {
			switch term := term.(type) {
			case *spec.ParenExpr:
				testTruth(term.LogicalOr, wrong)
			case *spec.NotParenExpr:
				testTruth(term.LogicalOr, wrong)
			case *spec.ExistExpr:
				terms[i] = truthOf(term.PathQuery, terms, wrong)
			case *spec.NonExistExpr:
				terms[i] = spec.NotParen(spec.And(truthOf(term.PathQuery, nil, wrong)))
			}
		}
	}
}

// truthOf returns the test that a field is true. A query that ends in a wildcard, a slice or a filter tests only that
// it selects something. So does a field that one of the terms beside it compares.
func truthOf(query *spec.PathQuery, beside spec.LogicalAnd, wrong *error) spec.BasicExpr {
	isField := true
	for _, segment := range query.Segments() {
		for _, selector := range segment.Selectors() {
			_, isName := selector.(spec.Name)
			_, isIndex := selector.(spec.Index)
			isField = isName || isIndex
			if filter, ok := selector.(*spec.FilterSelector); ok {
				testTruth(filter.LogicalOr, wrong)
			}
		}
	}
	compares := func(term spec.BasicExpr) bool {
		comparison, ok := term.(*spec.CompExpr)
		return ok && query.Singular() != nil && strings.HasPrefix(comparison.String(), query.Singular().String()+" ")
	}
	if !isField || slices.ContainsFunc(beside, compares) {
		return spec.Existence(query)
	}

	isTrue := func(args []spec.PathValue) spec.PathValue {
		values := spec.NodesFrom(args[0])
		for _, value := range values {
			if _, ok := value.(bool); !ok {
				text, _ := json.Marshal(value) // it was decoded from JSON
				*wrong = mistake{fmt.Errorf("the target file tests %s as true or false, but the answer has %s there; "+
					"compare the field with a value", query, shortened(text))}
				return spec.Logical(false)
			}
		}
		return spec.Logical(slices.Contains(values, any(true)))
	}
	return spec.Function(spec.Extension("is_true", spec.FuncLogical, nil, isTrue), query)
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
