package ssh

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/internal/nodeagent"
	"github.com/sunder-dev/sunder/harness/node"
)

type fleet struct {
	config    Config
	nodes     []*hostNode
	wanted    []capability.Name // decides which of [onRequest] the fleet has
	programs  map[string]string // their paths on the hosts, by version
	program   string            // of the version that is launched
	ports     []string
	copies    string // see [fleet.DataDir]
	temporary bool   // Close removes the copies

	ctx  context.Context // ends when control is lost, with the reason as its cause
	lose context.CancelCauseFunc

	mu       sync.Mutex
	cut      map[node.Link]node.Impairment
	launched []*nodeagent.Node
	verified bool // see [fleet.verifyAddresses]
	closed   bool
}

var _ interface {
	node.Inspector
	node.LocalDisks
	node.Prober
	node.Remote
	node.Shaper
	node.VersionProvider
} = (*fleet)(nil)

func newFleet(c Config, nodes int, wanted []capability.Name) *fleet {
	if len(c.Command) == 0 {
		c.Command = []string{"ssh"}
	}
	c.Dir, c.Port = cmp.Or(c.Dir, defaultDir), cmp.Or(c.Port, defaultPort)
	f := &fleet{config: c, wanted: wanted, programs: map[string]string{}, cut: map[node.Link]node.Impairment{}}
	f.ctx, f.lose = context.WithCancelCause(context.Background())
	for i, name := range node.Names(nodes) {
		h := c.Hosts[i]
		f.nodes = append(f.nodes, &hostNode{fleet: f, name: name, host: h.Host, address: h.Address, port: c.Port})
	}
	return f
}

// each calls all nodes concurrently.
func (f *fleet) each(call func(n *hostNode) error) error {
	var all errgroup.Group
	for _, n := range f.nodes {
		all.Go(func() error { return call(n) })
	}
	return all.Wait()
}

func (f *fleet) node(name string) *hostNode {
	return f.nodes[slices.IndexFunc(f.nodes, func(n *hostNode) bool { return n.name == name })]
}

// survey asks the hosts about themselves, and returns their architecture. It refuses a host with an address of the
// controller, because a cut would then hit clients.
func (f *fleet) survey(ctx context.Context) (arch string, err error) {
	if err := f.each(func(n *hostNode) error { return n.ask(ctx) }); err != nil {
		return "", err
	}
	own, err := net.InterfaceAddrs()
	if err != nil {
		return "", err
	}
	for i, n := range f.nodes {
		isOwn := func(a net.Addr) bool {
			prefix, _ := netip.ParsePrefix(a.String()) // the zero prefix matches no host
			return prefix.Addr() == n.address
		}
		switch {
		case n.arch != f.nodes[0].arch:
			return "", fmt.Errorf("%s and %s have different architectures", f.nodes[0].name, n.name)
		case slices.ContainsFunc(f.nodes[:i], func(other *hostNode) bool { return other.address == n.address }):
			return "", fmt.Errorf("two hosts have the address %s; each node needs its own", n.address)
		case slices.ContainsFunc(own, isOwn),
			slices.ContainsFunc(f.nodes, func(other *hostNode) bool { return other.controller == n.address }):
			return "", fmt.Errorf("%s has the address %s, from which the controller connects; run sunder on another machine",
				n.name, n.address)
		}
	}
	return f.nodes[0].arch, nil
}

func (f *fleet) Can() []capability.Name {
	return slices.DeleteFunc(slices.Clone(capabilities), func(c capability.Name) bool {
		return slices.Contains(onRequest, c) && !slices.Contains(f.wanted, c)
	})
}

// cuts reports whether the run may cut links. Only then do the hosts have firewalls.
func (f *fleet) cuts() bool { return slices.Contains(f.wanted, capability.LinkCut) }

var errNoFirewall = fmt.Errorf("the ssh fleet was opened without cuts: %w", capability.ErrUnsupported)

// DataDir implements [node.LocalDisks]. The directory has only what was last copied from the node.
func (f *fleet) DataDir(name string) string { return filepath.Join(f.copies, name) }

// ProgramOf implements [node.VersionProvider].
func (f *fleet) ProgramOf(version string) string { return f.programs[version] }

func (f *fleet) Plan(_ context.Context, nodes, names []string) error {
	f.ports = names
	if len(nodes) != len(f.nodes) || len(names) >= ports {
		return fmt.Errorf("the fleet has %d hosts with %d ports, but %d nodes need %d", len(f.nodes), ports-1, len(nodes),
			len(names))
	}
	return nil
}

