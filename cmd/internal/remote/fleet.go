package remote

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/sunder-dev/sunder/harness"
)

type fleet struct {
	file     *hostsFile
	nodes    []*node
	cuts     bool              // the run may cut links, so hosts need a firewall
	programs map[string]string // their paths on the hosts, by version
	program  string            // of the version that is launched
	ports    []string

	ctx       context.Context // ends when control is lost, with the reason as its cause
	lose      context.CancelCauseFunc
	following sync.WaitGroup // the nodes' output

	mu       sync.Mutex
	cut      map[harness.Link]bool
	verified bool // see [fleet.verifyAddresses]
	closed   bool
}

func newFleet(file *hostsFile, nodes int, cuts bool) *fleet {
	f := &fleet{file: file, cuts: cuts, programs: map[string]string{}, cut: map[harness.Link]bool{}}
	f.ctx, f.lose = context.WithCancelCause(context.Background())
	for i, name := range harness.NodeNames(nodes) {
		f.nodes = append(f.nodes, &node{fleet: f, name: name, host: file.Hosts[i]})
	}
	return f
}

// each calls all nodes concurrently.
func (f *fleet) each(call func(n *node) error) error {
	var all errgroup.Group
	for _, n := range f.nodes {
		all.Go(func() error { return call(n) })
	}
	return all.Wait()
}

func (f *fleet) node(name string) *node {
	return f.nodes[slices.IndexFunc(f.nodes, func(n *node) bool { return n.name == name })]
}

// survey asks the hosts about themselves, and returns their architecture. It refuses a host with an address of the
// controller, because a cut would then hit clients.
func (f *fleet) survey(ctx context.Context) (arch string, err error) {
	if err := f.each(func(n *node) error { return n.ask(ctx) }); err != nil {
		return "", err
	}
	own, err := net.InterfaceAddrs()
	if err != nil {
		return "", err
	}
	for i, n := range f.nodes {
		isOwn := func(a net.Addr) bool {
			prefix, _ := netip.ParsePrefix(a.String()) // the zero prefix matches no host
			return prefix.Addr() == n.Address
		}
		switch {
		case n.arch != f.nodes[0].arch:
			return "", fmt.Errorf("%s and %s have different architectures", f.nodes[0].Host, n.Host)
		case slices.ContainsFunc(f.nodes[:i], func(other *node) bool { return other.Address == n.Address }):
			return "", fmt.Errorf("two hosts have the address %s; each node needs its own", n.Address)
		case slices.ContainsFunc(own, isOwn),
			slices.ContainsFunc(f.nodes, func(other *node) bool { return other.controller == n.Address }):
			return "", fmt.Errorf("%s has the address %s, from which the controller connects; run sunder on another machine",
				n.Host, n.Address)
		}
	}
	return f.nodes[0].arch, nil
}

func (f *fleet) Can() []harness.Capability {
	return slices.DeleteFunc(slices.Clone(capabilities), func(c harness.Capability) bool {
		return c == harness.LinkCut && !f.cuts
	})
}

// ProgramOf implements [harness.Stocked].
func (f *fleet) ProgramOf(version string) string { return f.programs[version] }

func (f *fleet) Plan(_ context.Context, nodes, names []string) error {
	f.ports = names
	if len(nodes) != len(f.nodes) || len(names) >= ports {
		return fmt.Errorf("the fleet has %d hosts with %d ports, but %d nodes need %d", len(f.nodes), ports-1, len(nodes),
			len(names))
	}
	return nil
}

func (f *fleet) Placement(name string) harness.Placement {
	p := harness.Placement{Node: name, DataDir: f.node(name).role().dataDir(), Program: f.program}
	for _, n := range f.nodes {
		m := harness.Member{Name: n.name, Addr: map[string]string{}}
		for _, port := range f.ports {
			m.Addr[port] = n.Addr(port)
		}
		p.Members = append(p.Members, m)
	}
	return p
}

func (f *fleet) Launch(ctx context.Context, s harness.NodeSpec, log io.Writer) (harness.Node, error) {
	f.mu.Lock()
	closed := f.closed
	f.mu.Unlock()
	if closed {
		return nil, errors.New("the fleet is closed")
	}
	n := f.node(s.Name)
	n.LaunchAs(s)
	f.following.Go(func() { n.follow(log) })
	return n, n.Start(ctx)
}

// Lost implements [harness.Remote].
func (f *fleet) Lost() <-chan struct{} { return f.ctx.Done() }

// Inspect implements [harness.Inspector].
func (f *fleet) Inspect(context.Context) error { return context.Cause(f.ctx) }

// Close ends the agents, which end their nodes and remove their data and rules.
func (f *fleet) Close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return nil
	}
	f.closed = true
	err := f.each(func(n *node) (err error) {
		for _, c := range []*connection{n.firewall, n.agent} {
			if c != nil {
				err = errors.Join(err, c.close())
			}
		}
		n.ended(0)
		return err
	})
	f.following.Wait()
	if f.ctx.Err() != nil {
		return nil // the run has reported the loss
	}
	return err
}

// Shape implements [harness.Shaper]. Links are cut at their receivers.
func (f *fleet) Shape(ctx context.Context, links map[harness.Link]harness.Impairment) error {
	for l, i := range links {
		if err := harness.Fit("link "+l.String(), i.Needs(), "the ssh fleet", f.Can()); err != nil {
			return err
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.verifyAddresses(ctx); err != nil {
		return err
	}
	for l, i := range links {
		f.cut[l] = i.Drop
	}
	return f.each(func(to *node) error {
		var peers []netip.Addr
		for _, from := range f.nodes {
			if f.cut[harness.Link{From: from.name, To: to.name}] {
				peers = append(peers, from.Address)
			}
		}
		return to.firewall.call(ctx, "Cut", Peers{peers}, nil)
	})
}

// verifyAddresses requires that every host has had traffic from a peer's address, before any probe was sent. A lost
// probe proves that a rule works, but not that the members use these addresses; with NAT they do not.
// The caller holds mu.
func (f *fleet) verifyAddresses(ctx context.Context) error {
	if f.verified || len(f.nodes) == 1 {
		return nil
	}
	err := f.each(func(n *node) error {
		var r Reply
		if err := n.firewall.call(ctx, "Traffic", true, &r); err != nil {
			return err
		}
		for _, t := range r.Traffic {
			if t.Passed > 0 {
				return nil
			}
		}
		return fmt.Errorf("%s has had no packet from the address of another host, so a cut would miss the members' "+
			"traffic; check the field address", n.Host)
	})
	f.verified = err == nil
	return err
}

// Traffic implements [harness.Shaper].
func (f *fleet) Traffic(ctx context.Context, links []harness.Link) (map[harness.Link]harness.Traffic, error) {
	var mu sync.Mutex
	traffic := map[harness.Link]harness.Traffic{}
	return traffic, f.each(func(to *node) error {
		var r Reply
		err := to.firewall.call(ctx, "Traffic", true, &r)
		mu.Lock()
		defer mu.Unlock()
		for _, l := range links {
			if l.To == to.name {
				traffic[l] = r.Traffic[f.node(l.From).Address]
			}
		}
		return err
	})
}

// Patience implements [harness.Prober].
func (*fleet) Patience() time.Duration { return 0 }

// Probe implements [harness.Prober].
func (f *fleet) Probe(ctx context.Context, links []harness.Link) error {
	f.mu.Lock()
	err := f.verifyAddresses(ctx)
	f.mu.Unlock()
	if err != nil {
		return err
	}
	return f.each(func(from *node) error {
		var peers []netip.Addr
		for _, l := range links {
			if l.From == from.name {
				peers = append(peers, f.node(l.To).Address)
			}
		}
		return from.firewall.call(ctx, "Probe", Peers{peers}, nil)
	})
}
