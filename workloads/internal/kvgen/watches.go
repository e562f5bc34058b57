package kvgen

import (
	"math"

	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// Watch generates a WatchCreateRequest, and the requests that follow it on its stream. It may match no event.
func (s *Source) Watch() mvcc.Watch {
	s.begin()
	w := s.WatchOf(s.span())
	w.NoPut, w.NoDelete = s.set(), s.set()
	if w.Key == "\x00" && s.IntN(2) == 0 {
		w.Key = "" // for a watch, the empty key is the smallest key
	}
	if s.IntN(4) > 0 {
		w.From = max(0, s.revision())
	}
	if s.IntN(2) == 0 {
		w.CancelAfter = 1 + s.IntN(5)
	}
	return w
}

// WatchOf returns a watch of a span with the options that do not change which events it is sent.
func (s *Source) WatchOf(span mvcc.Span) mvcc.Watch {
	progress := s.IntN(4)
	return mvcc.Watch{
		Span: span, Prev: s.IntN(2) == 0, Progress: progress < 2, Periodic: progress == 2, Fragment: s.IntN(4) == 0,
		ID: oneOf[int64](s, 0, 0, 0, 1, 2, math.MaxInt64), Beside: max(0, s.IntN(8)-4), Slow: s.IntN(8) == 0,
		OnRequest: progress == 0,
	}
}
