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

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
)

// The stream, and its subjects: one for each key, and one for what is written to know that a leader leads.
const (
	streamName = "sunder"
	keys       = "kv."
	confirmed  = "confirmed"
)

// Client talks to one server, which passes on what is for the leader of the stream.
type Client struct {
	conn   *nats.Conn
	js     jetstream.JetStream
	stream jetstream.Stream // nil until something is read
}

// connect returns a connection to one server that is never made anew: what is sent again may happen twice.
func connect(addr string) (*nats.Conn, error) {
	return nats.Connect("nats://"+addr, nats.NoReconnect(), nats.Timeout(time.Second), nats.IgnoreDiscoveredServers(),
		nats.ErrorHandler(func(*nats.Conn, *nats.Subscription, error) {})) // calls say what is wrong
}

// Dial implements [harness.Target].
func (t *Target) Dial(_ context.Context, n harness.Node) (harness.Client, error) {
	c, err := dial(n)
	if err != nil {
		return nil, err
	}
	return c, nil
}

func dial(n harness.Node) (*Client, error) {
	conn, err := connect(n.Addr(portClient))
	if err != nil {
		return nil, err
	}
	js, err := jetstream.New(conn)
	if err != nil {
		conn.Close()
		return nil, err
	}
	return &Client{conn: conn, js: js}, nil
}

// Close implements [harness.Client].
func (c *Client) Close() error {
	c.conn.Close()
	return nil
}

// makeStream makes the stream, with a replica on each server.
func (t *Target) makeStream(ctx context.Context, n harness.Node) error {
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

// reachesLeader returns nil if a server passes messages on to the leader of the stream. A new leader subscribes to the
// stream's subjects only after its election, and the other servers learn of that later still. The probe names another
// stream, so that the leader rejects it and stores nothing.
func reachesLeader(ctx context.Context, n harness.Node) error {
	c, err := dial(n)
	if err == nil {
		defer c.conn.Close()
		_, err = c.publish(ctx, confirmed, "", jetstream.WithExpectStream("not-"+streamName))
	}
	if said := (*jetstream.APIError)(nil); err == nil || errors.As(err, &said) && said.ErrorCode == errCodeOtherStream {
		return nil
	}
	return fmt.Errorf("it does not reach the leader of its stream: %w", err)
}

// errCodeOtherStream is the server's JSStreamNotMatchErr, for which the client library has no constant.
const errCodeOtherStream jetstream.ErrorCode = 10060

// subject is that of a key, whatever is in it: a point would begin another part of a subject.
func subject(key string) string { return keys + strings.ReplaceAll(url.PathEscape(key), ".", "%2E") }

// publish sends a message once, and returns its place in the stream.
func (c *Client) publish(ctx context.Context, subject, text string, more ...jetstream.PublishOpt) (uint64, error) {
	if c.conn.IsClosed() {
		return 0, fmt.Errorf("%w: %w", nats.ErrConnectionClosed, harness.ErrNotApplied) // it says the same if it breaks later
	}
	ack, err := c.js.Publish(ctx, subject, []byte(text), append(more, jetstream.WithRetryAttempts(0))...)
	switch {
	case errors.Is(err, jetstream.ErrNoStreamResponse), errors.Is(err, nats.ErrNoResponders):
		return 0, fmt.Errorf("%w: %w", err, harness.ErrNotApplied) // the server knew of nobody to give it to
	case err != nil:
		return 0, err
	}
	return ack.Sequence, nil
}

// Read returns the value of a key, or nil if there is none. Any server that believes that it leads answers from its
// own state, which may be old. So Read then publishes a message that is accepted only if the key has not changed
// since. That takes a real leader, because a majority must store the message.
func (c *Client) Read(ctx context.Context, key string) (value *string, at history.Stamp, err error) {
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
		if !refused(err) || !wait(ctx) {
			return value, at, err
		}
	}
}

// Write sets a key.
func (c *Client) Write(ctx context.Context, key, value string) (history.Stamp, error) {
	at, err := c.publish(ctx, subject(key), value)
	return history.Stamp{Version: at}, err
}

// refused reports whether a server rejected a message because the key has changed, or is about to change, or because
// another read of the key is being confirmed. This is no proof that the message was not stored: every server that
// believes that it leads gets the message, and answers.
func refused(err error) bool {
	said := (*jetstream.APIError)(nil)
	return errors.As(err, &said) && slices.Contains([]jetstream.ErrorCode{
		jetstream.JSErrCodeStreamWrongLastSequence, jetstream.JSErrCodeStreamWrongLastSequenceConstant,
	}, said.ErrorCode)
}

// wait lets others get on with a key, and reports false if ctx ended first.
func wait(ctx context.Context) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(2 * time.Millisecond):
		return true
	}
}

// CompareAndSet sets a key if it holds old. The stream accepts the message only if the key has not been written to
// since it was read. So it is safe to send the message again, and the next message of the key in the stream shows
// what happened.
func (c *Client) CompareAndSet(ctx context.Context, key, old, value string) (history.Stamp, error) {
	now, at, err := c.Read(ctx, key)
	switch {
	case err != nil:
		return at, fmt.Errorf("%w: %w", err, harness.ErrNotApplied) // nothing was asked but to read
	case now == nil || *now != old:
		return at, harness.Refusal{Reason: history.Mismatch, Found: now, Known: true} // as a confirmed read says
	}
	unchanged := jetstream.WithExpectLastSequencePerSubject(at.Version)
	set, err := c.publish(ctx, subject(key), value, unchanged)
	for refused(err) {
		next, nextErr := c.stream.GetMsg(ctx, at.Version+1, jetstream.WithGetMsgSubject(subject(key)))
		switch {
		case nextErr == nil && string(next.Data) == value:
			return history.Stamp{Version: next.Sequence}, nil
		case nextErr == nil: // proof: another message came after the one that was read, and ours can never come there
			return history.Stamp{}, fmt.Errorf("%s was written to in between: %w", key, harness.ErrNotApplied)
		case !errors.Is(nextErr, jetstream.ErrMsgNotFound) || !wait(ctx):
			return history.Stamp{}, err
		}
		if set, err = c.publish(ctx, subject(key), value, unchanged); errors.Is(err, harness.ErrNotApplied) {
			return history.Stamp{}, errors.New("nobody got the message, which was sent before") // that may yet be taken
		}
	}
	return history.Stamp{Version: set}, err
}
