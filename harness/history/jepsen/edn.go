package jepsen

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/sunder-dev/sunder/harness/internal/limits"
)

// scanner converts EDN (github.com/edn-format/edn) to JSON. It is written by hand because Jepsen's files have a million
// operations, and forms that Go's only EDN library refuses (tagged maps, #object[… 0x1f …]).
type scanner struct {
	others otherFields
	buf    []byte
	pos    int
	depth  int
	keys   int               // depth of the keys of maps
	fields []byte            // the values of the current operation
	values []byte            // storage for values that are kept
	names  map[string]string // interned keywords

	// JSON has no sets, so the scanner notes where one stands for a list. setEnd is the position after the last set of
	// several elements, and readsSet says that such a set was the result of a micro-operation :r.
	setEnd   int
	readsSet bool

	processes processes
}

// space skips blanks, commas, comments, and forms discarded with #_.
func (s *scanner) space() error {
	for s.pos < len(s.buf) {
		switch c := s.buf[s.pos]; {
		case c == ' ' || c == ',' || c == '\n' || c == '\t' || c == '\r':
			s.pos++
		case c == ';':
			if end := bytes.IndexByte(s.buf[s.pos:], '\n'); end >= 0 {
				s.pos += end
			} else {
				s.pos = len(s.buf)
			}
		case c == '#' && s.pos+1 < len(s.buf) && s.buf[s.pos+1] == '_':
			s.pos += 2
			if _, err := s.value(nil); err != nil {
				return err
			}
		default:
			return nil
		}
	}
	return nil
}

// more reports whether anything is left.
func (s *scanner) more() (bool, error) {
	err := s.space()
	return s.pos < len(s.buf), err
}

// eat skips c if it is next.
func (s *scanner) eat(c byte) (bool, error) {
	if more, err := s.more(); err != nil || !more || s.buf[s.pos] != c {
		return false, err
	}
	s.pos++
	return true, nil
}

var errEnd = errors.New("the text ends in the middle of a form")

