package zookeeper

import (
	"testing"

	"github.com/go-zookeeper/zk"
	"github.com/stretchr/testify/require"
)

// lockNode returns the name of an ephemeral, sequential node as the server makes it.
func lockNode(number string) string { return "_c_9f9d3b2a5f6f4f0e8f3a2b1c0d9e8f7a-lock-" + number }

func TestNextLower(t *testing.T) {
	all := []string{lockNode("0000000012"), lockNode("0000000003"), lockNode("0000000009"), lockNode("0000000010")}
	for own, want := range map[string]string{
		lockNode("0000000003"): "",
		lockNode("0000000009"): lockNode("0000000003"),
		lockNode("0000000010"): lockNode("0000000009"),
		lockNode("0000000012"): lockNode("0000000010"),
	} {
		next, err := nextLower(all, own)
		require.NoError(t, err)
		require.Equal(t, want, next)
	}
	// The library silently starts a new session. A client whose node is gone does not hold the lock, even if no other
	// node exists.
	_, err := nextLower(nil, lockNode("0000000001"))
	require.ErrorIs(t, err, errSessionEnded)
	_, err = nextLower(append(all, "lock-x"), lockNode("0000000003"))
	require.ErrorContains(t, err, `node "lock-x" has no number`)
}

// A disconnected holder loses its locks, and cannot acquire one based on what it saw before the disconnection.
func TestDisconnected(t *testing.T) {
	for _, end := range []zk.State{zk.StateDisconnected, zk.StateExpired} {
		l := &locker{held: map[*tenure]bool{}}
		first := &tenure{locker: l, lost: make(chan struct{})}
		require.False(t, l.hold(first, l.disconnections()), "it has no session yet")
		l.onEvent(zk.Event{Type: zk.EventSession, State: zk.StateHasSession})
		before := l.disconnections()
		require.True(t, l.hold(first, before))
		l.onEvent(zk.Event{Type: zk.EventNodeDeleted, State: end})
		select {
		case <-first.Lost():
			t.Fatal("that was said of a node")
		default:
		}
		l.onEvent(zk.Event{Type: zk.EventSession, State: end})
		<-first.Lost()
		second := &tenure{locker: l, lost: make(chan struct{})}
		l.onEvent(zk.Event{Type: zk.EventSession, State: zk.StateHasSession})
		require.False(t, l.hold(second, before), "the session may have ended meanwhile")
		require.True(t, l.hold(second, l.disconnections()))
		l.onEvent(zk.Event{Type: zk.EventSession, State: end})
		<-second.Lost()
	}
}
