package history

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"sync"

	"github.com/sunder-dev/sunder/harness/internal/limits"
)

// ReadFile reads a history from a file, plain or compressed (see [Unpack]). A last line that was cut
// off, as a killed controller leaves it, is dropped with a warning; anything else that is not a
// history is an error that names the file, the line and the reason.
func ReadFile(path string) (h *History, warning string, err error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, "", err
	}
	defer f.Close()
	return Read(f, path)
}

// Read is [ReadFile] for any reader; name stands for the file in errors.
//
// Chunks of lines are decoded concurrently, and put in order by one goroutine.
func Read(r io.Reader, name string) (h *History, warning string, err error) {
	if r, err = Unpack(r); err != nil {
		return nil, "", fmt.Errorf("%s: %w", name, err)
	}
	chunks, stop := decodeChunks(r)
	defer stop()
	h = &History{}
	ids := make(map[*worker]*translation)
	line := 1
	for c := range chunks {
		<-c.done
		if c.broken != nil {
			return nil, "", fmt.Errorf("%s: the file cannot be read to its end: %w", name, c.broken)
		}
		if line == 1 {
			if err := checkFirstLine(c.text); err != nil {
				return nil, "", fmt.Errorf("%s: %w", name, err)
			}
		}
		if ids[c.worker] == nil {
			ids[c.worker] = &translation{symbols: []uint32{0}, names: []uint32{0}}
		}
		at, err := h.addChunk(c, ids[c.worker])
		if err == nil {
			err = c.err
		}
		switch {
		case err != nil && at == c.cutAt:
			return h, fmt.Sprintf("%s:%d: the last line is cut off and was dropped", name, line+c.lineOf(at)), nil
		case err != nil:
			return nil, "", fmt.Errorf("%s:%d: %w", name, line+c.lineOf(at), err)
		}
		line += c.lineOf(len(c.records))
		c.release()
	}
	return h, "", nil
}

// checkFirstLine refuses a history that begins with the description of a run in a newer format.
func checkFirstLine(text []byte) error {
	line, _, _ := bytes.Cut(text, []byte{'\n'})
	var first struct {
		Kind, F string
		Value   json.RawMessage
	}
	if json.Unmarshal(line, &first) == nil && first.Kind == Note.String() && first.F == FTest {
		return CheckVersion(VersionOf(first.Value, "version"), formatVersion)
	}
	return nil
}

// translation maps the symbol numbers of one worker to those of the history.
type translation struct{ symbols, names []uint32 }

// addChunk adds the decoded events of a chunk. It returns the record at which it stopped.
func (h *History) addChunk(c *chunk, ids *translation) (at int, err error) {
	for _, name := range c.symbols {
		ids.symbols = append(ids.symbols, h.symbols.id([]byte(name)))
	}
	for _, name := range c.names {
		ids.names = append(ids.names, h.names.id([]byte(name)))
	}
	for i := range c.records {
		if i == c.indexed[0].at && c.indexed[0].index != h.n || i == c.indexed[1].at {
			which := 0
			if i == c.indexed[1].at {
				which = 1
			}
			return i, fmt.Errorf("%w: got index %d instead of %d: lines are missing or out of order",
				errLine, c.indexed[which].index, h.n)
		}
		rec := &c.records[i]
		rec.key = ids.symbols[rec.key]
		rec.f, rec.node = uint16(ids.names[rec.f]), uint16(ids.names[rec.node])
		if rec.form == literal {
			rec.value = h.texts.add(c.texts.get(rec.value))
		}
		if rec.more != 0 {
			e := c.extras[rec.more]
			e.err = ids.symbols[e.err]
			rec.more = h.addExtra(e)
		}
		if err := h.admit(rec); err != nil {
			return i, err
		}
	}
	if len(h.names.texts) > 1<<16 {
		return len(c.records), errors.New("too many different names of operations and nodes")
	}
	return len(c.records), nil
}

// chunkBytes is how much text is decoded at a time. It stays in the processor's cache from reading to decoding.
const chunkBytes = 1 << 18

// chunk has some whole lines of a file, and their events up to the first invalid line.
type chunk struct {
	text []byte
	done chan struct{} // closed once it is decoded
	free chan<- *chunk

	worker         *worker
	records        []record
	symbols, names []string // those that are new to the worker
	texts          arena
	extras         []extra
	err            error
	cutAt          int   // the record in which the file is truncated, or -1
	blanks         []int // for each blank line, the number of records before it
	broken         error // the read error, if any
	// indexed has the first record with an explicit index, and the first whose index contradicts it.
	indexed [2]struct{ at, index int }
}

func (c *chunk) release() { c.free <- c }

// worker decodes chunks. It has its own symbols, which it keeps from one chunk to the next.
type worker struct{ builder }

