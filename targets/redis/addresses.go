package redis

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"sync"

	"github.com/sunder-dev/sunder/harness/node"
)

// An addressBook translates the addresses that sentinels announce, which members use among themselves. The harness may
// need other addresses, such as ports that a container engine forwards.
type addressBook struct {
	mu      sync.Mutex
	entries map[string]address // by announced address
}

// An address is one port of a member, as the harness reaches it.
type address struct{ node, reachable string }

// learn asks the server and the sentinel of a member where they listen, and records that.
func (b *addressBook) learn(ctx context.Context, n node.Node) error {
	server := single(n.Addr(portServer))
	defer server.Close()
	config, err := server.ConfigGet(ctx, "bind").Result() // a sentinel has no CONFIG GET, but shares the host
	if err != nil {
		return fmt.Errorf("ask for its address: %w", err)
	}
	for _, port := range []string{portServer, portSentinel} {
		about, err := info(ctx, n.Addr(port), "server")
		if err != nil {
			return fmt.Errorf("ask for its %s port: %w", port, err)
		}
		b.add(net.JoinHostPort(config["bind"], about["tcp_port"]), address{n.Name(), n.Addr(port)})
	}
	return nil
}

func (b *addressBook) add(announced string, a address) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.entries == nil {
		b.entries = map[string]address{}
	}
	b.entries[announced] = a
}

// find translates an announced address. An unknown one is returned unchanged, which suits clients that run on the
// members' network.
func (b *addressBook) find(announced string) address {
	b.mu.Lock()
	defer b.mu.Unlock()
	return cmp.Or(b.entries[announced], address{announced, announced})
}

// dial connects to an announced address.
func (b *addressBook) dial(ctx context.Context, network, announced string) (net.Conn, error) {
	return (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, network, b.find(announced).reachable)
}
