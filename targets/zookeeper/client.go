package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"sync"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/workloads"
)

// sessionTime is the session timeout of a client.
const sessionTime = 4 * time.Second

// dialTime bounds one attempt to connect.
const dialTime = time.Second

// client is a session with one server.
type client struct {
	addr        string
	consistency Consistency

	session *session // nil until the first call
	closed  bool
	broken  bool // a call timed out, and may still occupy the connection
}

var _ interface {
	workloads.KV
	workloads.Waiter
} = (*client)(nil)

// Dial implements [target.Target]. Nothing is sent yet.
func (t *Target) Dial(_ context.Context, n node.Node) (target.Client, error) {
	return &client{addr: n.Addr(portClient), consistency: t.Consistency}, nil
}

var errClosed = errors.New("the client is closed")

// conn returns the connection, which it opens on first use.
func (c *client) conn() (*zk.Conn, error) {
	if c.closed {
		return nil, errClosed
	}
	if c.session == nil {
		s, err := connect([]string{c.addr}, sessionTime, nil)
		if err != nil {
			return nil, err
		}
		c.session = s
	}
	return c.session.conn, nil
}

// Close ends the session.
func (c *client) Close() error {
	c.closed = true
	if c.session != nil {
		c.session.end(!c.broken)
	}
	return nil
}

// A session wraps a connection of the client library, which reconnects by itself.
type session struct {
	conn *zk.Conn

	mu     sync.Mutex
	socket net.Conn
	dialed int  // the number of connections made
	begun  bool // a server has established it; until then, the library sends no calls
	over   bool
}

// connect starts a session, trying the servers in order. It passes session events to see, unless that is nil.
func connect(servers []string, timeout time.Duration, see zk.EventCallback) (*session, error) {
	s := &session{}
	note := func(e zk.Event) {
		if e.State == zk.StateHasSession {
			s.mu.Lock()
			s.begun = true
			s.mu.Unlock()
		}
		if see != nil {
			see(e)
		}
	}
	conn, _, err := zk.Connect(servers, timeout, zk.WithHostProvider(&inOrder{servers: servers}), zk.WithLogger(silent{}),
		zk.WithLogInfo(false), zk.WithEventCallback(note), zk.WithDialer(s.dial), zk.WithMaxBufferSize(maxAnswer))
	s.conn = conn
	return s, err
}

func (s *session) dial(network, addr string, _ time.Duration) (net.Conn, error) {
	// The library does not support contexts.
	conn, err := (&net.Dialer{Timeout: dialTime}).DialContext(context.Background(), network, addr)
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.over {
		return nil, errors.Join(errClosed, conn.Close())
	}
	s.socket = conn
	s.dialed++
	return conn, nil
}

// connections returns the number of connections made so far.
func (s *session) connections() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.dialed
}

// end ends the session. If tell is true, it first notifies the server, which takes up to a second if the server does
// not respond. It closes the socket itself, because the library would wait for a paused server for many session
// timeouts.
func (s *session) end(tell bool) {
	if !tell {
		s.hangUp()
	}
	s.conn.Close()
	s.hangUp()
}

// neverBegan reports whether the session was never established. If so, it closes the socket to keep it that way.
func (s *session) neverBegan() bool {
	s.mu.Lock()
	begun := s.begun
	s.mu.Unlock()
	if begun {
		return false
	}
	s.hangUp() // nothing can be sent after this, even if the library sees a session later
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.begun
}

func (s *session) hangUp() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.over = true
	if s.socket != nil {
		_ = s.socket.Close() // it may be closed already
	}
}

// silent discards the client library's log. Its errors have the same information.
type silent struct{}

func (silent) Printf(string, ...any) {}

// inOrder cycles through the servers in a fixed order.
type inOrder struct {
	servers     []string
	next, tried int
}

// Init implements [zk.HostProvider]. It ignores the list, which the library has shuffled.
func (*inOrder) Init([]string) error { return nil }

func (o *inOrder) Len() int { return len(o.servers) }

// Next implements [zk.HostProvider]. After a full round of failed attempts, the library fails its unsent calls.
func (o *inOrder) Next() (server string, again bool) {
	server, again = o.servers[o.next%len(o.servers)], o.tried == len(o.servers)
	if again {
		o.tried = 0
	}
	o.next, o.tried = o.next+1, o.tried+1
	return server, again
}

func (o *inOrder) Connected() { o.tried = 0 }

// within runs a library call, which takes no context, and stops waiting when ctx is done. The call may then still take
// effect until the session ends.
func within[T any](ctx context.Context, call func() (T, error)) (T, error) {
	type answer struct {
		value T
		err   error
	}
	reported := make(chan answer, 1)
	go func() {
		value, err := call()
		reported <- answer{value, err}
	}()
	select {
	case a := <-reported:
		return a.value, a.err
	case <-ctx.Done():
		var none T
		return none, ctx.Err()
	}
}

// clientCall makes a library call on a client's connection, and classifies its error.
func clientCall[T any](ctx context.Context, c *client, call func(*zk.Conn) (T, error)) (T, error) {
	conn, err := c.conn()
	if err != nil {
		var none T
		return none, classify(err)
	}
	value, err := within(ctx, func() (T, error) { return call(conn) })
	if err != nil && ctx.Err() != nil && c.session.neverBegan() {
		c.session.end(false)
		c.session = nil // the next call starts a new session
		return value, fmt.Errorf("there was no session yet: %w: %w", err, target.ErrNotApplied)
	}
	c.broken = c.broken || ctx.Err() != nil
	return value, classify(err)
}

// openACL grants all permissions to every client.
var openACL = zk.WorldACL(zk.PermAll)

func path(key string) string { return "/" + url.PathEscape(key) }

// fenceNode is the znode that fence writes.
const fenceNode = "sunder-fence"

