package history

import (
	"errors"
	"fmt"
	"math"
)

// The codec is written by hand for this one line format, because decoding, and not checking, dominates the time to
// check a large history; BenchmarkDecode compares it with libraries. Lines as sunder writes them take the fast path in
// own.go, and all others the general one here.

// The fields of a line, as bits. A duplicate or missing field is an error, because a misread history gives a wrong
// verdict.
const (
	fieldIndex = 1 << iota
	fieldAt
	fieldProcess
	fieldKind
	fieldF
	fieldNode
	fieldKey
	fieldValue
	fieldErr
	fieldVersion
	fieldRevision
	fieldTerm
	fieldFinal

	fieldsRequired = fieldAt | fieldProcess | fieldKind | fieldF
)

var fieldNames = [...]struct {
	name string
	bit  int
}{
	{"index", fieldIndex}, {"at", fieldAt}, {"process", fieldProcess}, {"kind", fieldKind}, {"f", fieldF},
	{"node", fieldNode}, {"key", fieldKey}, {"value", fieldValue}, {"err", fieldErr},
	{"version", fieldVersion}, {"revision", fieldRevision}, {"term", fieldTerm}, {"final", fieldFinal},
}

func fieldOf(name []byte) int {
	for _, f := range fieldNames {
		if f.name == string(name) {
			return f.bit
		}
	}
	return 0
}

// raw is a decoded line. Its byte slices point into the line, or are freshly unescaped.
type raw struct {
	index, at, process int64
	kind               Kind
	f, node, key, err  []byte
	value              []byte
	number             uint64 // the packed value; see pack
	form               form
	stamp              Stamp
	final              bool
	has, null          int // the fields that the line has, and those of them that are null
}

var errLine = errors.New("not a history event")

// decodeAny parses one line (without its newline) into r.
func decodeAny(line []byte, r *raw) error {
	*r = raw{}
	d := decoder{buf: line}
	if !d.eat('{') {
		return fmt.Errorf("%w: a line is one JSON object, and this one starts with %s", errLine, d.here())
	}
	for first := true; ; first = false {
		if d.eat('}') {
			break
		}
		if !first && !d.eat(',') {
			return fmt.Errorf("%w: expected ',' or '}' at column %d, found %s", errLine, d.pos+1, d.here())
		}
		name, err := d.str()
		if err != nil {
			return fmt.Errorf("%w: field name: %w", errLine, err)
		}
		bit := fieldOf(name)
		switch {
		case bit == 0:
			return fmt.Errorf("%w: unknown field %s", errLine, quote(name))
		case r.has&bit != 0:
			return fmt.Errorf("%w: field %q appears twice", errLine, name)
		case !d.eat(':'):
			return fmt.Errorf("%w: expected ':' after %q at column %d, found %s", errLine, name, d.pos+1, d.here())
		}
		r.has |= bit
		if err := d.field(bit, r); err != nil {
			return fmt.Errorf("%w: field %q: %w", errLine, name, err)
		}
	}
	d.space()
	if d.pos != len(d.buf) {
		return fmt.Errorf("%w: unexpected text after the closing brace at column %d: %s", errLine, d.pos+1, d.here())
	}
	if missing := fieldsRequired &^ r.has; missing != 0 {
		for _, f := range fieldNames {
			if f.bit&missing != 0 {
				return fmt.Errorf("%w: field %q is missing", errLine, f.name)
			}
		}
	}
	return nil
}

func (d *decoder) field(bit int, r *raw) (err error) {
	d.space()
	if bit&(fieldsRequired|fieldValue) == 0 && hasAt(d.buf, d.pos, "null") { // as if the field were missing
		d.pos += len("null")
		r.null |= bit
		return nil
	}
	switch bit {
	case fieldIndex:
		r.index, err = d.integer(0, math.MaxInt32)
	case fieldAt:
		r.at, err = d.integer(0, int64(Never)-1)
	case fieldProcess:
		r.process, err = d.integer(Controller, math.MaxInt32)
	case fieldKind:
		var name []byte
		if name, err = d.str(); err == nil {
			var ok bool
			r.kind, ok = kindOf(name)
			if !ok {
				err = fmt.Errorf("%s is not one of invoke, ok, fail, info, note", quote(name))
			}
		}
	case fieldF:
		r.f, err = d.name()
		if err == nil && len(r.f) == 0 {
			err = errors.New("is empty")
		}
	case fieldNode:
		r.node, err = d.name()
	case fieldKey:
		r.key, err = d.name()
	case fieldErr:
		r.err, err = d.str()
	case fieldValue:
		r.value, err = d.any()
		if err == nil {
			r.number, r.form = pack(r.value)
		}
	case fieldVersion:
		r.stamp.Version, err = d.natural()
	case fieldRevision:
		r.stamp.Revision, err = d.natural()
	case fieldTerm:
		r.stamp.Term, err = d.natural()
	case fieldFinal:
		r.final, err = d.boolean()
	}
	return err
}
