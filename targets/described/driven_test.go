package described

import (
	"net"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/target"
)

// A broken driver is reported promptly, before any client call, once the member listens.
func TestBrokenDrivers(t *testing.T) {
	t.Parallel()
	member, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer member.Close()
	for mode, want := range map[string]string{
		"broken": "the driver of n1 has ended: Traceback: no such module",
		"loud":   `its first line must be {"type": "ready"}, and is "Welcome!"`,
	} {
		system := driverOf(t, mode)
		for range maxDriverExits {
			err := system.Ready(t.Context(), fakeNode{addr: member.Addr().String()})
			require.ErrorContains(t, err, want)
			require.NotErrorIs(t, err, target.ErrPermanent, "it may be that the member takes no calls yet")
		}
		require.ErrorIs(t, system.Ready(t.Context(), fakeNode{addr: member.Addr().String()}), target.ErrPermanent)
	}
}
