package canonical

// Scanner splits JSON arrays into their elements without allocating. It relies on the history's readers to have
// validated the text, and checks only the structure that its caller asks for.
type Scanner struct {
	text   []byte
	pos    int
	opened bool // no element of the innermost array has been read yet
	bad    bool
}

// Scan returns a scanner at the start of text.
func Scan(text []byte) Scanner { return Scanner{text: text} }

func isSpace(c byte) bool { return c <= ' ' && (c == ' ' || c == '\n' || c == '\t' || c == '\r') }

func (s *Scanner) take(c byte) bool {
	s.skipSpace()
	if s.pos == len(s.text) || s.text[s.pos] != c {
		return false
	}
	s.pos++
	return true
}

func (s *Scanner) skipSpace() {
	for s.pos < len(s.text) && isSpace(s.text[s.pos]) {
		s.pos++
	}
}

// Open enters an array, if the next value is one.
func (s *Scanner) Open() bool {
	s.opened = s.take('[')
	return s.opened
}

// More reports whether the innermost array has another element. If it has none, More leaves the array.
func (s *Scanner) More() bool {
	first := s.opened
	s.opened = false
	if !first && !s.bad && s.pos < len(s.text) && s.text[s.pos] == ',' {
		s.pos++
		return true
	}
	if s.bad || s.take(']') {
		return false
	}
	s.bad = !first && !s.take(',')
	return !s.bad
}

// Value returns the text of the next value.
func (s *Scanner) Value() []byte {
	s.skipSpace()
	text, i, depth := s.text, s.pos, 0
scan:
	for ; i < len(text); i++ {
		switch text[i] {
		case '"':
			for i++; i < len(text) && text[i] != '"'; i++ {
				if text[i] == '\\' {
					i++
				}
			}
		case '[', '{':
			depth++
			for i+1 < len(text) && text[i+1]-',' <= '9'-',' { // numbers and commas, of which most lists consist
				i++
			}
		case ']', '}':
			if depth == 0 {
				break scan
			}
			depth--
		case ',', ' ', '\n', '\t', '\r':
			if depth == 0 {
				break scan
			}
		}
	}
	if i == s.pos || i > len(text) || depth > 0 {
		s.bad = true
		return nil
	}
	value := text[s.pos:i]
	s.pos = i
	return value
}

// ID returns the ID of the next value in a table. It reads a natural number in one pass.
func (s *Scanner) ID(t *Table) (ID, error) {
	var n ID
	text, i := s.text, s.pos
	for ; i < len(text) && text[i]-'0' <= 9; i++ {
		n = n*10 + ID(text[i]-'0')
	}
	if i == s.pos || i-s.pos > maxPlainZeros || i == len(text) || text[i] != ',' && text[i] != ']' {
		return t.ID(s.Value())
	}
	s.pos = i
	return n, nil
}

// Done reports whether the whole text was read and was well formed.
func (s *Scanner) Done() bool {
	s.skipSpace()
	return !s.bad && s.pos == len(s.text)
}
