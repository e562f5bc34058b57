package input

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"regexp"

	"github.com/sunder-dev/sunder/harness/history/jepsen"
)

// detect returns the format of a text, and a reader of all of it. It reads ahead until it can parse an operation, but
// no further than one operation may be long.
func detect(r io.Reader) (Format, io.Reader) {
	var start bytes.Buffer
	for _, size := range []int64{4 << 10, 256 << 10, 16 << 20} {
		_, err := io.CopyN(&start, r, size-int64(start.Len()))
		if err != nil {
			r = ended{err} // the format's reader reports it
		}
		if f := recognize(start.Bytes()); f != Auto {
			return f, io.MultiReader(&start, r)
		}
		if err != nil {
			break
		}
	}
	return resemble(start.Bytes()), io.MultiReader(&start, r)
}

// ended is a reader that has returned an error, which may be [io.EOF].
type ended struct{ err error }

func (e ended) Read([]byte) (int, error) { return 0, e.err }

// recognize returns the format in which the beginning of a text can be parsed, or else [Auto].
func recognize(start []byte) Format {
	switch object, err := firstObject(start); {
	case err == nil && len(object.has) > 0:
		return object.format()
	case jepsen.IsEDN(start):
		return Jepsen
	case jepsen.IsText(start):
		return Text
	case jepsen.IsLog(start):
		return Log
	}
	return Auto
}

// jsonArray matches the first bytes of a JSON array of objects.
var jsonArray = regexp.MustCompile(`^\[\s*(\{\s*"|\])`)

// resemble returns the format whose reader can best say what is wrong with a text that has no valid first operation.
func resemble(start []byte) Format {
	start = bytes.TrimLeft(start, " \t\r\n")
	object, _ := firstObject(start) // the fields before the error
	switch {
	case jsonArray.Match(start) || object.has["type"] && object.format() == JSON:
		return JSON
	case len(start) == 0 || start[0] == '{' && bytes.HasPrefix(bytes.TrimSpace(start[1:]), []byte(`"`)):
		return Sunder
	case bytes.ContainsAny(start[:1], "{[(#;,"):
		return Jepsen
	case bytes.Contains(start, []byte("jepsen.")):
		return Log
	}
	return Sunder
}

// jsonObject describes the first object of a JSON text.
type jsonObject struct {
	inArray bool
	has     map[json.Token]bool // which of the fields that tell the formats apart
}

// format tells Jepsen's field type from sunder's fields at and kind.
func (o jsonObject) format() Format {
	own := o.has["at"] && o.has["kind"]
	if o.inArray || o.has["type"] && !own {
		return JSON
	}
	return Sunder
}

// firstObject parses the object with which a text, or the array in it, begins.
func firstObject(start []byte) (jsonObject, error) {
	o := jsonObject{has: map[json.Token]bool{}}
	d := json.NewDecoder(bytes.NewReader(start))
	token, err := d.Token()
	if token == json.Delim('[') {
		o.inArray = true
		token, err = d.Token()
	}
	if token != json.Delim('{') {
		return o, errors.Join(err, errors.New("no JSON object"))
	}
	for d.More() {
		name, err := d.Token()
		if err != nil {
			return o, err
		}
		if err := d.Decode(new(json.RawMessage)); err != nil {
			return o, err
		}
		if name == "type" || name == "at" || name == "kind" {
			o.has[name] = true
		}
	}
	_, err = d.Token()
	return o, err
}