// decodeChunks reads and decodes a text in the background. It delivers the chunks in order, possibly before they are
// decoded. The function stop waits for all goroutines.
func decodeChunks(r io.Reader) (chunks <-chan *chunk, stop func()) {
	workers := runtime.GOMAXPROCS(0)
	ordered := make(chan *chunk, workers)
	work := make(chan *chunk, workers)
	free := make(chan *chunk, 3*workers)
	for range cap(free) {
		free <- &chunk{free: free}
	}
	quit := make(chan struct{})
	var wait sync.WaitGroup
	for range workers {
		wait.Go(func() {
			w := &worker{}
			for c := range work {
				w.decode(c)
				close(c.done)
			}
		})
	}
	wait.Go(func() {
		defer close(ordered)
		defer close(work)
		var rest []byte
		for ended := false; !ended; {
			var c *chunk
			select {
			case c = <-free:
			case <-quit:
				return
			}
			*c = chunk{
				free:    free,
				text:    append(c.text[:0], rest...),
				done:    make(chan struct{}),
				records: c.records[:0],
				texts:   c.texts,
				extras:  c.extras[:0],
			}
			c.texts.clear()
			rest, ended = c.fill(r, rest)
			if len(c.text) == 0 && c.broken == nil {
				return
			}
			for _, to := range []chan<- *chunk{work, ordered} {
				select {
				case to <- c:
				case <-quit:
					return
				}
			}
		}
	})
	return ordered, func() { close(quit); wait.Wait() }
}

// fill appends whole lines to the chunk, and returns the part of the next line that it has read.
func (c *chunk) fill(r io.Reader, rest []byte) (next []byte, ended bool) {
	searched := 0
	for size := max(chunkBytes, 2*len(c.text)); ; size = min(2*size, limits.EventBytes+1) {
		if cap(c.text) < size {
			c.text = append(make([]byte, 0, size), c.text...)
		}
		for len(c.text) < size {
			n, err := r.Read(c.text[len(c.text):size])
			c.text = c.text[:len(c.text)+n]
			if err != nil {
				if err != io.EOF { //nolint:errorlint // only io.EOF itself is a clean end
					c.broken = err
				}
				return nil, true
			}
		}
		if end := bytes.LastIndexByte(c.text[searched:], '\n'); end >= 0 {
			end += searched + 1
			next = append(rest[:0], c.text[end:]...)
			c.text = c.text[:end]
			return next, false
		}
		searched = len(c.text)
		if searched > limits.EventBytes {
			return nil, true // decode says that it is too long
		}
	}
}

// decode decodes the lines of a chunk up to the first invalid one.
func (w *worker) decode(c *chunk) {
	symbols, names := max(1, len(w.symbols.texts)), max(1, len(w.names.texts))
	w.texts, w.extras = c.texts, c.extras
	c.worker, c.cutAt, c.indexed[0].at, c.indexed[1].at = w, -1, -1, -1
	var event raw
	for rest := c.text; len(rest) > 0 && c.err == nil; {
		line, after, whole := bytes.Cut(rest, []byte{'\n'})
		rest = after
		if blank := c.decodeLine(line, whole, &event); blank {
			c.blanks = append(c.blanks, len(c.records))
			continue
		}
		if c.err == nil {
			var rec record
			rec, c.err = w.build(&event)
			if c.err == nil {
				c.note(&event, len(c.records))
				c.records = append(c.records, rec)
			}
		}
	}
	c.texts, c.extras = w.texts, w.extras
	c.symbols, c.names = w.symbols.since(symbols), w.names.since(names)
}

// lineOf returns the line of the chunk that has a record, from 0.
func (c *chunk) lineOf(record int) int {
	blanks, _ := slices.BinarySearch(c.blanks, record+1)
	return record + blanks
}

// decodeLine decodes one line, or sets the chunk's error. It reports whether the line is blank.
func (c *chunk) decodeLine(line []byte, whole bool, event *raw) (blank bool) {
	if len(line) > limits.EventBytes {
		c.err = fmt.Errorf("%w: %w", errLine, limits.ErrLineBytes)
		return false
	}
	switch {
	case decodeOwn(line, event):
	case len(bytes.TrimSpace(line)) > 0:
		c.err = decodeAny(line, event)
		if c.err != nil && !whole && !limits.TooDeep(line) && isCut(line) {
			c.cutAt = len(c.records)
		}
	default:
		return true
	}
	return false
}

// isCut reports whether a line is the beginning of a JSON object, and not all of it.
func isCut(line []byte) bool {
	var object json.RawMessage
	line = bytes.TrimLeft(line, " \t\r")
	return line[0] == '{' && errors.Is(json.NewDecoder(bytes.NewReader(line)).Decode(&object), io.ErrUnexpectedEOF)
}

// note tracks the explicit index of a line, if it has one.
func (c *chunk) note(r *raw, at int) {
	if r.has&^r.null&fieldIndex == 0 {
		return
	}
	switch first := &c.indexed[0]; {
	case first.at < 0:
		first.at, first.index = at, int(r.index)
	case int(r.index)-at != first.index-first.at && c.indexed[1].at < 0:
		c.indexed[1].at, c.indexed[1].index = at, int(r.index)
	}
}
