package peerconn

import (
	"net"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A peer that never reads stands in for a cut link, which would need a network namespace.
func TestAConnectionToASilentPeerFails(t *testing.T) {
	peer, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer peer.Close()

	conn, err := dial(t.Context(), peer.Addr().String(), time.Minute, 300*time.Millisecond)
	require.NoError(t, err)
	defer conn.Close()
	require.NoError(t, conn.SetWriteDeadline(time.Now().Add(time.Minute)))

	data := make([]byte, 1<<20)
	for err == nil {
		_, err = conn.Write(data)
	}
	require.ErrorIs(t, err, syscall.ETIMEDOUT)
}
