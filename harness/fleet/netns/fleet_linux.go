package netns

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fleet/process"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/digest"
	"github.com/sunder-dev/sunder/harness/internal/disk"
	"github.com/sunder-dev/sunder/harness/internal/nodehost"
	"github.com/sunder-dev/sunder/harness/internal/packets"
	"github.com/sunder-dev/sunder/harness/node"
)

// firstPort is the first of a node's ports; every node has an address of its own.
const firstPort = 7001

// Fleet runs every node as a process in its own network namespace, on one bridge. It works only after [Enter]. A
// namespace outlives its node's process, so a restarted node keeps its address, its impaired links and their counters.
type Fleet struct {
	dir, program string
	others       map[string]string // programs of other versions
	offered      []capability.Name // see [Fleet.Offer]
	noTap        bool
	can          func() []capability.Name
	ruledOut     []history.RuledOut // complete once can has been called
	speed        int
	origin       time.Time // see [Fleet.SetSpeed]

	mu     sync.Mutex
	order  []string
	ports  []string
	bridge *bridge
	places map[string]*place
	nodes  []*nodehost.Node
	links  map[node.Link]node.Impairment // the desired state
	probes probes
	closed bool
}

var _ interface {
	node.Accelerator
	node.LatencyMeter
	node.LocalDisks
	node.Prober
	node.Shaper
	node.VersionProvider
	node.LimitedFleet
	digest.Tapper
} = (*Fleet)(nil)

// place has the resources of one node, which outlive its processes.
type place struct {
	addr      netip.Addr
	thread    process.Thread // in the namespace
	namespace *os.File
	rules     *packets.Rules
	probe     *net.UDPConn // sends and receives probes
	setting   sync.Mutex   // held while the rules are computed and set, so that changes apply in order
	hooks     nodehost.Hooks
}

// New returns a fleet whose nodes keep their data in directories below dir. program is the path of the nodes' program;
// if it is empty, the target chooses.
func New(dir, program string) *Fleet {
	f := &Fleet{
		dir: dir, program: program, places: map[string]*place{}, links: map[node.Link]node.Impairment{},
		probes: probes{waiting: map[uint64]func(time.Time){}},
	}
	f.can = sync.OnceValue(f.probe)
	return f
}

// probe returns the fleet's capabilities, and notes why this machine lacks others.
func (f *Fleet) probe() []capability.Name {
	have := can()
	ruleOut := func(why string, lacking ...capability.Name) {
		f.ruledOut = append(f.ruledOut, nodehost.RuleOut(f.offered, why, lacking...)...)
		have = slices.DeleteFunc(have, func(c capability.Name) bool { return slices.Contains(lacking, c) })
	}

	ruleOut("the kernel refuses their packet rules; see 'sunder doctor'", capability.Missing(capabilities(), have)...)
	if slices.Contains(f.offered, capability.NodeDisk) {
		if err := disk.Try(); err != nil {
			ruleOut(fmt.Sprintf("/dev/fuse cannot be used (%v)", err), capability.NodeDisk, capability.NodeFileNames)
		}
	}

	return slices.DeleteFunc(have, func(c capability.Name) bool {
		unwanted := slices.Contains(nodehost.Costly, c) && !slices.Contains(f.offered, c)
		return unwanted || f.noTap && c == capability.LinkTap
	})
}

// RuledOut returns the kinds of fault that the run wanted, but that this machine or the server does not allow.
func (f *Fleet) RuledOut() []history.RuledOut {
	f.can()
	return f.ruledOut
}

// newStocked is [New] followed by [Fleet.Stock] and [Fleet.Offer], for code that is also compiled where [Fleet] is not.
func newStocked(
	dir, program string, others map[string]string, wanted []capability.Name, ruledOut []history.RuledOut, tap bool,
) node.Fleet {
	f := New(dir, program)
	f.ruledOut = ruledOut
	f.Stock(others)
	f.Offer(wanted...)
	if !tap {
		f.NoTap()
	}
	return f
}

// Offer enables the capabilities that have an overhead, as far as this machine supports them: disk faults, clock faults
// and failpoints. It ignores others. Call it before any other method.
func (f *Fleet) Offer(wanted ...capability.Name) { f.offered = wanted }

// Stock gives the fleet the programs of other versions.
func (f *Fleet) Stock(programs map[string]string) { f.others = programs }

// ProgramOf implements [node.VersionProvider].
func (f *Fleet) ProgramOf(version string) string { return f.others[version] }

// Can implements [node.Fleet].
func (f *Fleet) Can() []capability.Name { return f.can() }

// can returns the capabilities of [capabilities] that this kernel supports.
func can() []capability.Name {
	thread := process.NewThread()
	defer thread.Close()
	lacks := packets.Can() // assume none if the probe cannot run
	_ = thread.Do(func() error {
		err := unix.Unshare(unix.CLONE_NEWNET)
		if err == nil {
			lacks = packets.Lacks(packets.Probe())
		}
		return err
	})
	return slices.DeleteFunc(capabilities(), func(c capability.Name) bool { return slices.Contains(lacks, c) })
}

// Plan implements [node.Fleet]: it makes the network.
func (f *Fleet) Plan(_ context.Context, nodes, ports []string) (err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(ports) == 0 {
		return errors.New("a node without ports cannot be reached")
	}
	f.order, f.ports = nodes, ports
	if f.bridge, err = newBridge(); err != nil {
		return err
	}
	for i, name := range nodes {
		p := &place{addr: f.bridge.node(i), thread: process.NewThread()}
		f.places[name] = p // Close releases it
		if p.namespace, err = f.bridge.join(p.thread, p.addr); err != nil {
			return fmt.Errorf("network of %s: %w", name, err)
		}
		if err = f.probes.listen(p); err != nil {
			return fmt.Errorf("network of %s: %w", name, err)
		}
	}
	// Clients run in the controller's namespace, which gets a place like a node.
	clients := &place{addr: f.bridge.controller(), thread: process.NewThread()}
	f.places[history.Clients] = clients
	if err := f.probes.listen(clients); err != nil {
		return fmt.Errorf("network of clients: %w", err)
	}
	for name, p := range f.places {
		var peers []netip.Addr // in a fixed order, because it seeds each link's random numbers
		for _, other := range append(slices.Clone(nodes), history.Clients) {
			if other != name {
				peers = append(peers, f.places[other].addr)
			}
		}
		if p == clients {
			p.rules, err = packets.NewNamedRules(f.bridge.link.Name, peers)
		} else {
			p.rules, err = packets.NewRulesIn(p.namespace, peers)
		}
		if err != nil {
			return fmt.Errorf("packet rules of %s: %w", name, err)
		}
	}
	return nil
}

// Placement implements [node.Fleet]: all nodes see each other at the same addresses.
func (f *Fleet) Placement(name string) node.Placement {
	at := node.Placement{Node: name, DataDir: f.DataDir(name), Program: f.program}
	for _, other := range f.order {
		at.Members = append(at.Members, node.Member{Name: other, Addr: f.addrs(other)})
	}
	return at
}

// DataDir implements [node.LocalDisks].
func (f *Fleet) DataDir(name string) string { return filepath.Join(f.dir, name) }

func (f *Fleet) addrs(name string) map[string]string {
	addrs := map[string]string{}
	for i, port := range f.ports {
		addrs[port] = netip.AddrPortFrom(f.places[name].addr, uint16(firstPort+i)).String()
	}
	return addrs
}

// Launch implements [node.Fleet].
func (f *Fleet) Launch(ctx context.Context, s node.Spec, log io.Writer) (node.Node, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return nil, errors.New("the fleet is closed")
	}
	if s.Self {
		self, err := os.Executable()
		if err != nil {
			return nil, err
		}
		s.Command = append([]string{self}, s.Command...)
	}
	p := f.places[s.Name]
	n, err := nodehost.Open(nodehost.Config{
		DataDir: s.DataDir, Scratch: s.DataDir, Can: f.Can(), Failpoints: nodehost.PrivateFailpoints,
		Speed: f.speed, Origin: f.origin,
		// A node may be this same program, which must not take itself for a run. It must also ignore the host's HTTP
		// proxy, which is unreachable inside.
		Env: []string{roleEnv + "=", "NO_PROXY=*", "no_proxy=*"},
	}, process.New(s, f.addrs(s.Name), log, p.thread), p.thread, p.hooks)
	if err != nil {
		return nil, err
	}
	f.nodes = append(f.nodes, n)
	n.LaunchAs(s)
	return &namespaceNode{n, &nodehost.Interface{Namespace: p.namespace}}, n.Start(ctx)
}

// SetSpeed implements [node.Accelerator].
func (f *Fleet) SetSpeed(times int, origin time.Time) { f.speed, f.origin = times, origin }

// Close implements [node.Fleet]. The data directories stay: they belong to the run.
func (f *Fleet) Close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return nil
	}
	f.closed = true
	var killing errgroup.Group
	for _, n := range f.nodes {
		killing.Go(n.Close)
	}
	errs := []error{killing.Wait()}
	if f.bridge != nil { // first, because the veth pairs vanish with their namespaces
		errs = append(errs, f.bridge.remove())
	}
	for _, p := range f.places {
		if p.rules != nil {
			errs = append(errs, p.rules.Close())
		}
		if p.probe != nil {
			errs = append(errs, p.probe.Close())
		}
		p.thread.Close()
		if p.namespace != nil {
			errs = append(errs, p.namespace.Close())
		}
	}
	return errors.Join(errs...)
}

// namespaceNode is a node and its network interface.
type namespaceNode struct {
	*nodehost.Node
	*nodehost.Interface
}

var _ interface {
	nodehost.Features
	node.Process
	node.Unplugger
} = (*namespaceNode)(nil)
