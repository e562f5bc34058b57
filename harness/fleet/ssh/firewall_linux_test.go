package ssh

import (
	"net"
	"net/netip"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/sunder-dev/sunder/harness/internal/packets"
	"github.com/sunder-dev/sunder/harness/node"
)

// isolate gives the test's thread a network of its own, with only the loopback interface. The thread ends with the test.
func isolate(t *testing.T) {
	runtime.LockOSThread()
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		t.Skipf("a network namespace needs root: %v", err)
	}
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM, 0)
	require.NoError(t, err)
	defer func() { require.NoError(t, unix.Close(socket)) }()
	up, err := unix.NewIfreq("lo")
	require.NoError(t, err)
	up.SetUint16(unix.IFF_UP)
	require.NoError(t, unix.IoctlIfreq(socket, unix.SIOCSIFFLAGS, up))
}

// Both directions of the link are cut, so a refusal must pass a cut itself. The rules of the other fleets are tested here
// too, because they must act alike.
func TestCutsDropOrRefuse(t *testing.T) {
	const port = 4000
	server, client := netip.MustParseAddr("127.0.0.1"), netip.MustParseAddr("127.0.0.2")
	peers := []netip.Addr{server, client}
	type shape func(node.Impairment) error
	for name, open := range map[string]func(*testing.T) shape{
		"firewall": func(t *testing.T) shape {
			f, err := newFirewall(role{Address: server, Port: port, Peers: peers})
			require.NoError(t, err)
			return func(i node.Impairment) error {
				if !i.Drop {
					return f.set(nil)
				}
				return f.set(map[netip.Addr]bool{server: i.Refuse, client: i.Refuse})
			}
		},
		"packets": func(t *testing.T) shape {
			rules, err := packets.NewRules(peers)
			require.NoError(t, err)
			t.Cleanup(func() { require.NoError(t, rules.Close()) })
			return func(i node.Impairment) error {
				return rules.Set(map[netip.Addr]node.Impairment{server: i, client: i})
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			isolate(t)
			set := open(t)
			listener, err := net.ListenTCP("tcp4", net.TCPAddrFromAddrPort(netip.AddrPortFrom(server, port)))
			require.NoError(t, err)
			defer func() { require.NoError(t, listener.Close()) }()
			dial := func(timeout time.Duration) (net.Conn, error) {
				d := net.Dialer{Timeout: timeout, LocalAddr: &net.TCPAddr{IP: client.AsSlice()}}
				return d.DialContext(t.Context(), "tcp4", listener.Addr().String())
			}
			established, err := dial(time.Minute)
			require.NoError(t, err)
			defer func() { require.NoError(t, established.Close()) }()

			require.NoError(t, set(node.Impairment{Drop: true, Refuse: true}))
			_, err = dial(10 * time.Second)
			require.ErrorIs(t, err, unix.ECONNREFUSED)
			require.NoError(t, established.SetDeadline(time.Now().Add(10*time.Second)))
			_, err = established.Write([]byte("x"))
			require.NoError(t, err)
			_, err = established.Read(make([]byte, 1))
			require.ErrorIs(t, err, unix.ECONNRESET)

			require.NoError(t, set(node.Impairment{Drop: true}))
			_, err = dial(100 * time.Millisecond)
			require.ErrorContains(t, err, "timeout")

			require.NoError(t, set(node.Impairment{}))
			healed, err := dial(time.Minute)
			require.NoError(t, err)
			require.NoError(t, healed.Close())
		})
	}
}
