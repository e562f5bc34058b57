package netns

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/clock"
	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/harness/fleet/disk"
	"github.com/sunder-dev/sunder/harness/fleet/packets"
	"github.com/sunder-dev/sunder/harness/fleet/process"
	"github.com/sunder-dev/sunder/harness/history"
)

// firstPort is the first of a node's ports; every node has an address of its own.
const firstPort = 7001

// Fleet runs every node as a process in a network namespace of its own, on one bridge. It works only inside: see
// [Enter]. A namespace outlives its node's process, so that a node that is killed and started again has its address,
// its cut links, and their counters.
type Fleet struct {
	dir, program string
	others       map[string]string    // programs of other versions
	offered      []harness.Capability // of what nodes have only if a run wants it
	can          func() []harness.Capability

	mu     sync.Mutex
	order  []string
	ports  []string
	bridge *bridge
	places map[string]*place
	nodes  []*process.Node
	links  map[harness.Link]harness.Impairment // as they are to be
	probes probes
	closed bool
}

// place is where a node runs.
type place struct {
	addr      netip.Addr
	thread    process.Thread // in the namespace
	namespace *os.File
	rules     *packets.Rules
	disk      *disk.Disk   // nil if the machine's is used as it is
	named     bool         // the disk can lose names
	clock     *clock.Clock // nil if it is the machine's
	env       []string     // by which the node's process learns of what it has
	probe     *net.UDPConn // what is sent over links to see whether it arrives
	setting   sync.Mutex   // held while rules are decided upon and set: they are set in the order of decisions
}

// New returns a fleet of nodes that keep their data in directories below dir. The program is the nodes'; empty if it is
// where the target says.
func New(dir, program string) *Fleet {
	f := &Fleet{
		dir: dir, program: program, places: map[string]*place{}, links: map[harness.Link]harness.Impairment{},
		probes: probes{waiting: map[uint64]func(time.Time){}},
	}
	f.can = sync.OnceValue(func() []harness.Capability {
		noDisk := slices.Contains(f.offered, harness.NodeDisk) && disk.Try() != nil
		return slices.DeleteFunc(can(), func(c harness.Capability) bool {
			return slices.Contains(costly, c) && !slices.Contains(f.offered, c) ||
				noDisk && (c == harness.NodeDisk || c == harness.NodeFileNames)
		})
	})
	return f
}

// costly lists what nodes have only if a run wants it, because it costs something even while it is not used.
var costly = []harness.Capability{harness.NodeDisk, harness.NodeFileNames, harness.NodeClock, harness.NodeFailpoint}

// settled is how long after its first start a node's files have their names for good. Otherwise, a node that loses
// power early would not know that it was ever launched.
const settled = 5 * time.Second

// newStocked is [New] followed by [Fleet.Stock] and [Fleet.Offer], for code that is also compiled where [Fleet] is not.
func newStocked(dir, program string, others map[string]string, wanted []harness.Capability) harness.Fleet {
	f := New(dir, program)
	f.Stock(others)
	f.Offer(wanted...)
	return f
}

// Offer gives nodes what they have only if a run wants it, as far as this machine allows it: disks that can fail,
// clocks of their own, failpoints. Of other things it takes no notice. It is called before all else.
func (f *Fleet) Offer(wanted ...harness.Capability) { f.offered = wanted }

// Stock gives the fleet the programs of other versions.
func (f *Fleet) Stock(programs map[string]string) { f.others = programs }

// ProgramOf implements [harness.Stocked].
func (f *Fleet) ProgramOf(version string) string { return f.others[version] }

// Can implements [harness.Fleet].
func (f *Fleet) Can() []harness.Capability { return f.can() }

// can is what [Can] says, but for what this kernel cannot do.
func can() []harness.Capability {
	thread := process.NewThread()
	defer thread.Close()
	lacks := packets.Can() // what cannot even be tried cannot be done
	_ = thread.Do(func() error {
		err := unix.Unshare(unix.CLONE_NEWNET)
		if err == nil {
			lacks = packets.Lacks(packets.Probe())
		}
		return err
	})
	return slices.DeleteFunc(Can(), func(c harness.Capability) bool { return slices.Contains(lacks, c) })
}

