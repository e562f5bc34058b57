package foreign

import (
	"cmp"
	"strings"
	"sync"
)

// A Tail keeps the end of a program's output. It is safe for concurrent use.
type Tail struct {
	// Limit is the number of bytes to keep. Zero means 400, which suits an error message.
	Limit int

	mu   sync.Mutex
	text []byte
}

func (t *Tail) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	limit := cmp.Or(t.Limit, 400)
	t.text = append(t.text, p[max(0, len(p)-limit):]...)
	t.text = t.text[max(0, len(t.text)-limit):]
	return len(p), nil
}

// Raw returns the text without white space at its ends.
func (t *Tail) Raw() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return strings.TrimSpace(string(t.text))
}

// LastLine returns the last line of [Tail.Raw].
func (t *Tail) LastLine() string {
	text := t.Raw()
	return text[strings.LastIndexByte(text, '\n')+1:]
}

// String returns the text as one [Printable] line.
func (t *Tail) String() string {
	text := t.Raw()
	return Printable(text, len(text))
}
