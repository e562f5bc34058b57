package jepsen

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/limits"
)

// ReadJSON reads operations as JSON objects, either in one array or one after the other:
// [{"process":0,"type":"invoke",…}, …]. The fields mean the same as in EDN.
func ReadJSON(r io.Reader, name string) (*history.History, error) {
	limited := &lookahead{r: r}
	limited.refill()
	array := bytes.HasPrefix(bytes.TrimSpace(limited.text), []byte("["))
	d := json.NewDecoder(limited)
	limited.consumed = d.InputOffset
	const wanted = "expected JSON operations such as " + `[{"process":0,"type":"invoke","f":"write","value":1}]`
	if array {
		_, _ = d.Token() // the bracket
	}
	var ops []operation
	s := &scanner{}
	for i := 0; d.More(); i++ {
		o, client, err := s.decodeOperation(d)
		if limited.broken != nil {
			break
		}
		if at, ok := errors.AsType[*json.SyntaxError](err); ok && array && at.Offset == limited.read {
			break // the decoder repeats the error below
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %s; operation %d is invalid: %w", name, wanted, i, err)
		}
		o.pos = -1 - i
		if client {
			ops = append(ops, o)
		}
	}
	if array {
		if _, err := d.Token(); err != nil && limited.broken == nil {
			return nil, fmt.Errorf("%s: %s, but the array does not end: %w", name, wanted, err)
		}
	}
	switch _, err := d.Token(); {
	case limited.broken != nil:
		return nil, fmt.Errorf("%s: %w", name, limited.broken)
	case errors.Is(err, io.EOF):
	case array:
		return nil, errors.Join(fmt.Errorf("%s: unexpected text after the array of operations", name), err)
	default:
		return nil, errors.Join(fmt.Errorf("%s: unexpected text after the operations", name), err)
	}
	return build(ops, s.processes, s.others, name)
}

// lookahead feeds a JSON decoder from a window, and limits its buffering to the maximum size of an operation.
type lookahead struct {
	window
	consumed func() int64 // by the decoder
	read     int64
}

func (l *lookahead) Read(p []byte) (n int, err error) {
	room := l.consumed() + limits.EventBytes + 1 - l.read
	if room <= 0 && l.broken == nil {
		l.broken = limits.ErrEventBytes
	}
	err = l.next(func() error {
		if l.pos == len(l.buf) {
			return io.EOF
		}
		n = copy(p[:min(int64(len(p)), room)], l.buf[l.pos:])
		l.pos, l.read = l.pos+n, l.read+int64(n)
		return nil
	})
	return n, err
}

// operationJSON is an operation in the JSON format of tools such as Maelstrom and elle-cli.
type operationJSON struct {
	Index   json.RawMessage `json:"index"`
	Process json.RawMessage `json:"process"`
	Type    string          `json:"type"`
	F       string          `json:"f"`
	Key     json.RawMessage `json:"key"`
	Value   json.RawMessage `json:"value"`
	Time    json.RawMessage `json:"time"`
	Error   json.RawMessage `json:"error"`
	Found   json.RawMessage `json:"found"`
	Final   json.RawMessage `json:"final?"`
}

// decodeOperation reads one object. It reports false if it is not a client's.
func (s *scanner) decodeOperation(d *json.Decoder) (o operation, client bool, err error) {
	var text json.RawMessage
	if err := d.Decode(&text); err != nil {
		return o, false, err
	}
	others, err := checkFields(text)
	if err != nil {
		return o, false, err
	}
	var e operationJSON
	err = json.Unmarshal(text, &e) // it fills the other fields even if one has the wrong type
	o.process, client = s.processes.of(compact(e.Process))
	if !client {
		return o, false, nil // the nemesis may have any f
	}
	if err != nil {
		return o, false, err
	}
	o.kind = kinds[":"+strings.TrimPrefix(e.Type, ":")]
	if o.kind == 0 {
		return o, false, errors.New("its type is not one of invoke, ok, fail, info")
	}
	o.f, o.err = s.name([]byte(strings.TrimPrefix(e.F, ":"))), s.note(compact(e.Error))
	o.value, o.found = compact(e.Value), compact(e.Found)
	o.key, o.time = compact(e.Key), -1
	o.final = isTrue(e.Final)
	if !o.setTime(e.Time) {
		others = append(others, otherField{"time", e.Time})
	}
	o.suspects = s.others.add(others)
	return o, true, nil
}

// fieldsJSON are the fields that have a meaning.
var fieldsJSON = []string{"process", "type", "f", "key", "value", "time", "error", "found", "final?"}

// checkFields refuses an object with a duplicate field, or with a known field in the wrong case. Both mistakes would
// change the history unnoticed. It returns the fields that have no meaning.
func checkFields(text []byte) (others []otherField, err error) {
	d := json.NewDecoder(bytes.NewReader(text))
	switch token, err := d.Token(); {
	case err != nil:
		return nil, err
	case token == nil:
		return nil, errors.New("null is not allowed")
	case token != json.Delim('{'):
		return nil, errors.New("it is not an object")
	}
	seen := make(map[string]bool, len(fieldsJSON))
	for d.More() {
		token, err := d.Token()
		if err != nil {
			return nil, err
		}
		name, _ := token.(string) // the decoder allows nothing else here
		if seen[name] {
			return nil, fmt.Errorf("field %.40q appears twice", name)
		}
		seen[name] = true
		if len(seen) > limits.EventFields {
			return nil, limits.ErrEventFields
		}
		for _, known := range fieldsJSON {
			if name != known && strings.EqualFold(name, known) {
				return nil, fmt.Errorf("field %q is unknown: write %q", name, known)
			}
		}
		var value json.RawMessage
		if err := d.Decode(&value); err != nil {
			return nil, err
		}
		if limits.TooDeep(value) {
			return nil, limits.ErrValueDepth
		}
		if !slices.Contains(fieldsJSON, name) {
			others = append(others, otherField{name, value})
		}
	}
	return others, nil
}

// compact removes the white space of a pretty-printed value.
func compact(value json.RawMessage) json.RawMessage {
	var out bytes.Buffer
	if json.Compact(&out, value) != nil { // no value
		return value
	}
	return out.Bytes()
}
