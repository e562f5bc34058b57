package nodelog

import (
	"bytes"
	"io"
	"sync"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
)

// maxTappedLine limits the part of a line that a [Tap] passes to OnLine.
const maxTappedLine = 64 << 10

// Tap copies a stream to Writer, and calls OnLine with each complete line. For a report of Go's race detector, which
// spans many lines, OnLine also gets a line that sums it up.
type Tap struct {
	io.Writer
	OnLine  func(line []byte)
	OnReset func()            // may be nil
	OnGap   func(history.Gap) // may be nil

	mu   sync.Mutex
	line []byte
	race raceReport
}

var _ node.GapRecorder = (*Tap)(nil)

// Write implements [io.Writer].
func (t *Tap) Write(p []byte) (int, error) {
	t.split(p)
	return t.Writer.Write(p)
}

func (t *Tap) split(p []byte) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for len(p) > 0 {
		line, rest, complete := bytes.Cut(p, []byte{'\n'})
		if len(t.line)+len(line) > maxTappedLine {
			t.Missed("only the first 64 KiB of a line were read", true)
		}
		t.line = append(t.line, line[:min(maxTappedLine-len(t.line), len(line))]...)
		if complete {
			t.OnLine(t.line)
			if summary := t.race.add(t.line); summary != nil {
				t.OnLine(summary)
			}
			t.line = t.line[:0]
		}
		p = rest
	}
}

// Reset drops the unfinished line of a process that has exited, here and in a Writer that is also a Tap.
func (t *Tap) Reset() {
	t.mu.Lock()
	if len(t.line) > 0 {
		t.Missed("a process ended within a line", true)
	}
	t.line, t.race = t.line[:0], raceReport{}
	t.mu.Unlock()
	if t.OnReset != nil {
		t.OnReset()
	}
	if inner, ok := t.Writer.(*Tap); ok {
		inner.Reset()
	}
}

// Missed reports output that was not parsed, here and to a Writer that is also a Tap; see [history.Gap]. A fleet calls
// it if it fails to read a node's output.
func (t *Tap) Missed(why string, expected bool) {
	if t.OnGap != nil {
		t.OnGap(history.Gap{In: history.GapInLog, Why: why, Expected: expected})
	}
	if inner, ok := t.Writer.(*Tap); ok {
		inner.Missed(why, expected)
	}
}
