package docker

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"sync"
	"time"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/client"
	"github.com/docker/docker/pkg/stdcopy"
)

// follower streams a container's output to a writer, across restarts. An engine's log stream ends when the container
// does, when its file is rotated (moby issue 37646), and sometimes for no reason. The follower then resumes without
// losing or repeating a message.
type follower struct {
	client client.APIClient
	id     string
	out    io.Writer
	wake   chan struct{} // has a value after a start of the container, or after end
	done   chan struct{}
	cancel context.CancelFunc

	mu    sync.Mutex
	ended bool
	idle  bool // all output so far is copied

	since time.Time // of the last message
	seen  recent
}

// follow starts to follow a container, which need not run yet.
func follow(c client.APIClient, id string, out io.Writer) *follower {
	f := &follower{client: c, id: id, out: out, wake: make(chan struct{}, 1), done: make(chan struct{}), seen: newRecent()}
	ctx, cancel := context.WithCancel(context.Background())
	f.cancel = cancel
	go func() {
		defer close(f.done)
		f.run(ctx)
	}()
	return f
}

// started notifies the follower that the container has started.
func (f *follower) started() {
	f.mu.Lock()
	f.idle = false
	f.mu.Unlock()
	select {
	case f.wake <- struct{}{}:
	default:
	}
}

// end is called after the container's last exit. It returns once all output is copied, or ctx ends.
func (f *follower) end(ctx context.Context) {
	f.mu.Lock()
	f.ended = true
	f.mu.Unlock()
	f.started()
	select {
	case <-f.done:
	case <-ctx.Done():
	}
	f.cancel()
	<-f.done
}

// drain returns once all output of an exited container is copied, or ctx ends.
func (f *follower) drain(ctx context.Context) {
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for {
		f.mu.Lock()
		idle := f.idle
		f.mu.Unlock()
		if idle {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-f.done:
			return
		case <-tick.C:
		}
	}
}

// reopenDelay is the wait before a broken stream is opened again.
const reopenDelay = 50 * time.Millisecond

func (f *follower) run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-f.wake:
		}
		f.mu.Lock()
		last := f.ended
		f.mu.Unlock()
		for ctx.Err() == nil {
			err := f.copy(ctx)
			if err == nil && !f.running(ctx) {
				// Copy the output between the end of the stream and the exit of the container.
				err = f.copy(ctx)
			} else if err == nil {
				err = errors.New("the output stream ended, but the container is still running")
			}
			if cerrdefs.IsNotFound(err) {
				return // the container was removed
			}
			if err == nil {
				f.mu.Lock()
				f.idle = len(f.wake) == 0
				f.mu.Unlock()
				break
			}
			select {
			case <-ctx.Done():
			case <-time.After(reopenDelay):
			}
		}
		if last {
			return
		}
	}
}

func (f *follower) running(ctx context.Context) bool {
	c, err := f.client.ContainerInspect(ctx, f.id)
	return err == nil && c.State.Running
}

// overlap is how far back a resumed stream starts, because messages of standard output and standard error may be
// slightly out of order.
const overlap = time.Second

// copy copies the output since the last message, until the stream ends.
func (f *follower) copy(ctx context.Context) error {
	options := container.LogsOptions{ShowStdout: true, ShowStderr: true, Timestamps: true, Follow: true}
	if !f.since.IsZero() {
		from := f.since.Add(-overlap)
		options.Since = fmt.Sprintf("%d.%09d", from.Unix(), from.Nanosecond())
	}
	stream, err := f.client.ContainerLogs(ctx, f.id, options)
	if err != nil {
		return err
	}
	defer stream.Close()
	return demultiplex(stream, f.message)
}

// message handles one message, which has a timestamp, a space, and the output.
func (f *follower) message(m []byte) {
	stamp, said, ok := bytes.Cut(m, []byte(" "))
	at, err := time.Parse(time.RFC3339Nano, string(stamp))
	if !ok || err != nil {
		said = m // without a timestamp, prefer a duplicate to a loss
	} else if f.seen.add(at, m) {
		return
	}
	if at.After(f.since) {
		f.since = at
	}
	_, _ = f.out.Write(said) // a full disk shows elsewhere
}

// recent remembers the hashes of messages for at least the duration of overlap.
type recent struct {
	seed     maphash.Seed
	old, new map[uint64]struct{}
	began    time.Time // of new
}

func newRecent() recent {
	return recent{seed: maphash.MakeSeed(), old: map[uint64]struct{}{}, new: map[uint64]struct{}{}}
}

// add reports whether a message is known, and remembers it.
func (r *recent) add(at time.Time, m []byte) bool {
	if at.Sub(r.began) > 2*overlap {
		r.old, r.new, r.began = r.new, map[uint64]struct{}{}, at
	}
	h := maphash.Bytes(r.seed, m)
	_, older := r.old[h]
	_, newer := r.new[h]
	r.new[h] = struct{}{}
	return older || newer
}

// demultiplex calls message for each of the messages in a stream of a container's two outputs.
func demultiplex(stream io.Reader, message func([]byte)) error {
	w := messageWriter(message)
	_, err := stdcopy.StdCopy(w, w, stream)
	return err
}

// messageWriter calls itself with each write, which is one message.
type messageWriter func([]byte)

// Write implements [io.Writer].
func (w messageWriter) Write(p []byte) (int, error) {
	w(p)
	return len(p), nil
}
