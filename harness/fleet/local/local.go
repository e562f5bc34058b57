// Package local is the fleet that runs nodes as child processes of the controller, on loopback, with a proxy for every
// link. It is meant for users: see [New], or [Entry] for a catalogue.
package local

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fleet/process"
	"github.com/sunder-dev/sunder/harness/internal/nodehost"
	"github.com/sunder-dev/sunder/harness/node"
)

// Fleet runs nodes as child processes of the controller on loopback. Every directed link between
// two nodes goes through a proxy of its own in the controller, so it works for targets that take
// an address per peer. It needs no root, no Docker and no kernel module.
type Fleet struct {
	dir     string
	program string // this program, for nodes with [node.Spec].Self
	latency time.Duration
	offered []capability.Name

	mu         sync.Mutex
	plan       map[string]map[string]string // node -> port -> address it listens on
	order      []string
	beside     []string
	peer       string // the port that nodes talk to each other on
	links      *links
	proxies    []*proxy
	nodes      []*process.Node
	hosted     []*nodehost.Node // the nodes that have offered capabilities
	failpoints []string         // the addresses at which nodes serve them, as in order
	thread     process.Thread
	planned    bool
	closed     bool
}

var _ interface {
	node.CompanionPlanner
	node.LatencyMeter
	node.LocalDisks
	node.Prober
	node.Shaper
} = (*Fleet)(nil)

// New returns a fleet whose nodes keep their data in directories under dir, and whose links have the given one-way
// latency.
func New(dir string, latency time.Duration) *Fleet {
	program, _ := os.Executable() // if it is unknown, targets must name their program
	return &Fleet{dir: dir, program: program, latency: latency, plan: map[string]map[string]string{}, links: newLinks()}
}

// capabilities returns the capabilities of the fleet.
func capabilities() []capability.Name {
	return []capability.Name{
		capability.NodeKill, capability.NodeStop, capability.NodePause, capability.NodeWipe, capability.NodeRot,
		capability.NodeRelaunch,
		capability.LinkCut, capability.LinkDelay, capability.LinkRate,
	}
}

// Can implements [node.Fleet].
func (f *Fleet) Can() []capability.Name { return append(capabilities(), f.offered...) }

// Offer enables clock faults and failpoints, which only a program that sunder has built supports. It ignores other
// capabilities. Call it before any other method.
func (f *Fleet) Offer(wanted ...capability.Name) {
	f.offered = slices.DeleteFunc(slices.Clone(wanted), func(c capability.Name) bool {
		return c != capability.NodeClock && c != capability.NodeFailpoint
	})
}

// clientPort is the port of a member that clients and companions call. Companions are called at their first port.
const clientPort = "client"

// PlanBeside implements [node.CompanionPlanner].
func (f *Fleet) PlanBeside(companions []string) { f.beside = companions }

// port returns the port that a link leads to.
func (f *Fleet) port(l node.Link) string {
	if slices.Contains(f.beside, l.From) && !slices.Contains(f.beside, l.To) {
		return clientPort
	}
	return f.peer
}

var errNoPorts = errors.New("a node without ports cannot be reached")

// Plan implements [node.Fleet]. The first port is the one that nodes talk to each other on.
func (f *Fleet) Plan(ctx context.Context, nodes, ports []string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(ports) == 0 {
		return errNoPorts
	}
	f.order, f.peer = nodes, ports[0]
	f.thread, f.planned = process.NewThread(), true // Close ends the thread
	addrs, err := freeAddrs(ctx, loopback(ctx), len(nodes)*(len(ports)+1))
	if err != nil {
		return err
	}
	f.failpoints = addrs[len(nodes)*len(ports):]
	for i, name := range nodes {
		f.plan[name] = map[string]string{}
		for j, port := range ports {
			f.plan[name][port] = addrs[i*len(ports)+j]
		}
	}
	for _, from := range nodes {
		for _, to := range nodes {
			if from == to || slices.Contains(f.beside, to) && !slices.Contains(f.beside, from) {
				continue // members do not call companions
			}
			link := node.Link{From: from, To: to}
			p, err := newProxy(ctx, link, f.plan[to][f.port(link)], f.links)
			if err != nil {
				return fmt.Errorf("proxy %s>%s: %w", from, to, err)
			}
			f.links.shape(p.link, node.Impairment{Delay: f.latency})
			f.proxies = append(f.proxies, p)
		}
	}
	return nil
}

// Nodes listen below the range of ephemeral ports. An outgoing connection could take an ephemeral port while its node
// is down, and a dial to it could connect to itself.
const (
	lowestPort  = 15_000
	highestPort = 30_000
)

// freeAddrs returns n unused addresses of a host. It holds each until all are chosen, so that they are distinct.
func freeAddrs(ctx context.Context, host string, n int) ([]string, error) {
	var addrs []string
	var listen net.ListenConfig
	for range 100 * n {
		addr := fmt.Sprintf("%s:%d", host, lowestPort+rand.IntN(highestPort-lowestPort))
		l, err := listen.Listen(ctx, "tcp", addr)
		if err != nil {
			continue
		}
		defer l.Close()
		addrs = append(addrs, addr)
		if len(addrs) == n {
			return addrs, nil
		}
	}
	return nil, fmt.Errorf("no %d free ports between %d and %d on %s", n, lowestPort, highestPort, host)
}

