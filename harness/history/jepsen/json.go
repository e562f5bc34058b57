package jepsen

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
)

// ReadJSON reads operations as JSON objects, either in one array or one after the other:
// [{"process":0,"type":"invoke",…}, …]. The fields mean the same as in EDN, and others are ignored.
func ReadJSON(r io.Reader, name string) (*history.History, error) {
	limited := &io.LimitedReader{R: r, N: maxFile + 1}
	buffered := bufio.NewReader(limited)
	start, _ := buffered.Peek(buffered.Size()) // the decoder meets the same error
	array := bytes.HasPrefix(bytes.TrimSpace(start), []byte("["))
	d := json.NewDecoder(buffered)
	const wanted = "it begins as JSON operations, as " + `[{"process":0,"type":"invoke","f":"write","value":1}]`
	if array {
		_, _ = d.Token() // the bracket
	}
	var ops []operation
	s := &scanner{}
	for i := 0; d.More(); i++ {
		o, client, err := s.operationJSON(d)
		if err != nil {
			return nil, fmt.Errorf("%s: %s; operation %d is none: %w", name, wanted, i, err)
		}
		if o.pos = -1 - i; client {
			ops = append(ops, o)
		}
	}
	if array {
		if _, err := d.Token(); err != nil {
			return nil, fmt.Errorf("%s: %s, and is none: the array does not end: %w", name, wanted, err)
		}
	}
	switch _, err := d.Token(); {
	case limited.N == 0:
		return nil, fmt.Errorf("%s: is larger than %d GiB", name, maxFile>>30)
	case errors.Is(err, io.EOF):
	case array:
		return nil, errors.Join(fmt.Errorf("%s: there is more after the array of operations", name), err)
	default:
		return nil, errors.Join(fmt.Errorf("%s: there is more after the operations", name), err)
	}
	return build(ops, s.processes, name, nil)
}

// operationJSON reads one object. It reports false if it is not a client's.
func (s *scanner) operationJSON(d *json.Decoder) (o operation, client bool, err error) {
	fields, err := readFields(d)
	if err != nil {
		return o, false, err
	}
	if o.process, client = s.processes.of(fields["process"]); !client {
		return o, false, nil
	}
	var kind string
	if json.Unmarshal(fields["type"], &kind) == nil {
		o.kind = kinds[":"+strings.TrimPrefix(kind, ":")]
	}
	if o.kind == 0 {
		return o, false, errors.New("its type is none of invoke, ok, fail, info")
	}
	if f := fields["f"]; !isNil(f) && json.Unmarshal(f, &o.f) != nil {
		return o, false, errors.New("its f is no string")
	}
	o.f, o.value, o.found = s.name([]byte(strings.TrimPrefix(o.f, ":"))), fields["value"], fields["found"]
	if o.time, err = strconv.ParseInt(string(fields["time"]), 10, 64); err != nil {
		o.time = -1
	}
	o.err = s.note(fields["error"])
	return o, true, nil
}

// fieldsJSON are the fields that have a meaning.
var fieldsJSON = []string{"process", "type", "f", "value", "time", "error", "found"}

// readFields reads an object. It refuses a field that comes twice, and a known one in other letters: both are
// mistakes that would change the history unnoticed.
func readFields(d *json.Decoder) (map[string]json.RawMessage, error) {
	switch token, err := d.Token(); {
	case err != nil:
		return nil, err
	case token == nil:
		return nil, errors.New("null is no value of it")
	case token != json.Delim('{'):
		return nil, errors.New("it is no object")
	}
	fields := make(map[string]json.RawMessage, len(fieldsJSON))
	for d.More() {
		token, err := d.Token()
		if err != nil {
			return nil, err
		}
		name, _ := token.(string) // the decoder allows nothing else here
		if _, twice := fields[name]; twice {
			return nil, fmt.Errorf("field %.40q comes twice", name)
		}
		if lower := strings.ToLower(name); lower != name && slices.Contains(fieldsJSON, lower) {
			return nil, fmt.Errorf("field %q is unknown: write %q", name, lower)
		}
		var value json.RawMessage
		if err := d.Decode(&value); err != nil {
			return nil, err
		}
		fields[name] = compact(value)
	}
	_, err := d.Token() // the brace
	return fields, err
}

// compact returns a value without the line breaks and blanks of a file that is written for readers.
func compact(value json.RawMessage) json.RawMessage {
	var out bytes.Buffer
	if json.Compact(&out, value) != nil { // no value
		return value
	}
	return out.Bytes()
}