// value appends the next form to dst as JSON.
func (s *scanner) value(dst []byte) ([]byte, error) {
	s.depth++
	if s.depth > limits.ValueDepth {
		return nil, limits.ErrValueDepth
	}
	defer func() { s.depth-- }()
	if len(dst) > limits.EventBytes {
		return nil, limits.ErrEventBytes
	}
	more, err := s.more()
	if err != nil {
		return nil, err
	}
	if !more {
		return nil, errEnd
	}
	switch c := s.buf[s.pos]; c {
	case '[':
		s.pos++
		return s.list(dst, ']')
	case '(':
		s.pos++
		return s.list(dst, ')')
	case '{':
		s.pos++
		return s.sorted(dst, '{', '}', s.entry)
	case '"':
		return s.text(dst)
	case '\\':
		s.pos++
		_, size := utf8.DecodeRune(s.buf[s.pos:])
		start := s.pos
		s.pos += size
		s.token()
		return appendText(dst, `\`+string(s.buf[start:s.pos])), nil
	case '#':
		s.pos++
		if set, _ := s.eat('{'); set {
			return s.set(dst)
		}
		if s.pos < len(s.buf) && s.buf[s.pos] == '#' { // ##Inf, ##NaN
			s.pos++
			return appendText(dst, "##"+string(s.token())), nil
		}
		if tag := s.token(); len(tag) == 0 {
			return nil, s.unexpected()
		}
		return s.value(dst) // the tag can be dropped, because equal values have the same one
	default:
		token := s.token()
		if len(token) == 0 {
			return nil, s.unexpected()
		}
		if natural(token) {
			return append(dst, token...), nil
		}
		return appendAtom(dst, string(token)), nil
	}
}

// natural reports whether a text is a JSON number that has only digits.
func natural(text []byte) bool {
	for _, c := range text {
		if c < '0' || c > '9' {
			return false
		}
	}
	return len(text) > 0 && (text[0] != '0' || len(text) == 1)
}

func (s *scanner) unexpected() error {
	if s.pos >= len(s.buf) {
		return errEnd
	}
	r, _ := utf8.DecodeRune(s.buf[s.pos:])
	return fmt.Errorf("unexpected %q", r)
}

// token consumes and returns the text up to the next delimiter.
func (s *scanner) token() []byte {
	start := s.pos
	for s.pos < len(s.buf) && !ends(s.buf[s.pos]) {
		s.pos++
	}
	return s.buf[start:s.pos]
}

// ends reports whether a token ends before c.
func ends(c byte) bool {
	switch c {
	case ' ', ',', '\n', '\t', '\r', '(', ')', '[', ']', '{', '}', '"', ';':
		return true
	}
	return false
}

// list appends the forms up to end.
func (s *scanner) list(dst []byte, end byte) ([]byte, error) {
	start := len(dst)
	dst = append(dst, '[')
	for i := 0; ; i++ {
		done, err := s.eat(end)
		if err != nil {
			return nil, err
		}
		if done {
			return append(dst, ']'), nil
		}
		if i > 0 {
			dst = append(dst, ',')
		}
		if dst, err = s.value(dst); err != nil {
			return nil, err
		}
		isResult := s.depth == microOpDepth && i == resultIndex
		if isResult && s.setEnd == s.pos && isRead(dst[start:]) {
			s.readsSet = true
		}
	}
}

// set appends the elements of a set as a list.
func (s *scanner) set(dst []byte) ([]byte, error) {
	elements := 0
	dst, err := s.sorted(dst, '[', ']', func(dst []byte) ([]byte, error) {
		elements++
		return s.value(dst)
	})
	if elements > 1 {
		s.setEnd = s.pos
	}
	return dst, err
}

// sorted appends the items of a set or a map up to the closing brace. They are sorted, so that equal collections have
// the same text.
func (s *scanner) sorted(dst []byte, begin, end byte, item func([]byte) ([]byte, error)) ([]byte, error) {
	dst = append(dst, begin)
	start := len(dst)
	for {
		done, err := s.eat('}')
		if err != nil {
			return nil, err
		}
		if done {
			break
		}
		if len(dst) > start {
			dst = append(dst, 0) // a separator that cannot occur in JSON
		}
		if dst, err = item(dst); err != nil {
			return nil, err
		}
	}
	if bytes.IndexByte(dst[start:], 0) >= 0 {
		items := bytes.Split(dst[start:], []byte{0})
		slices.SortFunc(items, bytes.Compare)
		copy(dst[start:], bytes.Join(items, []byte{','}))
	}
	return append(dst, end), nil
}

// entry appends a key of a map and its value.
func (s *scanner) entry(dst []byte) ([]byte, error) {
	s.keys++
	if s.keys > limits.KeyDepth {
		return nil, fmt.Errorf("maps are nested in the keys of maps more than %d deep", limits.KeyDepth)
	}
	start := len(dst)
	dst, err := s.value(dst)
	s.keys--
	if err != nil {
		return nil, err
	}
	if dst[start] != '"' {
		dst = appendText(dst[:start], string(dst[start:]))
	}
	return s.value(append(dst, ':'))
}

// text appends a string.
func (s *scanner) text(dst []byte) ([]byte, error) {
	start := s.pos + 1
	for s.pos = start; s.pos < len(s.buf); s.pos++ {
		switch s.buf[s.pos] {
		case '\\':
			s.pos++
		case '"':
			raw := string(s.buf[start:s.pos])
			s.pos++
			if strings.IndexByte(raw, '\\') < 0 {
				return appendLongText(dst, raw)
			}
			plain, err := unescape(raw)
			if err != nil {
				return nil, err
			}
			return appendLongText(dst, plain)
		}
	}
	return nil, errEnd
}

// unescape resolves EDN's escapes, which differ from those of JSON and Go.
func unescape(raw string) (string, error) {
	var b strings.Builder
	for i := 0; i < len(raw); i++ {
		if raw[i] != '\\' {
			b.WriteByte(raw[i])
			continue
		}
		i++
		switch c := raw[i]; c {
		case 't', 'r', 'n', 'b', 'f':
			b.WriteByte(map[byte]byte{'t': '\t', 'r': '\r', 'n': '\n', 'b': '\b', 'f': '\f'}[c])
		case '\\', '"':
			b.WriteByte(c)
		case 'u':
			if i+5 > len(raw) {
				return "", fmt.Errorf("%q is not a valid character", raw[i-1:])
			}
			n, err := strconv.ParseUint(raw[i+1:i+5], 16, 16)
			if err != nil {
				return "", fmt.Errorf("%q is not a valid character", raw[i-1:i+5])
			}
			b.WriteRune(rune(n))
			i += 4
		default:
			return "", fmt.Errorf(`"\%c" is not a valid escape`, c)
		}
	}
	return b.String(), nil
}

// appendLongText is appendText within the limit of an event. Escapes can make a text six times as long, so it is
// converted in pieces.
func appendLongText(dst []byte, text string) ([]byte, error) {
	for first := true; first || text != ""; first = false {
		n, start := min(len(text), 64<<10), len(dst)
		for i := 1; i < utf8.UTFMax && n < len(text) && !utf8.RuneStart(text[n]); i++ {
			n++
		}
		dst, text = appendText(dst, text[:n]), text[n:]
		if !first {
			dst = slices.Delete(dst, start-1, start+1) // the quotes between two pieces
		}
		if len(dst) > limits.EventBytes {
			return nil, limits.ErrEventBytes
		}
	}
	return dst, nil
}

func appendText(dst []byte, text string) []byte {
	if !strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' || r == '"' || r == '\\' }) {
		return append(append(append(dst, '"'), text...), '"')
	}
	quoted, _ := json.Marshal(text) // cannot fail for a string
	return append(dst, quoted...)
}

// appendAtom appends a form that is neither a collection nor a string. Keywords, symbols, and numbers that JSON lacks
// become strings.
func appendAtom(dst []byte, token string) []byte {
	switch token {
	case "nil":
		return append(dst, "null"...)
	case "true", "false":
		return append(dst, token...)
	}
	number := strings.TrimPrefix(token, "+")
	if trimmed := strings.TrimRight(number, "NM"); len(number)-len(trimmed) == 1 {
		number = trimmed // the suffixes for arbitrary size and precision
	}
	if number == "-0" {
		number = "0"
	}
	if number != "" && (number[0] == '-' || number[0]-'0' <= 9) && json.Valid([]byte(number)) {
		return append(dst, number...)
	}
	return appendText(dst, token)
}
