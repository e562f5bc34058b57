package jepsen

import "bytes"

// IsEDN reports whether a text begins with a whole operation that [ReadEDN] reads. The rest may be missing.
func IsEDN(start []byte) bool {
	s := &scanner{buf: start}
	if more, err := s.more(); err != nil || !more {
		return false
	}
	if c := s.buf[s.pos]; c == '[' || c == '(' {
		s.pos++
	}
	_, _, err := s.operation()
	return err == nil
}

// IsText reports whether a text begins with a process, a type and a function, as [ReadText] reads them.
func IsText(start []byte) bool {
	line, _, _ := bytes.Cut(bytes.TrimSpace(start), []byte("\n"))
	s := &scanner{buf: line}
	if len(s.token()) == 0 || s.space() != nil || kinds[string(s.token())] == 0 {
		return false
	}
	return s.space() == nil && bytes.HasPrefix(s.token(), []byte(":"))
}

// IsLog reports whether some line of a text is an operation that [ReadLog] reads.
func IsLog(start []byte) bool {
	for line := range bytes.Lines(start) {
		if operation, ok := logged(line); ok && IsText(operation) {
			return true
		}
	}
	return false
}
