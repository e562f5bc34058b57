package history

import (
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/sunder-dev/sunder/harness/secret"
)

// Log is a history that is being written. Every event is timestamped and handed to the operating system at once, so it
// survives a crash of the controller.
//
// It is safe for concurrent use.
type Log struct {
	mu          sync.Mutex
	w           io.Writer
	clock       func() time.Duration
	last        time.Duration
	next        int
	line        []byte
	err         error
	subscribers []func(Event)
}

// NewLog returns a log that writes to w. The function clock returns the time since the start of the run.
func NewLog(w io.Writer, clock func() time.Duration) *Log {
	return &Log{w: w, clock: clock}
}

// Subscribe registers f to be called with every later event, in order, before Append returns. It must not block or
// append.
func (l *Log) Subscribe(f func(Event)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.subscribers = append(l.subscribers, f)
}

// Append writes e, and returns it with its index and time. The time is taken during the call. Append an invocation
// before sending and a completion after receiving, so that the recorded interval contains the real one.
//
// Secrets are masked in the errors and sentences of notes and faults. Clients and the description of a run mask theirs.
func (l *Log) Append(e Event) Event {
	if e.Process < 0 && e.F != FTest {
		e.Err = secret.Mask(e.Err)
		e.Value = secret.MaskProse(e.Value)
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	l.last = max(l.last, l.clock())
	e.At, e.Index = l.last, l.next
	l.next++
	if l.err != nil {
		return e
	}
	l.line = appendEvent(l.line[:0], &e)
	if _, err := l.w.Write(l.line); err != nil {
		l.err = fmt.Errorf("write event %d: %w", e.Index, err)
	}
	for _, f := range l.subscribers {
		f(e)
	}
	return e
}

// Err returns the first write error. Nothing was written after it, so the history is incomplete.
func (l *Log) Err() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.err
}

// Compress replaces the history file at path with path+".zst". The plain file stays until the compressed one is
// complete.
func Compress(path string) (compressed string, err error) {
	in, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer in.Close()
	compressed = path + ".zst"
	out, err := os.Create(compressed + ".tmp")
	if err != nil {
		return "", err
	}
	defer func() {
		out.Close()
		if err != nil {
			_ = os.Remove(out.Name()) // the plain file is still there
		}
	}()
	z, err := zstd.NewWriter(out, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(2))
	if err != nil {
		return "", err
	}
	if _, err := io.Copy(z, in); err != nil {
		return "", fmt.Errorf("compress %s: %w", path, err)
	}
	if err := z.Close(); err != nil {
		return "", fmt.Errorf("compress %s: %w", path, err)
	}
	if err := out.Close(); err != nil {
		return "", err
	}
	if err := os.Rename(out.Name(), compressed); err != nil {
		return "", err
	}
	return compressed, os.Remove(path)
}
