package wire

import (
	"bufio"
	"io"
	"iter"
	"time"
)

// stream is one direction of a connection, as its decoder reads it. The decoder is a coroutine: it can use ordinary
// readers, and yet has emitted all messages of a segment before the next segment is looked at.
type stream struct {
	*bufio.Reader
	emit func(Message)
	now  time.Time // of the packet that is being read

	data   []byte // fed, but not read yet
	held   int    // bytes that were fed since the last call of release
	resume func() (struct{}, bool)
	stop   func()
	err    error // of the decoder, once it has returned
}

func newStream(decode func(*stream) error, emit func(Message)) *stream {
	s := &stream{emit: emit}
	s.resume, s.stop = iter.Pull(func(yield func(struct{}) bool) {
		s.Reader = bufio.NewReader(readerFunc(func(p []byte) (int, error) {
			for len(s.data) == 0 {
				if !yield(struct{}{}) {
					return 0, io.ErrClosedPipe
				}
			}
			n := copy(p, s.data)
			s.data = s.data[n:]
			return n, nil
		}))
		s.err = decode(s)
	})
	return s
}

// feed runs the decoder until it has consumed data, and returns its error if it has ended.
func (s *stream) feed(data []byte) error {
	s.data, s.held = data, s.held+len(data)
	s.resume()
	s.data = nil
	return s.err
}

// release is called by the decoder when it keeps nothing of what it has read. The assembler limits the rest.
func (s *stream) release() { s.held = 0 }

// skip reads r to its end without keeping anything.
func (s *stream) skip(r io.Reader) error {
	_, err := io.Copy(io.Discard, readerFunc(func(p []byte) (int, error) {
		s.release()
		return r.Read(p)
	}))
	return err
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }
