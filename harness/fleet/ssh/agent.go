package ssh

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"net/rpc"
	"os"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/internal/nodeagent"
	"github.com/sunder-dev/sunder/harness/node"
)

// Each of these times exceeds the one before, so that the first safeguard that works is also the tidiest.
const (
	renewInterval = time.Second
	lease         = 10 * time.Second // the agent ends without a renewal
	guardPatience = 12 * time.Second // the guard kills an agent that renews nothing
	cutTimeout    = 15 * time.Second // the kernel heals a link
)

// role says what an agent does: it runs the host's node, or else its firewall.
type role openRequest

// openRequest is an alias, because net/rpc refuses unexported types.
type openRequest = struct {
	Firewall bool
	Address  netip.Addr
	Port     uint16
	Peers    []netip.Addr // a firewall touches no other address
}

// dataDir includes the address, because hosts may share a home directory.
func (r role) dataDir() string { return fmt.Sprintf("data-%d-%s", r.Port, r.Address) }

// scratchDir has the page of the node's clock, and the backup of damaged files.
func (r role) scratchDir() string { return r.dataDir() + ".scratch" }

// failpoints returns the Unix socket at which the node serves them. Only the user can enter its directory.
func (r role) failpoints() string { return r.scratchDir() + "/failpoints" }

// cleanUp removes what an agent of this role leaves on its host.
func (r role) cleanUp() error {
	if r.Firewall {
		return removeTable(r.Port)
	}
	return errors.Join(os.RemoveAll(r.dataDir()), os.RemoveAll(r.scratchDir()))
}

// An agent is the service "Agent" on a host: its lease, its guard and its firewall. Package nodeagent serves the node.
type agent struct {
	ctx    context.Context
	expiry *time.Timer

	mu       sync.Mutex
	role     role
	guard    *guard // nil until Open has succeeded
	firewall *firewall
}

// serveAgent runs an agent until its input or its lease ends, or ctx does. It then removes all that it has made.
func serveAgent(ctx context.Context, input io.Reader, output io.WriteCloser) error {
	ctx, quit := context.WithCancelCause(ctx)
	a, service, server := &agent{ctx: ctx}, nodeagent.NewService(), rpc.NewServer()
	a.expiry = time.AfterFunc(lease, func() { quit(errors.New("the controller has not renewed the lease")) })
	defer a.expiry.Stop()
	err := errors.Join(server.RegisterName("Agent", a), server.RegisterName("Node", service))
	if err == nil {
		err = nodeagent.Serve(ctx, server, input, output)
	}
	quit(errors.New("the agent is ending"))
	return errors.Join(err, service.Close(), a.close())
}

func (a *agent) close() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.guard == nil {
		return nil
	}
	return errors.Join(a.role.cleanUp(), a.guard.close())
}

// locked calls do under the lock, unless the agent is ending: nothing may be made after the clean-up.
func (a *agent) locked(do func() error) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if err := context.Cause(a.ctx); err != nil {
		return err
	}
	return do()
}

// Open takes on a role. It fails if another run has that role on the same port.
func (a *agent) Open(request openRequest, _ *nodeagent.None) error {
	r := role(request)
	return a.locked(func() (err error) {
		if a.guard, err = startGuard(r); err != nil {
			return err
		}
		a.role = r
		if r.Firewall {
			a.firewall, err = newFirewall(r)
			return err
		}
		return errors.Join(r.cleanUp(), os.Mkdir(r.dataDir(), 0o700), os.Mkdir(r.scratchDir(), 0o700))
	})
}

// Renew extends the lease, the guard's patience, and the cuts.
func (a *agent) Renew(nodeagent.None, *nodeagent.None) error {
	return a.locked(func() error {
		a.expiry.Reset(lease)
		if a.guard == nil {
			return nil
		}
		err := a.guard.renew()
		if a.firewall != nil {
			err = errors.Join(err, a.firewall.renew())
		}
		return err
	})
}

func (a *agent) withFirewall(do func(*firewall) error) error {
	return a.locked(func() error {
		if a.firewall == nil {
			return errors.New("this agent has no firewall")
		}
		return do(a.firewall)
	})
}

// Cut drops the run's packets from exactly these peers, and refuses the connections of those that are true.
func (a *agent) Cut(from map[netip.Addr]bool, _ *nodeagent.None) error {
	return a.withFirewall(func(f *firewall) error { return f.set(from) })
}

// Probe sends a datagram to some peers.
func (a *agent) Probe(to []netip.Addr, _ *nodeagent.None) error {
	return a.withFirewall(func(f *firewall) error { return f.probe(to) })
}

// Traffic returns the counters of the links from all peers.
func (a *agent) Traffic(_ nodeagent.None, from *map[netip.Addr]node.Traffic) error {
	return a.withFirewall(func(f *firewall) (err error) {
		*from, err = f.traffic()
		return err
	})
}
