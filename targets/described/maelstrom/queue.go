package maelstrom

import "sync/atomic"

// A queue holds the messages for one receiver.
type queue struct {
	lines chan []byte // the receiver passes each to took
	bytes atomic.Int64
}

// queued is the length of a queue.
const queued = 1024

func newQueue() *queue { return &queue{lines: make(chan []byte, queued)} }

// offer adds a message, or drops it if the queue is full, as a network might. Programs that resend their whole log
// would otherwise fill the memory during a partition.
func (q *queue) offer(text []byte) {
	if q.bytes.Add(int64(len(text))) <= maxLine {
		select {
		case q.lines <- text:
			return
		default:
		}
	}
	q.markTaken(text)
}

func (q *queue) markTaken(text []byte) { q.bytes.Add(-int64(len(text))) }
