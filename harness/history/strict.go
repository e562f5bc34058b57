package history

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"strconv"
	"strings"

	"github.com/sunder-dev/sunder/harness/foreign"
)

// once decodes a note that may appear only once.
func once[T any](into **T, f string, value json.RawMessage, required ...string) error {
	v, err := Strictly[T](value, required...)
	switch {
	case err != nil:
		return fmt.Errorf("%s: %w", f, err)
	case *into != nil:
		return fmt.Errorf("%s appears twice", f)
	}
	*into = &v
	return nil
}

// decodeCache remembers decoded values, because nodes report the same status many times.
type decodeCache[T any] struct {
	last  json.RawMessage
	value T
	all   map[string]T
}

// maxCached limits the size of a decodeCache.
const maxCached = 1 << 12

func (k *decodeCache[T]) read(v Value, required ...string) (T, error) {
	text := v.Text()
	if len(text) > 0 && bytes.Equal(text, k.last) {
		return k.value, nil
	}
	value, ok := k.all[string(text)]
	if !ok {
		var err error
		if value, err = Strictly[T](text, required...); err != nil {
			return value, err
		}
		if k.all == nil {
			k.all = make(map[string]T)
		}
		if len(k.all) < maxCached {
			k.all[string(text)] = value
		}
	}
	k.last, k.value = text, value
	return value, nil
}

// Strictly decodes a JSON value. It refuses an object with an unknown or duplicate field, with a field in the wrong
// case, or without one of the required fields.
func Strictly[T any](text json.RawMessage, required ...string) (v T, err error) {
	if len(text) == 0 {
		return v, errors.New("there is no value")
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	if err := d.Decode(&v); err != nil {
		return v, fmt.Errorf("%s: %w", quote(text), err)
	}
	if _, err := d.Token(); err != io.EOF {
		return v, fmt.Errorf("%s: unexpected text after the value", quote(text))
	}
	if t := reflect.TypeFor[T](); t.Kind() == reflect.Struct {
		if string(bytes.TrimSpace(text)) == "null" {
			return v, errors.New("null is not allowed")
		}
		return v, fieldsOnce(text, t, required)
	}
	return v, nil
}

// fieldsOnce checks that an object has only fields of type t, each spelled exactly and at most once, and all required
// ones.
func fieldsOnce(text json.RawMessage, t reflect.Type, required []string) error {
	known := make(map[string]bool)
	for field := range t.Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		known[name] = true
	}
	d := json.NewDecoder(bytes.NewReader(text))
	if _, err := d.Token(); err != nil { // the brace
		return err
	}
	for d.More() {
		token, err := d.Token()
		if err != nil {
			return err
		}
		name, _ := token.(string)
		if !known[name] {
			return fmt.Errorf("%s: field %s is unknown, or appears twice", quote(text), quote(name))
		}
		known[name] = false
		var skipped json.RawMessage
		if err := d.Decode(&skipped); err != nil && !errors.Is(err, io.EOF) {
			return err
		}
	}
	for _, name := range required {
		if known[name] {
			return fmt.Errorf("%s: field %s is missing", quote(text), quote(name))
		}
	}
	return nil
}

// maxQuoted is the length to which an error message shortens text from a file.
const maxQuoted = 80

// quote shortens and quotes text from a file, for an error message.
func quote[T ~string | ~[]byte](text T) string {
	return strconv.Quote(foreign.Clip(string(text), maxQuoted))
}