// fence writes a dummy znode, so that the client's next read sees every write that completed before.
func (c *client) fence(ctx context.Context) error {
	_, err := c.Write(ctx, fenceNode, "")
	return err
}

// Read returns the value of a key, or nil if there is none.
func (c *client) Read(ctx context.Context, key string) (*string, history.Stamp, error) {
	if err := c.catchUp(ctx, key); err != nil {
		return nil, history.Stamp{}, err
	}
	value, stat, err := c.get(ctx, key)
	if err != nil || value == nil {
		return nil, history.Stamp{}, err
	}
	return value, history.Stamp{Version: uint64(stat.Mzxid)}, nil
}

// Await sets a watch, and reports whether the key changed after version.
func (c *client) Await(
	ctx context.Context, key string, version uint64, patience time.Duration,
) (woken bool, err error) {
	type watch struct {
		version uint64
		changed <-chan zk.Event
	}
	w, err := clientCall(ctx, c, func(conn *zk.Conn) (watch, error) {
		_, stat, changed, err := conn.GetW(path(key))
		if err != nil {
			return watch{}, err
		}
		return watch{uint64(stat.Mzxid), changed}, nil
	})
	if err != nil || w.version != version {
		return err == nil, err
	}
	since := c.session.connections()
	over := time.NewTimer(patience)
	defer over.Stop()
	select {
	case e := <-w.changed: // also fires when the session ends
		return true, e.Err
	case <-over.C:
	case <-ctx.Done():
		return false, ctx.Err()
	}
	// A notification may still be in flight. The server sends in order, so it arrives before this response.
	if _, _, err := c.get(ctx, key); err != nil {
		return false, err
	}
	select {
	case e := <-w.changed:
		return true, e.Err
	default:
	}
	if c.session.connections() != since { // the library restores watches asynchronously
		return false, errors.New("the connection broke while the client waited")
	}
	return false, nil
}

// catchUp brings the server up to date, as far as the consistency mode requires.
func (c *client) catchUp(ctx context.Context, key string) (err error) {
	switch c.consistency {
	case Linear:
		err = c.fence(ctx)
	case Sync:
		_, err = clientCall(ctx, c, func(conn *zk.Conn) (string, error) { return conn.Sync(path(key)) })
	}
	return err
}

// get reads a key from the server's local state. It returns nil for a missing key.
func (c *client) get(ctx context.Context, key string) (*string, *zk.Stat, error) {
	type node struct {
		data []byte
		stat *zk.Stat
	}
	now, err := clientCall(ctx, c, func(conn *zk.Conn) (node, error) {
		data, stat, err := conn.Get(path(key))
		return node{data, stat}, err
	})
	if errors.Is(err, zk.ErrNoNode) {
		return nil, nil, nil
	}
	if err != nil {
		return nil, nil, err
	}
	value := string(now.data)
	return &value, now.stat, nil
}

// Write sets a key.
func (c *client) Write(ctx context.Context, key, value string) (history.Stamp, error) {
	for {
		at, err := c.set(ctx, key, value, -1)
		if !errors.Is(err, zk.ErrNoNode) {
			return at, err
		}
		_, err = clientCall(ctx, c, func(conn *zk.Conn) (string, error) {
			return conn.Create(path(key), []byte(value), 0, openACL)
		})
		if !errors.Is(err, zk.ErrNodeExists) { // if another client has just created it, set it
			return history.Stamp{}, err
		}
	}
}

// set writes an existing key if it has the given version. Version -1 matches any.
func (c *client) set(ctx context.Context, key, value string, version int32) (history.Stamp, error) {
	stat, err := clientCall(ctx, c, func(conn *zk.Conn) (*zk.Stat, error) {
		return conn.Set(path(key), []byte(value), version)
	})
	if err != nil {
		return history.Stamp{}, err
	}
	return history.Stamp{Version: uint64(stat.Mzxid)}, nil
}

// CompareAndSet sets a key if it holds old. ZooKeeper compares versions, not values, so this reads the key and then
// writes it if its version is unchanged.
func (c *client) CompareAndSet(ctx context.Context, key, old, value string) (history.Stamp, error) {
	now, stat, err := c.get(ctx, key)
	if err == nil && (now == nil || *now != old) && c.consistency != Local {
		// The local read may be stale, so confirm the mismatch.
		if err = c.catchUp(ctx, key); err == nil {
			now, stat, err = c.get(ctx, key)
		}
	}
	switch {
	case err != nil:
		return history.Stamp{}, fmt.Errorf("%w: %w", err, target.ErrNotApplied) // the key was not written to
	case now == nil || *now != old:
		if c.consistency != Linear {
			return history.Stamp{}, fmt.Errorf("%s holds another value, according to a read that may be stale: %w",
				key, target.ErrNotApplied)
		}
		// Proof: a linearizable read, within the call, saw another value.
		return history.Stamp{}, target.Refusal{Reason: history.Mismatch, Found: now, Known: true}
	}
	at, err := c.set(ctx, key, value, stat.Version)
	if errors.Is(err, zk.ErrBadVersion) {
		// Proof: the comparison of versions failed. The value may still be the same.
		return at, target.Refusal{Reason: "written to in between"}
	}
	return at, err
}

// classify wraps err in [target.ErrNotApplied] if it proves that the call had no effect.
func classify(err error) error {
	for _, proof := range []error{
		zk.ErrNoServer,   // the library could not connect, and has not sent the call
		zk.ErrBadVersion, // the comparison of versions failed
		zk.ErrNoNode,     // the key does not exist
		errClosed,        // nothing was sent
	} {
		if errors.Is(err, proof) {
			return fmt.Errorf("%w: %w", err, target.ErrNotApplied)
		}
	}
	return err
}
