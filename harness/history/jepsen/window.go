package jepsen

import (
	"bytes"
	"errors"
	"io"

	"github.com/sunder-dev/sunder/harness/internal/limits"
)

// window is a scanner over a stream. Before each operation it buffers more than the maximum size of an operation. The
// scanner thus never has to wait for input, and an endless operation costs only the buffer.
type window struct {
	scanner
	r      io.Reader
	text   []byte // the buffered part of the stream; the scanner's buf is a prefix of it
	ended  bool
	broken error // the read error, if any

	line, counted int // text[counted] is on this line
}

// maxStep is the size of an operation with the end of its line.
const maxStep = limits.EventBytes + 1

// next calls read, which consumes one operation or line. The scanner sees one byte more than the size limit.
func (w *window) next(read func() error) error {
	if !w.ended && len(w.text)-w.pos <= maxStep {
		w.refill()
	}
	if w.broken != nil {
		return w.broken
	}
	start := w.pos
	w.buf = w.text[:min(len(w.text), start+maxStep+1)]
	err := read()
	if w.pos-start > maxStep {
		// Make the error name the line on which the operation begins.
		w.pos = len(w.buf) - len(bytes.TrimLeft(w.buf[start:], " ,\t\r\n")) + 1
		return limits.ErrEventBytes
	}
	return err
}

// refill drops what has been consumed, and reads until the buffer is full or the stream ends.
func (w *window) refill() {
	const size = maxStep + maxStep/4
	w.lineAt(w.pos)
	w.text = w.text[:copy(w.text, w.text[w.pos:])]
	w.pos, w.counted = 0, 0
	for !w.ended && len(w.text) < size {
		if len(w.text) == cap(w.text) {
			w.text = append(make([]byte, 0, min(max(8*len(w.text), 4<<10), size)), w.text...)
		}
		n, err := w.r.Read(w.text[len(w.text):cap(w.text)])
		w.text, w.ended = w.text[:len(w.text)+n], err != nil
		if !errors.Is(err, io.EOF) {
			w.broken = err
		}
	}
}

// lineAt returns the line of a position in the buffer. Positions before that of an earlier call count as that one.
func (w *window) lineAt(pos int) int {
	pos = min(pos, len(w.text))
	if pos > w.counted {
		w.line += bytes.Count(w.text[w.counted:pos], []byte{'\n'})
		w.counted = pos
	}
	return w.line
}
