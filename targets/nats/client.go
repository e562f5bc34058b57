package nats

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
	"github.com/sunder-dev/sunder/workloads"
)

// The stream has one subject per key, and one for the messages that confirm reads.
const (
	streamName = "sunder"
	keys       = "kv."
	confirmed  = "confirmed"
)

// client talks to one server, which forwards to the stream's leader.
type client struct {
	conn   *nats.Conn
	js     jetstream.JetStream
	stream jetstream.Stream // nil until the first read
}

var _ workloads.KV = (*client)(nil)

// connect returns a connection that never reconnects, because a resent message could be stored twice.
func connect(addr string) (*nats.Conn, error) {
	return nats.Connect("nats://"+addr, nats.NoReconnect(), nats.Timeout(time.Second), nats.IgnoreDiscoveredServers(),
		nats.ErrorHandler(func(*nats.Conn, *nats.Subscription, error) {})) // the calls return the errors
}

// Dial implements [target.Target].
func (t *Target) Dial(_ context.Context, n node.Node) (target.Client, error) {
	c, err := dial(n)
	if err != nil {
		return nil, err
	}
	return c, nil
}

func dial(n node.Node) (*client, error) {
	conn, err := connect(n.Addr(portClient))
	if err != nil {
		return nil, err
	}
	js, err := jetstream.New(conn)
	if err != nil {
		conn.Close()
		return nil, err
	}
	return &client{conn: conn, js: js}, nil
}

// Close implements [target.Client].
func (c *client) Close() error {
	c.conn.Close()
	return nil
}

// makeStream creates the stream, with a replica on each server.
func (t *Target) makeStream(ctx context.Context, n node.Node) error {
	servers, err := t.servers(ctx, n)
	if err != nil {
		return err
	}
	c, err := dial(n)
	if err != nil {
		return err
	}
	defer c.conn.Close()
	_, err = c.js.CreateStream(ctx, jetstream.StreamConfig{
		Name: streamName, Subjects: []string{keys + ">", confirmed}, Replicas: servers,
		Storage: jetstream.FileStorage,
	})
	return err
}

// reachesLeader checks that a server forwards messages to the stream's leader. A new leader subscribes to the stream's
// subjects only after its election, and the other servers learn of that later still. The probe expects another stream,
// so the leader rejects it and stores nothing.
func reachesLeader(ctx context.Context, n node.Node) error {
	c, err := dial(n)
	if err == nil {
		defer c.conn.Close()
		_, err = c.publish(ctx, confirmed, "", jetstream.WithExpectStream("not-"+streamName))
	}
	if e, ok := errors.AsType[*jetstream.APIError](err); err == nil || ok && e.ErrorCode == errCodeOtherStream {
		return nil
	}
	return fmt.Errorf("it does not reach the leader of its stream: %w", err)
}

// errCodeOtherStream is the server's JSStreamNotMatchErr, for which the client library has no constant.
const errCodeOtherStream jetstream.ErrorCode = 10060

// subject returns a key's subject. It escapes dots, which separate the tokens of a subject.
func subject(key string) string { return keys + strings.ReplaceAll(url.PathEscape(key), ".", "%2E") }

// publish sends a message once, and returns its sequence number in the stream.
func (c *client) publish(ctx context.Context, subject, text string, more ...jetstream.PublishOpt) (uint64, error) {
	if c.conn.IsClosed() { // Publish returns the same error if the connection breaks after sending
		return 0, fmt.Errorf("%w: %w", nats.ErrConnectionClosed, target.ErrNotApplied) // nothing was sent
	}
	ack, err := c.js.Publish(ctx, subject, []byte(text), append(more, jetstream.WithRetryAttempts(0))...)
	switch {
	case errors.Is(err, jetstream.ErrNoStreamResponse), errors.Is(err, nats.ErrNoResponders):
		return 0, fmt.Errorf("%w: %w", err, target.ErrNotApplied) // no server was subscribed to receive it
	case err != nil:
		return 0, err
	}
	return ack.Sequence, nil
}

// Read returns the value of a key, or nil if there is none. Any server that believes that it leads answers from its
// own, possibly stale state. Read therefore confirms the value by publishing a message that is accepted only if the key
// is unchanged. Only a real leader can accept it, because a majority must store it.
func (c *client) Read(ctx context.Context, key string) (value *string, at history.Stamp, err error) {
	if c.stream == nil {
		if c.stream, err = c.js.Stream(ctx, streamName); err != nil {
			return nil, at, err
		}
	}
	for {
		value, at = nil, history.Stamp{}
		switch m, err := c.stream.GetLastMsgForSubject(ctx, subject(key)); {
		case err == nil:
			text := string(m.Data)
			value, at.Version = &text, m.Sequence
		case !errors.Is(err, jetstream.ErrMsgNotFound):
			return nil, at, err
		}
		_, err = c.publish(ctx, confirmed, "", jetstream.WithExpectLastSequenceForSubject(at.Version, subject(key)))
		if !refused(err) || !wait.Sleep(ctx, backOff) {
			return value, at, err
		}
	}
}

// Write sets a key.
func (c *client) Write(ctx context.Context, key, value string) (history.Stamp, error) {
	at, err := c.publish(ctx, subject(key), value)
	return history.Stamp{Version: at}, err
}

// refused reports whether a server rejected a message because the key has changed or is about to, or because another
// read of it is being confirmed. The message may still have been stored: every server that believes that it leads
// receives it and responds.
func refused(err error) bool {
	reported := (*jetstream.APIError)(nil)
	return errors.As(err, &reported) && slices.Contains([]jetstream.ErrorCode{
		jetstream.JSErrCodeStreamWrongLastSequence, jetstream.JSErrCodeStreamWrongLastSequenceConstant,
	}, reported.ErrorCode)
}

// backOff is the pause before a request is repeated.
const backOff = 2 * time.Millisecond

// CompareAndSet sets a key if it holds old. The stream accepts the message only if the key is unchanged since it was
// read. Resending it is therefore safe, and the key's next message in the stream shows the outcome.
func (c *client) CompareAndSet(ctx context.Context, key, old, value string) (history.Stamp, error) {
	now, at, err := c.Read(ctx, key)
	switch {
	case err != nil:
		return at, fmt.Errorf("%w: %w", err, target.ErrNotApplied) // only a read was sent
	case now == nil || *now != old:
		return at, target.Refusal{Reason: history.Mismatch, Found: now, Known: true} // the read was confirmed
	}
	unchanged := jetstream.WithExpectLastSequencePerSubject(at.Version)
	set, err := c.publish(ctx, subject(key), value, unchanged)
	for refused(err) {
		next, nextErr := c.stream.GetMsg(ctx, at.Version+1, jetstream.WithGetMsgSubject(subject(key)))
		switch {
		case nextErr == nil && string(next.Data) == value:
			return history.Stamp{Version: next.Sequence}, nil
		case nextErr == nil: // Proof: another message follows the one that was read, so ours can never be accepted
			return history.Stamp{}, fmt.Errorf("%s was modified concurrently: %w", key, target.ErrNotApplied)
		case !errors.Is(nextErr, jetstream.ErrMsgNotFound) || !wait.Sleep(ctx, backOff):
			return history.Stamp{}, err
		}
		set, err = c.publish(ctx, subject(key), value, unchanged)
		if errors.Is(err, target.ErrNotApplied) {
			return history.Stamp{}, errors.New("no server received the resent message") // the first may still apply
		}
	}
	return history.Stamp{Version: set}, err
}
