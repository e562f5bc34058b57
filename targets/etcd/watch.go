package etcd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/sunder-dev/sunder/harness/history/mvcc"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
)

// progressEvery is the interval between progress requests. Kubernetes uses the same while a read waits for its cache.
const progressEvery = 100 * time.Millisecond

// noWatch is the watch ID of a broadcast to all watches of a stream, and of a rejected creation.
const noWatch = -1

// watchStream is a stream on which several goroutines may send.
type watchStream struct {
	etcdserverpb.Watch_WatchClient
	mu sync.Mutex
}

func (s *watchStream) Send(r *etcdserverpb.WatchRequest) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.Watch_WatchClient.Send(r)
}

func createRequest(w mvcc.Watch) *etcdserverpb.WatchRequest {
	key, end := bounds(w.Span)
	r := &etcdserverpb.WatchCreateRequest{
		Key: key, RangeEnd: end, StartRevision: w.From, PrevKv: w.Prev, Fragment: w.Fragment, WatchId: w.ID,
		ProgressNotify: w.Progress && !w.OnRequest || w.Periodic,
	}
	if w.NoPut {
		r.Filters = append(r.Filters, etcdserverpb.WatchCreateRequest_NOPUT)
	}
	if w.NoDelete {
		r.Filters = append(r.Filters, etcdserverpb.WatchCreateRequest_NODELETE)
	}
	return &etcdserverpb.WatchRequest{RequestUnion: &etcdserverpb.WatchRequest_CreateRequest{CreateRequest: r}}
}

// watch receives events until ctx is done or the member ends the watch. It fails only if the watch was never created.
func (c *Client) watch(ctx context.Context, w mvcc.Watch) (*mvcc.Watched, error) {
	began := time.Now()
	var requester sync.WaitGroup
	defer requester.Wait()
	ctx, end := context.WithCancel(ctx)
	defer end()
	opened, err := etcdserverpb.NewWatchClient(c.conn).Watch(ctx)
	if err != nil {
		return nil, classify(err)
	}
	stream := &watchStream{Watch_WatchClient: opened}
	if err := stream.Send(createRequest(w)); err != nil {
		return nil, classify(err)
	}
	first, err := stream.Recv()
	switch {
	case err != nil:
		return nil, classify(err)
	case strings.Contains(first.CancelReason, "watcher range is empty"):
		return nil, target.Refusal{Reason: mvcc.EmptyRange}
	case !first.Created || first.Canceled && first.CompactRevision == 0:
		return nil, fmt.Errorf("the watch did not start: %s", first.CancelReason)
	}
	seen := &mvcc.Watched{Created: first.Header.GetRevision()}
	// Events for the stream's other watches are ignored. If etcd wrongly accepts a duplicate ID, ours arrive twice.
	beside := mvcc.Watch{Span: w.Span, From: w.From, ID: w.ID}
	for range w.Beside {
		if stream.Send(createRequest(beside)) != nil {
			break
		}
		beside.ID = 0
	}
	if w.Progress {
		requester.Go(func() { requestProgress(ctx, stream) })
	}
	if c.follow(ctx, stream, first, w, seen, began) {
		cancelWatch(stream, first.WatchId, seen, end)
	}
	return seen, nil
}

func requestProgress(ctx context.Context, stream etcdserverpb.Watch_WatchClient) {
	request := &etcdserverpb.WatchRequest_ProgressRequest{ProgressRequest: &etcdserverpb.WatchProgressRequest{}}
	for stream.Send(&etcdserverpb.WatchRequest{RequestUnion: request}) == nil {
		if !wait.Sleep(ctx, progressEvery) {
			return
		}
	}
}

// linger is how long a client listens after its cancellation was confirmed.
const linger = 50 * time.Millisecond

// cancelWatch cancels a watch and counts the events that arrive after the confirmation. It drops earlier ones, because
// etcd may already have forgotten the watch's options. The function end closes the stream.
func cancelWatch(stream etcdserverpb.Watch_WatchClient, id int64, seen *mvcc.Watched, end func()) {
	seen.End = "the client canceled it"
	request := &etcdserverpb.WatchRequest_CancelRequest{CancelRequest: &etcdserverpb.WatchCancelRequest{WatchId: id}}
	if stream.Send(&etcdserverpb.WatchRequest{RequestUnion: request}) != nil {
		return
	}
	for {
		switch m, err := stream.Recv(); {
		case err != nil:
			return
		case m.WatchId != id:
		case seen.Canceled:
			seen.Late += len(m.Events)
		case m.Canceled && m.CompactRevision == 0:
			seen.Canceled = true
			time.AfterFunc(linger, end)
		}
	}
}

// A slow reader alternates between pauses and reading at full speed. In a pause, the buffers of gRPC and then those of
// the member fill up. The reader must empty them again to see what the member did meanwhile.
const (
	firstPause   = 250 * time.Millisecond
	longestPause = 4 * time.Second
	readingTime  = 500 * time.Millisecond
)

// A slowReader decides when a client does not read. Its pauses double, so that both short and long watches have some.
type slowReader struct {
	last time.Duration // the length of the last pause
	next time.Duration // the start of the next one, since the start of the watch
}

// pause returns for how long the client stops reading at some time after the start of its watch.
func (r *slowReader) pause(now time.Duration) time.Duration {
	if now < r.next {
		return 0
	}
	r.last = min(max(firstPause, 2*r.last), longestPause)
	r.next = now + r.last + readingTime
	return r.last
}

// maxWatched limits the messages and events of one watch, because they all go into one line of the history.
const maxWatched = 50_000

// follow records a watch's responses. It reports whether it stopped because the client should cancel the watch.
func (c *Client) follow(
	ctx context.Context, stream etcdserverpb.Watch_WatchClient, m *etcdserverpb.WatchResponse,
	w mvcc.Watch, seen *mvcc.Watched, began time.Time,
) (cancel bool) {
	ours := m.WatchId
	var slow slowReader
	for taken := 0; taken < maxWatched; {
		switch {
		case m.WatchId != ours && (m.WatchId != noWatch || m.Created): // about another watch
		case m.CompactRevision > 0:
			seen.Compacted = m.CompactRevision
			return false
		case m.Canceled:
			seen.End = "the member ended it: " + m.CancelReason
			return false
		case !m.Created:
			b := batchOf(m)
			b.After = time.Since(began)
			taken += 1 + len(b.Events)
			seen.Batches = append(seen.Batches, b)
			if len(seen.Batches) == w.CancelAfter {
				return true
			}
		}
		if w.Slow && !wait.Sleep(ctx, slow.pause(time.Since(began))) {
			return false
		}
		var err error
		if m, err = stream.Recv(); err != nil {
			if ctx.Err() == nil && !errors.Is(err, io.EOF) {
				seen.End = err.Error()
			}
			return false
		}
	}
	return false
}

func batchOf(m *etcdserverpb.WatchResponse) mvcc.Batch {
	b := mvcc.Batch{Revision: m.Header.GetRevision(), Fragment: m.Fragment}
	for _, e := range m.Events {
		one := mvcc.Event{KV: kvOf(e.Kv), Deleted: e.Type == mvccpb.Event_DELETE}
		if e.PrevKv != nil {
			one.Prev = new(kvOf(e.PrevKv))
		}
		b.Events = append(b.Events, one)
	}
	return b
}
