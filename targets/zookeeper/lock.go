package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// Locker implements [target.LockProvider] with the recipe in ZooKeeper's documentation (Recipes and Solutions, Locks).
// Each contender creates an ephemeral sequential znode. The lowest holds the lock, and each other watches its
// predecessor.
//
// Like Curator's LeaderLatch, a holder gives up the lock as soon as it is disconnected, because its session may have
// expired. A paused holder cannot do that, and one whose server is partitioned finds out only when the server does.
func (t *Target) Locker(members []node.Member, ttl time.Duration) (target.Locker, error) {
	var servers []string
	for _, m := range members {
		servers = append(servers, m.Addr[portClient])
	}
	l := &locker{held: map[*tenure]bool{}}
	s, err := connect(servers, ttl, l.onEvent)
	l.session = s
	return l, err
}

// A locker is one session.
type locker struct {
	session *session

	mu     sync.Mutex
	up     bool
	breaks int // the number of disconnections
	held   map[*tenure]bool
}

// onEvent tracks the session's state, and marks all locks as lost when it disconnects.
func (l *locker) onEvent(e zk.Event) {
	if e.Type != zk.EventSession {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	switch e.State {
	case zk.StateHasSession:
		l.up = true
	case zk.StateDisconnected, zk.StateExpired:
		l.up = false
		l.breaks++
		for t := range l.held {
			close(t.lost)
		}
		clear(l.held)
	}
}

// lockerCall makes a library call on a locker's connection.
func lockerCall[T any](ctx context.Context, l *locker, call func(*zk.Conn) (T, error)) (T, error) {
	return within(ctx, func() (T, error) { return call(l.session.conn) })
}

// Acquire implements [target.Locker]. The fencing token is the zxid that created the znode, which only increases.
func (l *locker) Acquire(ctx context.Context, name string) (target.Tenure, error) {
	dir := path(name)
	_, err := lockerCall(ctx, l, func(c *zk.Conn) (string, error) { return c.Create(dir, nil, 0, openACL) })
	if err != nil && !errors.Is(err, zk.ErrNodeExists) {
		return nil, err
	}
	node, err := lockerCall(ctx, l, func(c *zk.Conn) (string, error) {
		return c.CreateProtectedEphemeralSequential(dir+"/lock-", nil, openACL)
	})
	if err != nil {
		return nil, err
	}
	stat, err := lockerCall(ctx, l, func(c *zk.Conn) (*zk.Stat, error) {
		_, stat, err := c.Get(node)
		return stat, err
	})
	if err != nil {
		return nil, fmt.Errorf("token of %s: %w", name, err)
	}
	t := &tenure{locker: l, node: node, token: uint64(stat.Czxid), lost: make(chan struct{})}
	for {
		breaks := l.disconnections()
		children, err := lockerCall(ctx, l, func(c *zk.Conn) ([]string, error) {
			names, _, err := c.Children(dir)
			return names, err
		})
		if err != nil {
			return nil, err
		}
		before, err := nextLower(children, strings.TrimPrefix(node, dir+"/"))
		if err != nil {
			return nil, err
		}
		if before == "" {
			if l.hold(t, breaks) {
				return t, nil
			}
			before = strings.TrimPrefix(node, dir+"/") // after a disconnection, check again that the znode exists
		}
		if err := l.awaitDeletion(ctx, dir+"/"+before, node); err != nil {
			return nil, err
		}
	}
}

// disconnections returns the number of disconnections so far.
func (l *locker) disconnections() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.breaks
}

// hold starts a tenure, unless the session is down or has disconnected since breaks was read.
func (l *locker) hold(t *tenure, breaks int) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.up || l.breaks != breaks {
		return false
	}
	l.held[t] = true
	return true
}

// awaitDeletion waits until the predecessor of the znode own is deleted.
func (l *locker) awaitDeletion(ctx context.Context, before, own string) error {
	if before == own {
		return ctx.Err()
	}
	watch, err := lockerCall(ctx, l, func(c *zk.Conn) (<-chan zk.Event, error) {
		there, _, watch, err := c.ExistsW(before)
		if err != nil || there {
			return watch, err
		}
		return nil, nil
	})
	if err != nil || watch == nil {
		return err
	}
	select {
	case e := <-watch:
		return e.Err
	case <-ctx.Done():
		return ctx.Err()
	}
}

var errSessionEnded = errors.New("the node is gone: the session ended while it waited")

// nextLower returns the znode that precedes own, or "" if own is the lowest.
func nextLower(nodes []string, own string) (string, error) {
	if !slices.Contains(nodes, own) {
		return "", errSessionEnded
	}
	mine, err := sequence(own)
	if err != nil {
		return "", err
	}
	next, highest := "", -1
	for _, n := range nodes {
		number, err := sequence(n)
		if err != nil {
			return "", err
		}
		if number < mine && number > highest {
			next, highest = n, number
		}
	}
	return next, nil
}

// sequenceDigits is the length of the sequence number that the server appends to a znode's name.
const sequenceDigits = 10

// sequence returns the number at the end of a node's name.
func sequence(node string) (int, error) {
	n, err := strconv.Atoi(node[max(0, len(node)-sequenceDigits):])
	if err != nil {
		return 0, fmt.Errorf("node %q has no number: %w", node, err)
	}
	return n, nil
}

// Close implements [target.Locker] by letting the session expire. Ending it explicitly would free unreleased locks at
// once, while their holder's last writes may still be in flight.
func (l *locker) Close(context.Context) error {
	l.session.end(false)
	return nil
}

// A tenure is a held lock.
type tenure struct {
	*locker
	node  string
	token uint64
	lost  chan struct{}
}

func (t *tenure) Token() uint64 { return t.token }

func (t *tenure) Lost() <-chan struct{} { return t.lost }

func (t *tenure) Release(ctx context.Context) error {
	t.mu.Lock()
	delete(t.held, t)
	t.mu.Unlock()
	_, err := lockerCall(ctx, t.locker, func(c *zk.Conn) (struct{}, error) { return struct{}{}, c.Delete(t.node, -1) })
	return err
}
