package jepsen

import (
	"bytes"
	"errors"
	"io"

	"github.com/sunder-dev/sunder/harness/internal/limits"
)

// window is a scanner over a stream. Before each operation it buffers more than an operation may take, so the scanner
// never has to wait for input, and an endless operation costs only the buffer.
type window struct {
	scanner
	r      io.Reader
	text   []byte // the buffered part of the stream; the scanner's buf is a prefix of it
	ended  bool
	broken error // kept the stream from being read

	line, counted int // text[counted] is on this line
}

// next calls read, which consumes one operation or line. The scanner sees one byte more than that may take.
func (w *window) next(read func() error) error {
	const most = limits.EventBytes + 1 // with the end of its line
	if !w.ended && len(w.text)-w.pos <= most {
		w.refill(most + most/4)
	}
	if w.broken != nil {
		return w.broken
	}
	start := w.pos
	w.buf = w.text[:min(len(w.text), start+most+1)]
	err := read()
	if w.pos-start > most {
		w.pos = start
		w.skipBlanks()
		w.pos++ // so that the error names the line on which the operation begins
		return limits.ErrEventBytes
	}
	return err
}

func (w *window) skipBlanks() { w.pos = len(w.buf) - len(bytes.TrimLeft(w.buf[w.pos:], " ,\t\r\n")) }

// refill drops what has been consumed, and reads until size bytes are buffered or the stream ends.
func (w *window) refill(size int) {
	w.lineAt(w.pos)
	w.text = w.text[:copy(w.text, w.text[w.pos:])]
	w.pos, w.counted = 0, 0
	for !w.ended && len(w.text) < size {
		if len(w.text) == cap(w.text) {
			w.text = append(make([]byte, 0, min(max(8*len(w.text), 4<<10), size)), w.text...)
		}
		n, err := fill(w.r, w.text[len(w.text):cap(w.text)])
		w.text, w.ended = w.text[:len(w.text)+n], err != nil
		if !errors.Is(err, io.EOF) {
			w.broken = err
		}
	}
}

// lineAt returns the line of a position in the buffer. Positions before that of an earlier call count as that one.
func (w *window) lineAt(pos int) int {
	if pos = min(pos, len(w.text)); pos > w.counted {
		w.line += bytes.Count(w.text[w.counted:pos], []byte{'\n'})
		w.counted = pos
	}
	return w.line
}

// fill is [io.ReadFull], but returns the reader's own error, so that a truncated archive is not taken for its end.
func fill(r io.Reader, p []byte) (n int, err error) {
	for n < len(p) && err == nil {
		var more int
		more, err = r.Read(p[n:])
		n += more
	}
	return n, err
}
