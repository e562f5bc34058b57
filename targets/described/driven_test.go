package described

import (
	"io"
	"net"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness"
)

// A broken driver is reported promptly, before any client call, once the member listens.
func TestBrokenDrivers(t *testing.T) {
	member, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer member.Close()
	for mode, want := range map[string]string{
		"broken": "the driver of n1 has ended: Traceback: no such module",
		"loud":   `its first line must be {"type": "ready"}, and is "Welcome!"`,
	} {
		target := driverOf(t, mode)
		for range maxDriverExits {
			err := target.Ready(t.Context(), node{addr: member.Addr().String()})
			require.ErrorContains(t, err, want)
			require.NotErrorIs(t, err, harness.ErrHopeless, "it may be that the member takes no calls yet")
		}
		require.ErrorIs(t, target.Ready(t.Context(), node{addr: member.Addr().String()}), harness.ErrHopeless)
	}
}

func TestTailBuffer(t *testing.T) {
	var l tailBuffer
	for range 100 {
		_, err := io.WriteString(&l, "word after word\n")
		require.NoError(t, err)
	}
	require.LessOrEqual(t, len(l.String()), maxTail)
	require.True(t, strings.HasSuffix(l.String(), "word after word"))
}