// Plan implements [harness.Fleet]: it makes the network.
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
		f.places[name] = p // which Close ends
		if p.namespace, err = f.bridge.join(p.thread, p.addr); err != nil {
			return fmt.Errorf("network of %s: %w", name, err)
		}
		if err = f.probes.listen(p); err != nil {
			return fmt.Errorf("network of %s: %w", name, err)
		}
	}
	// Clients are here, in the namespace of the controller: a place as others.
	clients := &place{addr: f.bridge.controller(), thread: process.NewThread()}
	f.places[history.Clients] = clients
	if err := f.probes.listen(clients); err != nil {
		return fmt.Errorf("network of clients: %w", err)
	}
	for name, p := range f.places {
		var peers []netip.Addr // in the same order in every run: what befalls packets is drawn by it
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

// Placement implements [harness.Fleet]: all nodes see each other at the same addresses.
func (f *Fleet) Placement(name string) harness.Placement {
	at := harness.Placement{Node: name, DataDir: filepath.Join(f.dir, name), Program: f.program}
	for _, other := range f.order {
		at.Members = append(at.Members, harness.Member{Name: other, Addr: f.addrs(other)})
	}
	return at
}

func (f *Fleet) addrs(name string) map[string]string {
	addrs := map[string]string{}
	for i, port := range f.ports {
		addrs[port] = netip.AddrPortFrom(f.places[name].addr, uint16(firstPort+i)).String()
	}
	return addrs
}

// Launch implements [harness.Fleet].
func (f *Fleet) Launch(ctx context.Context, s harness.NodeSpec, log io.Writer) (harness.Node, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return nil, errors.New("the fleet is closed")
	}
	if err := os.MkdirAll(s.DataDir, 0o755); err != nil {
		return nil, err
	}
	if s.Self {
		self, err := os.Executable()
		if err != nil {
			return nil, err
		}
		s.Command = append([]string{self}, s.Command...)
	}
	p := f.places[s.Name]
	if p.disk == nil && slices.Contains(f.Can(), harness.NodeDisk) {
		var err error
		if p.disk, err = disk.Mount(s.DataDir); err != nil {
			return nil, fmt.Errorf("disk of %s: %w", s.Name, err)
		}
		if p.named = slices.Contains(f.Can(), harness.NodeFileNames); p.named {
			if err := p.disk.KeepNames(time.Now().Add(settled)); err != nil {
				return nil, fmt.Errorf("disk of %s: %w", s.Name, err)
			}
		}
	}
	if slices.Contains(f.Can(), harness.NodeClock) {
		var err error
		page := s.DataDir + ".clock"
		if p.clock, err = clock.Create(page); err != nil {
			return nil, fmt.Errorf("clock of %s: %w", s.Name, err)
		}
		p.env = append(p.env, clock.Env+"="+page)
	}
	if slices.Contains(f.Can(), harness.NodeFailpoint) {
		p.env = append(p.env, failpoint.Env+"="+failpointAddr)
	}
	n := &node{Node: process.New(p.asNode(s), f.addrs(s.Name), log, p.thread), place: p}
	f.nodes = append(f.nodes, n.Node)
	return n, n.Start(ctx)
}

// asNode returns what a node is started as. It may be of this very program, and is no run; and there is no proxy
// inside, whatever is set outside.
func (p *place) asNode(s harness.NodeSpec) harness.NodeSpec {
	s.Env = slices.Concat(s.Env, p.env, []string{roleEnv + "=", "NO_PROXY=*", "no_proxy=*"})
	return s
}

