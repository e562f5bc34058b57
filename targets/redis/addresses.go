package redis

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"sync"

	"github.com/sunder-dev/sunder/harness"
)

// addressBook translates the addresses that sentinels announce, which are those at which members reach each other. The
// controller may reach members at others, such as ports that a container engine forwards.
type addressBook struct {
	mu      sync.Mutex
	entries map[string]address // by announced address
}

// address is one port of a member as the controller sees it.
type address struct{ node, reachable string }

// learn asks the server and the sentinel of a member where they listen, and records that.
func (b *addressBook) learn(ctx context.Context, n harness.Node) error {
	server := single(n.Addr(portServer))
	defer server.Close()
	config, err := server.ConfigGet(ctx, "bind").Result() // a sentinel cannot be asked, and has the same host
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

// find translates an announced address. One that is not known stands for itself: clients that run beside the members
// need no translation.
func (b *addressBook) find(announced string) address {
	b.mu.Lock()
	defer b.mu.Unlock()
	return cmp.Or(b.entries[announced], address{announced, announced})
}

// dial connects to an announced address.
func (b *addressBook) dial(ctx context.Context, network, announced string) (net.Conn, error) {
	return (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, network, b.find(announced).reachable)
}
