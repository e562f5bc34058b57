package nodehost

import (
	"net"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Each packet takes a block of its own, and the ring has only a few.
func TestACaptureOutlastsItsRing(t *testing.T) {
	const blocks, packets = 4, 20
	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	require.NoError(t, err)
	defer listener.Close()
	conn, err := net.Dial("tcp4", listener.Addr().String())
	require.NoError(t, err)
	defer conn.Close()
	loopback, err := net.InterfaceByName("lo")
	require.NoError(t, err)
	c, err := NewCapture(CaptureConfig{
		Interfaces: []int{loopback.Index}, Outgoing: true, Port: uint16(listener.Addr().(*net.TCPAddr).Port),
		Bytes: blocks * blockSize, Delay: time.Millisecond,
	})
	if err != nil {
		t.Skipf("packets cannot be captured: %v", err)
	}
	defer c.Close()

	for i := range packets {
		_, err := conn.Write([]byte{byte(i)})
		require.NoError(t, err)
		for len(c.buffer) <= i {
			runtime.Gosched()
		}
	}

	seen := map[byte]bool{}
	require.NoError(t, c.Drain(
		func(_ time.Time, ip []byte) { seen[ip[len(ip)-1]] = true },
		func(why string) { t.Errorf("lost: %s", why) }))
	require.Len(t, seen, packets)
}