// Close implements [harness.Fleet]. The data directories stay: they belong to the run.
func (f *Fleet) Close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return nil
	}
	f.closed = true
	var killing errgroup.Group
	for _, n := range f.nodes {
		killing.Go(func() error { return n.Kill(context.Background()) })
	}
	errs := []error{killing.Wait()}
	if f.bridge != nil { // before the namespaces end, as the cables would with them
		errs = append(errs, f.bridge.remove())
	}
	for _, p := range f.places {
		if p.rules != nil {
			errs = append(errs, p.rules.Close())
		}
		if p.probe != nil {
			errs = append(errs, p.probe.Close())
		}
		if p.disk != nil {
			errs = append(errs, p.disk.Close())
		}
		if p.clock != nil {
			errs = append(errs, p.clock.Close())
		}
		p.thread.Close()
		if p.namespace != nil {
			errs = append(errs, p.namespace.Close())
		}
	}
	return errors.Join(errs...)
}

// node is a process in its place.
type node struct {
	*process.Node
	place *place
}

// LaunchAs implements [harness.Relauncher].
func (n *node) LaunchAs(s harness.NodeSpec) { n.Node.LaunchAs(n.place.asNode(s)) }

// Unplug implements [harness.Unplugger]: the node's interface goes down.
func (n *node) Unplug(context.Context) error { return setUp(n.place.namespace, false) }

// Plug implements [harness.Unplugger].
func (n *node) Plug(context.Context) error { return setUp(n.place.namespace, true) }

// LoseUnsynced implements [harness.Disked].
func (n *node) LoseUnsynced(torn *rand.Rand) (lost harness.DiskLoss, err error) {
	if err = n.powerless(); err == nil {
		lost, err = n.place.disk.LoseUnsynced(torn)
	}
	return lost, err
}

// Wipe implements [harness.Wiper].
func (n *node) Wipe(ctx context.Context) (bytes int64, err error) {
	if n.place.disk != nil && n.place.named {
		err = n.place.disk.KeepNames(time.Now().Add(settled)) // it begins anew
	}
	bytes, failed := n.Node.Wipe(ctx)
	return bytes, errors.Join(err, failed)
}

// LoseNames implements [harness.Disked].
func (n *node) LoseNames() (lost int, err error) {
	if err = n.powerless(); err == nil {
		lost, err = n.place.disk.LoseNames()
	}
	return lost, err
}

// powerless says why the power of a node cannot fail, or has not.
func (n *node) powerless() error {
	switch {
	case n.place.disk == nil:
		return fmt.Errorf("its disk cannot fail: %w", harness.ErrUnsupported)
	case n.Pid() != 0:
		return errors.New("a node that runs has power")
	}
	return nil
}

// SlowSyncs implements [harness.Disked].
func (n *node) SlowSyncs(by time.Duration) (felt <-chan struct{}) {
	if n.place.disk == nil {
		return nil
	}
	return n.place.disk.SlowSyncs(by)
}

// FailDisk implements [harness.Disked].
func (n *node) FailDisk(how harness.DiskError) (felt <-chan struct{}) {
	if n.place.disk == nil {
		return nil
	}
	return n.place.disk.Fail(how)
}

// SetClock implements [harness.Clocked].
func (n *node) SetClock(s clock.Setting) (seen func() bool, err error) {
	if n.place.clock == nil {
		return nil, fmt.Errorf("it has no clock of its own: %w", harness.ErrUnsupported)
	}
	return n.place.clock.Seen, n.place.clock.Set(s)
}

// failpointAddr is where a node's process serves its failpoints: nobody else reaches it there, and no fault of the
// network is in the way.
const failpointAddr = "127.0.0.1:1381"

// failpoints asks the node's process.
func (n *node) failpoints() *failpoint.Client {
	return failpoint.New(func(ctx context.Context) (conn net.Conn, err error) {
		err = n.place.thread.Do(func() error { // in whose namespace the socket is made
			conn, err = new(net.Dialer).DialContext(ctx, "tcp4", failpointAddr)
			return err
		})
		return conn, err
	})
}

// Failpoints implements [harness.Failpointed].
func (n *node) Failpoints(ctx context.Context) ([]failpoint.Point, error) {
	return n.failpoints().Points(ctx)
}

// SetTrap implements [harness.Failpointed].
func (n *node) SetTrap(ctx context.Context, trap failpoint.Trap) (wait func() (string, error), err error) {
	return n.failpoints().Set(ctx, trap)
}
