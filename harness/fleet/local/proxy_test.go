//go:build unix

package local

import (
	"io"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/sunder-dev/sunder/harness/node"
)

// Healing a link closes the connections that lost data, including an in-flight probe's. Probe must not report that as
// an error.
func TestProbesWhileLinksComeAndGo(t *testing.T) {
	f := New(t.TempDir(), 0)
	require.NoError(t, f.Plan(t.Context(), []string{"n1", "n2"}, []string{"peer"}))
	defer func() { require.NoError(t, f.Close()) }()
	links := []node.Link{{From: "n1", To: "n2"}, {From: "n2", To: "n1"}}
	ended := make(chan struct{})
	var group errgroup.Group
	for range 4 {
		group.Go(func() error {
			for {
				select {
				case <-ended:
					return nil
				default:
				}
				if err := f.Probe(t.Context(), links); err != nil {
					return err
				}
			}
		})
	}
	for range 2000 {
		for _, i := range []node.Impairment{{Drop: true}, {}} {
			require.NoError(t, f.Shape(t.Context(), map[node.Link]node.Impairment{links[0]: i, links[1]: i}))
		}
	}
	close(ended)
	require.NoError(t, group.Wait())
}

// connected returns both ends of a connection that goes through a proxy, and its link.
func connected(t *testing.T) (from, to *net.TCPConn, l node.Link, state *links) {
	target, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer target.Close()
	state, l = newLinks(), node.Link{From: "n1", To: "n2"}
	p, err := newProxy(t.Context(), l, target.Addr().String(), state)
	require.NoError(t, err)
	t.Cleanup(p.close)
	dialled, err := net.Dial("tcp", p.addr())
	require.NoError(t, err)
	accepted, err := target.Accept()
	require.NoError(t, err)
	from, to = dialled.(*net.TCPConn), accepted.(*net.TCPConn)
	t.Cleanup(func() { from.Close(); to.Close() })
	for _, c := range []net.Conn{from, to} {
		require.NoError(t, c.SetDeadline(time.Now().Add(20*time.Second)))
	}
	return from, to, l, state
}

// No bytes are delivered after a gap, even between the heal of a link and the closing of its broken connections.
func TestNothingFollowsAGap(t *testing.T) {
	from, to, l, state := connected(t)
	_, err := from.Write([]byte("a"))
	require.NoError(t, err)
	_, err = io.ReadFull(to, make([]byte, 1))
	require.NoError(t, err)
	state.shape(l, node.Impairment{Drop: true})
	_, err = from.Write([]byte("b"))
	require.NoError(t, err)
	require.Eventually(t, func() bool { return state.traffic([]node.Link{l})[l].Dropped > 0 }, 20*time.Second, time.Millisecond)
	state.shape(l, node.Impairment{})
	_, err = from.Write([]byte("c"))
	require.NoError(t, err)
	got, _ := io.ReadAll(to)
	require.Empty(t, got)
}

// A node that has closed its sending side still receives the answer.
func TestHalfClosedConnectionsAnswer(t *testing.T) {
	from, to, _, _ := connected(t)
	_, err := from.Write([]byte("a snapshot"))
	require.NoError(t, err)
	require.NoError(t, from.CloseWrite())
	got, err := io.ReadAll(to)
	require.NoError(t, err)
	require.Equal(t, "a snapshot", string(got))
	_, err = to.Write([]byte("installed"))
	require.NoError(t, err)
	require.NoError(t, to.Close())
	got, err = io.ReadAll(from)
	require.NoError(t, err)
	require.Equal(t, "installed", string(got))
}

// Writes to a peer that has closed its connection eventually fail.
func TestANodeThatIsGoneIsNoticed(t *testing.T) {
	from, to, _, _ := connected(t)
	require.NoError(t, to.Close())
	require.Eventually(t, func() bool { _, err := from.Write([]byte("x")); return err != nil }, 20*time.Second, time.Millisecond)
}