func (f *fleet) Placement(name string) node.Placement {
	p := node.Placement{Node: name, DataDir: f.node(name).role().dataDir(), Program: f.program}
	for _, n := range f.nodes {
		m := node.Member{Name: n.name, Addr: map[string]string{}}
		for _, port := range f.ports {
			m.Addr[port] = n.addr(port)
		}
		p.Members = append(p.Members, m)
	}
	return p
}

func (f *fleet) Launch(ctx context.Context, s node.Spec, log io.Writer) (node.Node, error) {
	n := f.node(s.Name).newNode(s, log)
	f.mu.Lock()
	closed := f.closed
	f.launched = append(f.launched, n)
	f.mu.Unlock()
	if closed {
		return nil, errors.New("the fleet is closed")
	}
	return n, n.Start(ctx)
}

// Lost implements [node.Remote].
func (f *fleet) Lost() <-chan struct{} { return f.ctx.Done() }

// Inspect implements [node.Inspector].
func (f *fleet) Inspect(context.Context) error { return context.Cause(f.ctx) }

// Close ends the agents, which end their nodes and remove their data and rules.
func (f *fleet) Close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return nil
	}
	f.closed = true
	err := f.each(func(n *hostNode) (err error) {
		for _, c := range []*connection{n.firewall, n.agent} {
			if c != nil {
				err = errors.Join(err, c.close())
			}
		}
		return err
	})
	for _, n := range f.launched {
		n.Disconnected()
	}
	if f.ctx.Err() != nil {
		err = nil // the run has reported the loss
	}
	if f.temporary {
		err = errors.Join(err, os.RemoveAll(f.copies))
	}
	return err
}

// Shape implements [node.Shaper]. Links are cut at their receivers.
func (f *fleet) Shape(ctx context.Context, links map[node.Link]node.Impairment) error {
	for l, i := range links {
		if err := capability.Check("link "+l.String(), i.Needs(), "the ssh fleet", f.Can()); err != nil {
			return err
		}
	}
	if !f.cuts() {
		return nil // all links are healthy already
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.verifyAddresses(ctx); err != nil {
		return err
	}
	maps.Copy(f.cut, links)
	return f.each(func(to *hostNode) error {
		peers := map[netip.Addr]bool{}
		for _, from := range f.nodes {
			if i := f.cut[node.Link{From: from.name, To: to.name}]; i.Drop {
				peers[from.address] = i.Refuse
			}
		}
		return nodeagent.Do(ctx, to.firewall.conn, "Agent.Cut", peers)
	})
}

// verifyAddresses requires that every host has had traffic from a peer's address, before any probe was sent. A lost
// probe proves that a rule works, but not that the members use these addresses; with NAT they do not.
// The caller holds mu.
func (f *fleet) verifyAddresses(ctx context.Context) error {
	if f.verified || len(f.nodes) == 1 {
		return nil
	}
	err := f.each(func(n *hostNode) error {
		counted, err := n.traffic(ctx)
		if err != nil {
			return err
		}
		for _, t := range counted {
			if t.Passed > 0 {
				return nil
			}
		}
		return fmt.Errorf("%s has had no packet from the address of another host, so a cut would miss the members' "+
			"traffic; check the field address", n.name)
	})
	f.verified = err == nil
	return err
}

// Traffic implements [node.Shaper].
func (f *fleet) Traffic(ctx context.Context, links []node.Link) (map[node.Link]node.Traffic, error) {
	if !f.cuts() {
		return nil, errNoFirewall
	}
	var mu sync.Mutex
	traffic := map[node.Link]node.Traffic{}
	return traffic, f.each(func(to *hostNode) error {
		counted, err := to.traffic(ctx)
		mu.Lock()
		defer mu.Unlock()
		for _, l := range links {
			if l.To == to.name {
				traffic[l] = counted[f.node(l.From).address]
			}
		}
		return err
	})
}

// Patience implements [node.Prober].
func (*fleet) Patience() time.Duration { return 0 }

// Probe implements [node.Prober].
func (f *fleet) Probe(ctx context.Context, links []node.Link) error {
	if !f.cuts() {
		return errNoFirewall
	}
	f.mu.Lock()
	err := f.verifyAddresses(ctx)
	f.mu.Unlock()
	if err != nil {
		return err
	}
	return f.each(func(from *hostNode) error {
		var peers []netip.Addr
		for _, l := range links {
			if l.From == from.name {
				peers = append(peers, f.node(l.To).address)
			}
		}
		return nodeagent.Do(ctx, from.firewall.conn, "Agent.Probe", peers)
	})
}
