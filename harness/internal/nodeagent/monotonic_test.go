package nodeagent

import (
	"net"
	"net/rpc"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/node"
)

// otherKernel is an agent whose clock is ahead by some time.
type otherKernel time.Duration

func (k otherKernel) Monotonic(_ None, now *int64) error {
	*now = node.Monotonic() + int64(k)
	return nil
}

func TestLocalMonotonic(t *testing.T) {
	for _, ahead := range offsets {
		server := rpc.NewServer()
		require.NoError(t, server.RegisterName("Node", otherKernel(ahead)))
		near, far := net.Pipe()
		go server.ServeConn(far)
		var lost error
		n := NewNode(node.Spec{Name: "n1"}, NodeConfig{Lose: func(err error) { lost = err }})
		n.conn = &Conn{client: rpc.NewClient(near)}

		happened := node.Monotonic()
		early := happened - n.LocalMonotonic(happened+int64(ahead))
		require.GreaterOrEqual(t, early, int64(0), "a holder must not seem to keep its lock for longer than it did")
		require.LessOrEqual(t, early, min(int64(ahead.Abs()), node.Monotonic()-happened), "a shared clock is exact")
		require.NoError(t, lost)

		require.NoError(t, far.Close())
		n.LocalMonotonic(happened)
		require.ErrorContains(t, lost, "the clock of n1 cannot be read")
	}
}
