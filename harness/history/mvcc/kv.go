package mvcc

import (
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"unicode/utf8"
)

// KV is a key with its value and metadata. It is encoded as an array, in the order of its fields, to keep histories
// small.
type KV struct {
	Key, Value string
	// Create is the revision that created the key, and Mod the one that last changed it. Version counts its changes
	// since it was created.
	Create, Mod, Version int64
	Lease                int64 // 0 is none
}

// UnknownValue is the value of a key in a model if one of several indeterminate changes has set it.
const UnknownValue = "\x00unknown"

// Unrecorded is the create revision, version or lease of a key in an answer that was recorded without that field.
const Unrecorded int64 = -1 << 53

// Is reports whether a key of a model matches one that a store returned.
func (kv KV) Is(reported KV) bool {
	if kv.Value == UnknownValue {
		kv.Value = reported.Value
	}
	return kv == reported.FilledFrom(kv)
}

// FilledFrom returns the key with its [Unrecorded] fields taken from a model.
func (kv KV) FilledFrom(model KV) KV {
	if kv.Create == Unrecorded {
		kv.Create = model.Create
	}
	if kv.Version == Unrecorded {
		kv.Version = model.Version
	}
	if kv.Lease == Unrecorded {
		kv.Lease = model.Lease
	}
	return kv
}

// String describes the key for a message.
func (kv KV) String() string {
	return fmt.Sprintf("%s = %s (revision %d)", kv.Key, kv.Value, kv.Mod)
}

// KVs is a list of keys, encoded as [["k","v",2,5,2,0], ...].
type KVs []KV

// MarshalJSON implements [json.Marshaler].
func (kvs KVs) MarshalJSON() ([]byte, error) {
	b := make([]byte, 0, 2+32*len(kvs))
	b = append(b, '[')
	for i, kv := range kvs {
		if i > 0 {
			b = append(b, ',')
		}
		b = kv.append(b)
	}
	return append(b, ']'), nil
}

func (kv KV) append(b []byte) []byte {
	b = appendText(append(b, '['), kv.Key)
	b = appendText(append(b, ','), kv.Value)
	for _, n := range []int64{kv.Create, kv.Mod, kv.Version, kv.Lease} {
		b = strconv.AppendInt(append(b, ','), n, 10)
	}
	return append(b, ']')
}

// appendText appends a JSON string.
func appendText(b []byte, text string) []byte {
	plain := true
	for i := range len(text) {
		plain = plain && text[i] >= ' ' && text[i] < utf8.RuneSelf && text[i] != '"' && text[i] != '\\'
	}
	if plain {
		return append(append(append(b, '"'), text...), '"')
	}
	quoted, _ := json.Marshal(text) // cannot fail for a string
	return append(b, quoted...)
}

// UnmarshalJSON implements [json.Unmarshaler].
func (kvs *KVs) UnmarshalJSON(b []byte) error {
	r := reader{rest: b}
	*kvs = nil
	r.list(func() { *kvs = append(*kvs, r.kv()) })
	return r.done()
}

// Event is a change of a key that a watch received.
type Event struct {
	KV
	// Deleted says that the key was deleted. Only Key and Mod are set then.
	Deleted bool
	// Prev is the key before the change. It is nil if it was not requested, or the key did not exist.
	Prev *KV
}

// String describes the change for a message.
func (e Event) String() string {
	if e.Deleted {
		return fmt.Sprintf("%s deleted (revision %d)", e.Key, e.Mod)
	}
	return e.KV.String()
}

// Equal reports whether two events are equal, including Prev.
func (e Event) Equal(other Event) bool {
	return e.KV == other.KV && e.Deleted == other.Deleted && (e.Prev == nil) == (other.Prev == nil) &&
		(e.Prev == nil || *e.Prev == *other.Prev)
}

// Events is a list of events. A put is encoded as [["k","v",2,5,2,0],0], and a deletion has 1 in place of 0. Prev, if
// there is one, is a third element.
type Events []Event

// MarshalJSON implements [json.Marshaler].
func (events Events) MarshalJSON() ([]byte, error) {
	b := []byte{'['}
	for i, e := range events {
		if i > 0 {
			b = append(b, ',')
		}
		b = e.KV.append(append(b, '['))
		if e.Deleted {
			b = append(b, ",1"...)
		} else {
			b = append(b, ",0"...)
		}
		if e.Prev != nil {
			b = e.Prev.append(append(b, ','))
		}
		b = append(b, ']')
	}
	return append(b, ']'), nil
}

// UnmarshalJSON implements [json.Unmarshaler].
func (events *Events) UnmarshalJSON(b []byte) error {
	r := reader{rest: b}
	*events = nil
	r.list(func() {
		r.take('[')
		e := Event{KV: r.kv()}
		r.take(',')
		e.Deleted = r.number() == 1
		if r.next() == ',' {
			r.take(',')
			prev := r.kv()
			e.Prev = &prev
		}
		r.take(']')
		*events = append(*events, e)
	})
	return r.done()
}

// reader parses JSON arrays of strings and integers that contain no white space.
type reader struct {
	rest []byte
	err  error
}

var errForm = errors.New("keys must be written as [\"key\",\"value\",create,mod,version,lease], without spaces")

func (r *reader) fail() {
	if r.err == nil {
		r.err = errForm
	}
	r.rest = nil
}

func (r *reader) next() byte {
	if len(r.rest) == 0 {
		return 0
	}
	return r.rest[0]
}

func (r *reader) take(c byte) {
	if r.next() != c {
		r.fail()
		return
	}
	r.rest = r.rest[1:]
}

func (r *reader) done() error {
	if r.err == nil && len(r.rest) > 0 {
		r.fail()
	}
	return r.err
}

func (r *reader) list(one func()) {
	r.take('[')
	if r.next() == ']' {
		r.take(']')
		return
	}
	for r.err == nil {
		one()
		if r.next() != ',' {
			break
		}
		r.take(',')
	}
	r.take(']')
}

func (r *reader) kv() (kv KV) {
	r.take('[')
	kv.Key = r.text()
	r.take(',')
	kv.Value = r.text()
	for _, n := range []*int64{&kv.Create, &kv.Mod, &kv.Version, &kv.Lease} {
		r.take(',')
		*n = r.number()
	}
	r.take(']')
	return kv
}

func (r *reader) text() string {
	if r.next() != '"' {
		r.fail()
		return ""
	}
	escaped := false
	for i := 1; i < len(r.rest); i++ {
		switch r.rest[i] {
		case '\\':
			escaped = true
			i++
		case '"':
			whole := r.rest[:i+1]
			r.rest = r.rest[i+1:]
			if !escaped {
				return string(whole[1:i])
			}
			var text string
			if json.Unmarshal(whole, &text) != nil {
				r.fail()
			}
			return text
		}
	}
	r.fail()
	return ""
}

func (r *reader) number() int64 {
	i := 0
	for i < len(r.rest) && (r.rest[i] == '-' || r.rest[i]-'0' <= 9) {
		i++
	}
	n, err := strconv.ParseInt(string(r.rest[:i]), 10, 64)
	if err != nil {
		r.fail()
		return 0
	}
	r.rest = r.rest[i:]
	return n
}