// loopback returns a random loopback address for one fleet, so that a concurrent run cannot take the port of a node
// that is down. It falls back to 127.0.0.1 where no other address works, as on macOS.
func loopback(ctx context.Context) string {
	host := fmt.Sprintf("127.%d.%d.%d", 1+rand.IntN(254), rand.IntN(256), 1+rand.IntN(254))
	var listen net.ListenConfig
	l, err := listen.Listen(ctx, "tcp", net.JoinHostPort(host, "0"))
	if err != nil {
		return "127.0.0.1"
	}
	l.Close()
	return host
}

// Placement implements [node.Fleet]. A node reaches each peer through its own proxy.
func (f *Fleet) Placement(nodeName string) node.Placement {
	f.mu.Lock()
	defer f.mu.Unlock()
	place := node.Placement{Node: nodeName, DataDir: f.DataDir(nodeName), Program: f.program}
	for _, name := range f.order {
		member := node.Member{Name: name, Addr: map[string]string{}}
		for port, addr := range f.plan[name] {
			if port == f.peer || name == nodeName {
				member.Addr[port] = addr
			}
		}
		for _, p := range f.proxies {
			if p.link == (node.Link{From: nodeName, To: name}) {
				member.Addr[f.port(p.link)] = p.addr()
			}
		}
		place.Members = append(place.Members, member)
	}
	return place
}

// DataDir implements [node.LocalDisks].
func (f *Fleet) DataDir(node string) string { return filepath.Join(f.dir, node) }

var errClosed = errors.New("the fleet is closed")

// Launch implements [node.Fleet].
func (f *Fleet) Launch(ctx context.Context, s node.Spec, log io.Writer) (node.Node, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return nil, errClosed
	}
	if err := os.MkdirAll(s.DataDir, 0o755); err != nil {
		return nil, err
	}
	if s.Self {
		s.Command = append([]string{f.program}, s.Command...)
	}
	p := process.New(s, f.plan[s.Name], log, f.thread)
	f.nodes = append(f.nodes, p)
	var n node.Node = p
	if i := slices.Index(f.order, s.Name); i >= 0 && len(f.offered) > 0 {
		config := nodehost.Config{DataDir: s.DataDir, Scratch: s.DataDir, Can: f.offered, Failpoints: f.failpoints[i]}
		hosted, err := nodehost.Open(config, p, f.thread, nodehost.Hooks{})
		if err != nil {
			return nil, err
		}
		hosted.LaunchAs(s)
		n, f.hosted = hosted, append(f.hosted, hosted)
	}
	if err := n.Start(ctx); err != nil {
		return nil, err
	}
	return n, nil
}

// Shape implements [node.Shaper].
func (f *Fleet) Shape(_ context.Context, links map[node.Link]node.Impairment) error {
	for l, i := range links {
		if err := capability.Check("link "+l.String(), i.Needs(), "the local fleet", capabilities()); err != nil {
			return err
		}
	}
	for l, i := range links {
		if !f.links.shape(l, i.And(node.Impairment{Delay: f.latency})) || i.Drop {
			continue
		}
		for _, p := range f.proxies {
			p.heal(l)
		}
	}
	return nil
}

// patience is how long to wait for the nodes' own traffic before a link is probed. Dropped node traffic is better
// evidence than a dropped probe, because it shows that the nodes do not bypass the proxies.
const patience = 500 * time.Millisecond

// Patience implements [node.Prober].
func (f *Fleet) Patience() time.Duration { return patience }

// Probe implements [node.Prober].
func (f *Fleet) Probe(ctx context.Context, links []node.Link) error {
	return f.each(links, func(p *proxy, l node.Link) error { return p.probe(ctx, l, nil) })
}

// Delays implements [node.LatencyMeter].
func (f *Fleet) Delays(ctx context.Context, links []node.Link) (map[node.Link]time.Duration, error) {
	var mu sync.Mutex
	durations := make(map[node.Link]time.Duration, len(links))
	err := f.each(links, func(p *proxy, l node.Link) error {
		return p.probe(ctx, l, func(d time.Duration) {
			mu.Lock()
			defer mu.Unlock()
			durations[l] = d
		})
	})
	return durations, err
}

// each calls do for the proxies of links, concurrently. A member sends only answers to a companion, and they travel
// through the companion's proxy.
func (f *Fleet) each(links []node.Link, do func(*proxy, node.Link) error) error {
	var group errgroup.Group
	for _, p := range f.proxies {
		for _, l := range p.link.Both() {
			if slices.Contains(links, l) && (l == p.link || f.port(p.link) == clientPort) {
				group.Go(func() error { return do(p, l) })
			}
		}
	}
	return group.Wait()
}

// Traffic implements [node.Shaper].
func (f *Fleet) Traffic(_ context.Context, links []node.Link) (map[node.Link]node.Traffic, error) {
	return f.links.traffic(links), nil
}

// Close implements [node.Fleet]. The data directories stay: they belong to the run.
func (f *Fleet) Close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return nil
	}
	f.closed = true
	var errs []error
	for _, p := range f.nodes {
		errs = append(errs, p.Kill(context.Background()))
	}
	for _, n := range f.hosted {
		errs = append(errs, n.Close())
	}
	for _, p := range f.proxies {
		p.close()
	}
	if f.planned {
		f.thread.Close()
	}
	return errors.Join(errs...)
}
