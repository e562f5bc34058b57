// Package jepsen reads histories that Jepsen recorded, and writes sunder's histories for Jepsen's checkers, so that the
// verdicts of sunder and Knossos can be compared. It is meant for users.
//
// Only the clients' operations are imported. As in Knossos, the value of a completion overrides that of its invocation,
// and every process but :nemesis is a client. Unlike there, an :ok read of nil says that the key is absent. A
// compare-and-set may :fail for any reason, so it is not an observation unless it has the field :found, which
// [WriteEDN] adds.
package jepsen

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/limits"
)

// operation is an event in Jepsen's form.
type operation struct {
	process    int // or noProcess
	kind       history.Kind
	f          string // empty if the history does not say
	value      []byte // JSON
	time       int64  // in nanoseconds; negative if unknown
	billionths int32  // the fraction of a time that is not an integer
	key        []byte // the field :key, as JSON
	err        string
	found      []byte // the value that a failed compare-and-set found; an extension of sunder
	pos        int    // the line on which it ends; or, below 0, -1 minus its index among JSON operations
	suspects   []suspectField
	final      bool // the field :final?
	readsSet   bool // the value is a transaction with a read that returned a set
}

var kinds = map[string]history.Kind{
	":invoke": history.Invoke,
	":ok":     history.OK,
	":fail":   history.Fail,
	":info":   history.Info,
}

// ReadEDN reads a history.edn: a vector or a list of maps, or one map after the other.
func ReadEDN(r io.Reader, name string) (*history.History, error) {
	w := &window{r: r, line: 1}
	ops, err := w.operations()
	if w.broken != nil {
		return nil, fmt.Errorf("%s: %w", name, w.broken)
	}
	if err != nil {
		return nil, fmt.Errorf("%s:%d: %w", name, w.lineAt(w.pos), err)
	}
	return build(ops, w.processes, w.others, name)
}

// operations reads maps, or a vector or a list of them, to the end of the text.
func (w *window) operations() (ops []operation, err error) {
	var end byte // the closing bracket, if there is a collection
	err = w.next(func() error {
		more, err := w.more()
		if more && err == nil {
			end = map[byte]byte{'[': ']', '(': ')'}[w.buf[w.pos]]
			if end != 0 {
				w.pos++
			}
		}
		return err
	})
	for done := false; err == nil && !done; {
		err = w.next(func() error {
			done, err = w.ends(end)
			if done || err != nil {
				return err
			}
			o, client, err := w.operation()
			if client {
				o.pos = w.lineAt(w.pos - 1)
				ops = append(ops, o)
			}
			return err
		})
	}
	return ops, err
}

// ends reports whether the operations end here. end is the closing bracket of their collection, or 0 if they are not in
// one.
func (s *scanner) ends(end byte) (bool, error) {
	switch more, err := s.more(); {
	case err != nil:
		return false, err
	case !more && end != 0:
		return false, errEnd
	case !more:
		return true, nil
	case end == 0 || s.buf[s.pos] != end:
		return false, nil
	}
	s.pos++
	if more, err := s.more(); err != nil || more {
		return false, errors.Join(err, errors.New("unexpected text after the operations"))
	}
	return true, nil
}

// operation reads one map. It reports false if it is not a client's.
func (s *scanner) operation() (o operation, client bool, err error) {
	if tagged, err := s.eat('#'); err != nil {
		return o, false, err
	} else if tagged { // #jepsen.history.Op{…}
		s.token()
	}
	if begins, err := s.eat('{'); err != nil || !begins {
		return o, false, errors.Join(
			err,
			errors.New("an operation must be a map such as {:process 0, :type :invoke, :f :read, :value nil}"),
		)
	}
	has := make(map[string]bool, 8)
	o.time, s.fields = -1, s.fields[:0]
	others := make([]otherField, 0, 4)
	var process, kind, f []byte
	for {
		if end, err := s.eat('}'); err != nil || end {
			if err != nil {
				return o, false, err
			}
			break
		}
		if more, err := s.more(); err != nil || !more {
			return o, false, errors.Join(err, errEnd)
		}
		field, err := s.field()
		if err != nil {
			return o, false, err
		}
		if has[field] {
			return o, false, fmt.Errorf("%.40s appears twice", field)
		}
		has[field] = true
		if len(has) > limits.EventFields {
			return o, false, limits.ErrEventFields
		}
		start := len(s.fields)
		s.setEnd, s.readsSet = 0, false
		if s.fields, err = s.value(s.fields); err != nil {
			return o, false, err
		}
		v := s.fields[start:]
		switch field {
		case ":process":
			process = v
		case ":type":
			kind = v
		case ":f":
			f = v
		case ":value":
			o.value = s.keep(v)
			o.readsSet = s.readsSet
		case ":time":
			if !o.setTime(v) {
				others = append(others, otherField{"time", v})
			}
		case ":key":
			o.key = s.keep(v)
		case ":error":
			o.err = s.note(v)
		case ":found":
			o.found = s.keep(v)
		case ":final?":
			o.final = isTrue(v)
		default:
			others = append(others, otherField{strings.Trim(field, `:"`), v})
		}
	}
	o.process, client = s.processes.of(process)
	if !client {
		return o, false, nil
	}
	o.suspects = s.others.add(others)
	if len(kind) == 0 {
		return o, false, errors.New("an operation has no :type")
	}
	o.kind, o.f = kinds[s.name(bytes.Trim(kind, `"`))], s.name(bytes.Trim(f, `"`))
	if o.kind == 0 || !isNil(f) && (len(o.f) < 2 || o.f[0] != ':') {
		return o, false, fmt.Errorf(":type must be :invoke, :ok, :fail or :info, and :f a keyword, got %.40s and %.40s",
			orNil(kind), orNil(f))
	}
	o.f = strings.TrimPrefix(o.f, ":")
	if isNil(f) {
		o.f = ""
	}
	return o, true, nil
}

// field reads the key of a map entry, which may be any form. Only keywords come back with a leading colon.
func (s *scanner) field() (string, error) {
	if s.buf[s.pos] == ':' {
		return s.name(s.token()), nil
	}
	key, err := s.value(nil)
	return s.name(key), err
}

// isNil reports whether a value is missing or nil.
func isNil(value []byte) bool { return len(value) == 0 || string(value) == "null" }

// isTrue reports whether Clojure takes a value as true.
func isTrue(value []byte) bool { return !isNil(value) && string(value) != "false" }

// keep returns a copy of a value that outlives its operation's text.
func (s *scanner) keep(value []byte) []byte {
	if cap(s.values)-len(s.values) < len(value) {
		s.values = make([]byte, 0, max(len(value), min(2*cap(s.values), 1<<20), 1<<10))
	}
	start := len(s.values)
	s.values = append(s.values, value...)
	return s.values[start:len(s.values):len(s.values)]
}

// name interns a text.
func (s *scanner) name(text []byte) string {
	if name, ok := s.names[string(text)]; ok {
		return name
	}
	if s.names == nil {
		s.names = make(map[string]string)
	}
	name := string(text)
	if len(s.names) < 1<<12 {
		s.names[name] = name
	}
	return name
}

// note converts an :error to text.
func (s *scanner) note(v []byte) string {
	var text string
	switch {
	case string(v) == "null":
		return ""
	case json.Unmarshal(v, &text) != nil:
		text = string(v)
	}
	return s.name([]byte(strings.TrimPrefix(text, ":")))
}

func orNil(v []byte) string {
	if len(v) == 0 {
		return "nil"
	}
	return string(v)
}
