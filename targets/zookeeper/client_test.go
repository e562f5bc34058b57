package zookeeper

import (
	"context"
	"errors"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/target"
)

func TestDefiniteFailures(t *testing.T) {
	require.NoError(t, classify(nil))
	for err, proof := range map[error]bool{
		zk.ErrNoServer:           true,
		zk.ErrBadVersion:         true,
		zk.ErrNoNode:             true,
		errClosed:                true,
		zk.ErrConnectionClosed:   false,
		zk.ErrSessionExpired:     false,
		zk.ErrSessionMoved:       false,
		zk.ErrClosing:            false,
		context.DeadlineExceeded: false,
	} {
		require.Equal(t, proof, errors.Is(classify(err), target.ErrNotApplied), "%v", err)
		require.ErrorIs(t, classify(err), err)
	}
}

// The client library gets the servers in order, and then learns that all have been tried.
func TestServersInOrder(t *testing.T) {
	o := &inOrder{servers: []string{"a", "b"}}
	require.NoError(t, o.Init([]string{"b", "a"}), "as the library shuffles them")
	require.Equal(t, 2, o.Len())
	next := func(server string, again bool) {
		t.Helper()
		s, a := o.Next()
		require.Equal(t, server, s)
		require.Equal(t, again, a)
	}
	next("a", false)
	next("b", false)
	next("a", true)
	next("b", false)
	o.Connected()
	next("a", false)
	next("b", false)
	next("a", true)
}

func TestACallThatIsGivenUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		answer := make(chan int)
		go func() {
			synctest.Wait()
			cancel()
		}()
		_, err := within(ctx, func() (int, error) { return <-answer, nil })
		require.ErrorIs(t, err, context.Canceled)
		require.NotErrorIs(t, classify(err), target.ErrNotApplied)
		answer <- 1 // the abandoned call still finishes
	})
}

// A client that was closed before its first call has sent nothing.
func TestClosedAtOnce(t *testing.T) {
	c := &client{addr: "127.0.0.1:1"}
	require.NoError(t, c.Close())
	_, err := c.Write(t.Context(), "k", "1")
	require.ErrorIs(t, err, target.ErrNotApplied)
}

func TestKeysAsPaths(t *testing.T) {
	require.Equal(t, "/k1", path("k1"))
	require.Equal(t, "/a%2Fb", path("a/b"))
}

// No call is sent to a server that accepts connections but never answers, like a paused one, because there is no
// session yet.
func TestACallBeforeThereIsASession(t *testing.T) {
	l, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	c := &client{addr: l.Addr().String()}
	for range 2 {
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		_, err = c.Write(ctx, "k", "1")
		cancel()
		require.ErrorIs(t, err, target.ErrNotApplied)
		require.ErrorIs(t, err, context.DeadlineExceeded)
	}
	require.NoError(t, c.Close())
}
