package history

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strconv"
	"unicode/utf8"

	"github.com/sunder-dev/sunder/harness/internal/limits"
)

// decoder scans one line of JSON.
type decoder struct {
	buf []byte
	pos int
}

func (d *decoder) space() {
	for d.pos < len(d.buf) {
		switch d.buf[d.pos] {
		case ' ', '\t', '\r':
			d.pos++
		default:
			return
		}
	}
}

func (d *decoder) eat(c byte) bool {
	d.space()
	if d.pos < len(d.buf) && d.buf[d.pos] == c {
		d.pos++
		return true
	}
	return false
}

// here quotes the text at the current position, for error messages.
func (d *decoder) here() string {
	d.space()
	if d.pos >= len(d.buf) {
		return "the end of the line"
	}
	rest := d.buf[d.pos:]
	return strconv.QuoteToASCII(string(rest[:min(len(rest), 12)]))
}

// natural parses an unsigned number. Stamps use all 64 bits.
func (d *decoder) natural() (uint64, error) {
	d.space()
	return d.digits()
}

func (d *decoder) digits() (uint64, error) {
	start := d.pos
	var n uint64
	for d.pos < len(d.buf) {
		c := d.buf[d.pos] - '0'
		if c > 9 {
			break
		}
		const tenth = math.MaxUint64 / 10
		if n >= tenth && (n > tenth || c > math.MaxUint64%10) {
			return 0, errors.New("the number is too large")
		}
		n = n*10 + uint64(c)
		d.pos++
	}
	switch {
	case d.pos == start:
		return 0, fmt.Errorf("expected an integer, found %s", d.here())
	case d.buf[start] == '0' && d.pos-start > 1:
		return 0, fmt.Errorf("%.40s has a leading zero", d.buf[start:d.pos])
	case d.pos < len(d.buf) && (d.buf[d.pos] == '.' || d.buf[d.pos]|0x20 == 'e'):
		return 0, fmt.Errorf("expected an integer, found %.40s", d.buf[start:])
	}
	return n, nil
}

func (d *decoder) integer(low, high int64) (int64, error) {
	negative := d.eat('-')
	natural, err := d.digits()
	if err != nil {
		return 0, err
	}
	if natural > math.MaxInt64 {
		return 0, errors.New("the number is too large")
	}
	n := int64(natural)
	if negative {
		n = -n
	}
	if n < low || n > high {
		return 0, fmt.Errorf("%d is not between %d and %d", n, low, high)
	}
	return n, nil
}

func (d *decoder) boolean() (bool, error) {
	switch {
	case hasAt(d.buf, d.pos, "true"):
		d.pos += len("true")
		return true, nil
	case hasAt(d.buf, d.pos, "false"):
		d.pos += len("false")
		return false, nil
	}
	return false, fmt.Errorf("expected true or false, found %s", d.here())
}

// str returns the string at the current position, unescaped.
func (d *decoder) str() ([]byte, error) {
	if !d.eat('"') {
		return nil, fmt.Errorf("expected a string, found %s", d.here())
	}
	start := d.pos
	plain := true
	for d.pos < len(d.buf) {
		switch c := d.buf[d.pos]; {
		case c == '"':
			s := d.buf[start:d.pos]
			d.pos++
			if plain {
				return s, nil
			}
			if !utf8.Valid(s) {
				return nil, errors.New("a string is not UTF-8")
			}
			var unescaped string
			if err := json.Unmarshal(d.buf[start-1:d.pos], &unescaped); err != nil {
				return nil, err
			}
			return []byte(unescaped), nil
		case c == '\\':
			plain = false
			d.pos += 2
		case c < ' ':
			return nil, fmt.Errorf("control character %#02x in a string", c)
		default:
			if c >= utf8.RuneSelf {
				plain = false // let encoding/json judge the UTF-8
			}
			d.pos++
		}
	}
	return nil, errors.New("the string does not end")
}

// name parses a string that is used as a name. It refuses half of a surrogate pair, which would make different names
// equal.
func (d *decoder) name() ([]byte, error) {
	start := d.pos
	s, err := d.str()
	if err == nil && bytes.ContainsRune(s, utf8.RuneError) && !bytes.ContainsRune(d.buf[start:d.pos], utf8.RuneError) &&
		!bytes.Contains(bytes.ToLower(d.buf[start:d.pos]), []byte(`\ufffd`)) {
		return nil, errors.New("half of a surrogate pair in a string")
	}
	return s, err
}

// any returns the JSON value at the current position, verbatim.
func (d *decoder) any() ([]byte, error) {
	d.space()
	start := d.pos
	if end := plainValue(d.buf, start); end > start {
		d.pos = end
		return d.buf[start:end], nil
	}
	if d.pos < len(d.buf) && d.buf[d.pos] == '"' {
		if _, err := d.str(); err != nil {
			return nil, err
		}
		return d.buf[start:d.pos], nil
	}
	depth := 0
scan:
	for d.pos < len(d.buf) {
		switch d.buf[d.pos] {
		case '{', '[':
			depth++
			if depth > limits.ValueDepth {
				return nil, limits.ErrValueDepth
			}
		case '}', ']':
			if depth == 0 {
				break scan
			}
			depth--
		case ',':
			if depth == 0 {
				break scan
			}
		case '"':
			if _, err := d.str(); err != nil {
				return nil, err
			}
			continue
		}
		d.pos++
	}
	v := bytes.TrimRight(d.buf[start:d.pos], " \t\r")
	if !json.Valid(v) {
		return nil, fmt.Errorf("%s is not JSON", quote(v))
	}
	return v, nil
}

// Pair returns the elements of a JSON array of two, verbatim. A compare-and-set has such a value.
func Pair(value json.RawMessage) (first, second json.RawMessage, ok bool) {
	d := decoder{buf: value}
	var err error
	if !d.eat('[') {
		return nil, nil, false
	}
	first, err = d.any()
	if err != nil || !d.eat(',') {
		return nil, nil, false
	}
	second, err = d.any()
	if err != nil || !d.eat(']') {
		return nil, nil, false
	}
	d.space()
	return first, second, d.pos == len(value)
}
