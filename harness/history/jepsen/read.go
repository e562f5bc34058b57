// Package jepsen reads histories that Jepsen recorded, and writes ours for its checkers: so anybody can hold
// sunder's verdict against Knossos', and Knossos' against sunder's.
//
// Of a foreign history only clients' operations are taken. What they mean is what Knossos takes them for: a read that
// is :ok and nil says nothing of what the register holds, the value of a completion counts and not that of the call,
// and every process but :nemesis is a client. A :fail of a compare-and-set may mean anything that did not happen, so
// that it is no observation, unless it says what was :found, as what we write does.
package jepsen

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
)

// operation is an event as Jepsen has it.
type operation struct {
	process int // or noProcess
	kind    history.Kind
	f       string // empty if the history does not say
	value   []byte // JSON
	time    int64  // ns; before 0 if it is not known
	err     string
	found   []byte // by a compare-and-set that failed; ours
	pos     int    // where it ends in the text
}

var kinds = map[string]history.Kind{
	":invoke": history.Invoke,
	":ok":     history.OK,
	":fail":   history.Fail,
	":info":   history.Info,
}

// maxFile bounds what is read into memory.
const maxFile = 4 << 30

// ReadEDN reads a history.edn: a vector or a list of maps, or one map after the other.
func ReadEDN(r io.Reader, name string) (*history.History, error) {
	text, err := io.ReadAll(io.LimitReader(r, maxFile+1))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	if len(text) > maxFile {
		return nil, fmt.Errorf("%s: is larger than %d GiB", name, maxFile>>30)
	}
	s := &scanner{buf: text}
	ops, err := s.operations()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", s.where(name), err)
	}
	return build(ops, s.processes, name, s.buf)
}

// where says in which line the scanner is.
func (s *scanner) where(name string) string { return lineAt(name, s.buf, s.pos) }

func lineAt(name string, text []byte, pos int) string {
	return fmt.Sprintf("%s:%d", name, 1+bytes.Count(text[:min(pos, len(text))], []byte("\n")))
}

// operations reads maps, or a vector or a list of them, to the end of the text.
func (s *scanner) operations() (ops []operation, err error) {
	var end byte // of the collection, if it is one
	for begin, close := range map[byte]byte{'[': ']', '(': ')'} {
		begins, err := s.eat(begin)
		if err != nil {
			return nil, err
		}
		if begins {
			end = close
			break
		}
	}
	for {
		more, err := s.more()
		switch {
		case err != nil:
			return nil, err
		case !more && end != 0:
			return nil, errEnd
		case !more:
			return ops, nil
		}
		if end != 0 && s.buf[s.pos] == end {
			s.pos++
			if more, err := s.more(); err != nil || more {
				return nil, errors.Join(err, errors.New("there is more after the operations"))
			}
			return ops, nil
		}
		o, client, err := s.operation()
		if err != nil {
			return nil, err
		}
		if client {
			ops = append(ops, o)
		}
	}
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
			errors.New("an operation is a map, as {:process 0, :type :invoke, :f :read, :value nil}"),
		)
	}
	has := make(map[string]bool, 8)
	o.time = -1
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
			return o, false, fmt.Errorf("%.40s comes twice", field)
		}
		has[field] = true
		v, err := s.keep()
		if err != nil {
			return o, false, err
		}
		switch field {
		case ":process":
			process = v
		case ":type":
			kind = v
		case ":f":
			f = v
		case ":value":
			o.value = v
		case ":time":
			if at, err := strconv.ParseInt(string(v), 10, 64); err == nil {
				o.time = at
			}
		case ":error":
			o.err = s.note(v)
		case ":found":
			o.found = v
		}
	}
	if o.process, client = s.processes.of(process); !client {
		return o, false, nil
	}
	if len(kind) == 0 {
		return o, false, errors.New("an operation has no :type")
	}
	o.pos = s.pos - 1
	o.kind, o.f = kinds[s.name(bytes.Trim(kind, `"`))], s.name(bytes.Trim(f, `"`))
	if o.kind == 0 || !isNil(f) && (len(o.f) < 2 || o.f[0] != ':') {
		return o, false, fmt.Errorf(
			"an operation has a :type of :invoke, :ok, :fail, :info, and a keyword as :f, not %.40s and %.40s",
			orNil(kind),
			orNil(f),
		)
	}
	if o.f = strings.TrimPrefix(o.f, ":"); isNil(f) {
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

// keep reads a value that stays.
func (s *scanner) keep() ([]byte, error) {
	if cap(s.values)-len(s.values) < 1<<10 {
		s.values = make([]byte, 0, 1<<20)
	}
	start := len(s.values)
	values, err := s.value(s.values)
	if err != nil {
		return nil, err
	}
	s.values = values
	return values[start:len(values):len(values)], nil
}

// name returns a text of which there are few.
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

// note returns an :error in words.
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
