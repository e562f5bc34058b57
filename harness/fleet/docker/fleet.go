// Package docker is the fleet that runs nodes in containers, with packet rules for every link. It is meant for users:
// see [Connect] and [New], or [Entry] for a catalogue.
package docker

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/fleet/agent"
	"github.com/sunder-dev/sunder/harness/fleet/packets"
)

const (
	// containerData is where a node finds its data.
	containerData = "/data"
	// agentProgram is the path of sunder in the agent's image.
	agentProgram = "/sunder"
	// firstPort is the first of a node's ports; every node has an address of its own.
	firstPort = 7001
)

// Fleet runs every node in two containers. The pod runs sunder's agent and owns the network namespace, the address and
// the packet rules. The node's own container, with an unmodified image, joins that namespace. A restarted node
// therefore keeps its address and its impaired links.
type Fleet struct {
	Config
	engine *Engine
	token  string

	lease *lease
	place string // the ID of the lease's directory
	id    string // a short random part of all resource names

	mu      sync.Mutex
	order   []string
	ports   []string
	network string // its id
	pods    map[string]*pod
	nodes   map[string]*dockerNode
	closed  bool
	lacks   []harness.Capability                // link capabilities that the engine's kernel lacks
	links   map[harness.Link]harness.Impairment // the desired state
}

// Config configures a docker fleet.
type Config struct {
	Name  string // of the run; 'sunder clean' shows it
	Agent string // image with sunder at [agentProgram], for the pods
	Image string // image of the nodes
	// Program is the path of the nodes' program in their image. If it is empty, the target chooses.
	Program string
}

// pod is the container that owns a node's network.
type pod struct {
	id    string
	addr  netip.Addr
	reach map[string]string // where the controller reaches a port
	agent *agent.Client
	began string // the start time, as the engine reports it

	// talk is held while the agent is called, and while the pod is unplugged or plugged in, so that changes of links
	// arrive in order.
	talk      sync.Mutex
	unplugged bool
	lastSeen  map[netip.Addr]harness.Traffic // the counters when it was unplugged
}

// New returns a fleet on an engine, which it closes.
func New(engine *Engine, c Config) *Fleet {
	return &Fleet{
		Config: c, engine: engine, token: rand.Text(), id: strings.ToLower(rand.Text()[:8]),
		pods: map[string]*pod{}, nodes: map[string]*dockerNode{}, links: map[harness.Link]harness.Impairment{},
	}
}

// Can returns the capabilities of the fleet, if the engine's kernel has all features.
func Can() []harness.Capability {
	can := slices.DeleteFunc(packets.Can(), func(c harness.Capability) bool { return c == harness.LinkDuplicate })
	return append(can, // duplicating packets needs a raw socket, and pods lack CAP_NET_RAW
		harness.NodeAddress, harness.NodeProgram, harness.NodeImage,
		harness.NodeKill, harness.NodeStop, harness.NodePause, harness.NodeUnplug)
}

// Can implements [harness.Fleet]. After Plan, it leaves out what the pods' kernel lacks. With forwarded ports a node
// cannot be unplugged, because it would come back at other ports.
func (f *Fleet) Can() []harness.Capability {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.DeleteFunc(Can(), func(c harness.Capability) bool {
		return slices.Contains(f.lacks, c) || c == harness.NodeUnplug && !f.engine.direct()
	})
}

// Plan implements [harness.Fleet]. It cleans up after dead runs, creates the network, and starts all pods concurrently.
func (f *Fleet) Plan(ctx context.Context, nodes, ports []string) (err error) {
	if len(ports) == 0 {
		return errors.New("a node without ports cannot be reached")
	}
	if _, err := f.engine.Clean(ctx); err != nil {
		slog.Warn("some leftovers of dead runs could not be removed; 'sunder clean' may help", "err", err) // not fatal
	}
	if f.lease, err = takeLease(f.id); err != nil {
		return fmt.Errorf("lease: %w", err)
	}
	if f.place, err = leasePlace(); err != nil {
		return fmt.Errorf("lease: %w", err)
	}
	f.order, f.ports = nodes, ports
	subnet, err := f.makeNetwork(ctx)
	if err != nil {
		return err
	}
	addr := subnet.Addr().Next() // the gateway
	for _, name := range nodes {
		addr = addr.Next()
		f.pods[name] = &pod{addr: addr}
	}
	if err := f.joinNetwork(ctx, addr.Next()); err != nil {
		return err
	}
	var group errgroup.Group
	for _, name := range nodes {
		group.Go(func() error {
			if err := f.startPod(ctx, name); err != nil {
				return fmt.Errorf("pod of %s: %w", name, err)
			}
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	lacks, err := f.pods[nodes[0]].agent.Lacks(ctx)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.lacks = lacks
	return err
}

// labels returns the labels for the run's resources.
func (f *Fleet) labels() map[string]string {
	return map[string]string{labelRun: f.Name, labelLease: f.lease.run, labelPlace: f.place}
}

// Placement implements [harness.Fleet]: all nodes see each other at the same addresses.
func (f *Fleet) Placement(name string) harness.Placement {
	place := harness.Placement{Node: name, DataDir: containerData, Program: f.Program}
	for _, other := range f.order {
		m := harness.Member{Name: other, Addr: map[string]string{}}
		for i, port := range f.ports {
			m.Addr[port] = netip.AddrPortFrom(f.pods[other].addr, uint16(firstPort+i)).String()
		}
		place.Members = append(place.Members, m)
	}
	return place
}

// endTimeout limits stopping the nodes and reading their last output. closeTimeout limits the removal of all resources,
// which follows even if that failed.
const (
	endTimeout   = 10 * time.Second
	closeTimeout = time.Minute
)

// Close implements [harness.Fleet]. The nodes' logs are read to their ends before they are removed.
func (f *Fleet) Close() error {
	f.mu.Lock()
	if f.closed {
		f.mu.Unlock()
		return nil
	}
	f.closed = true
	nodes := f.nodes
	f.mu.Unlock()
	ending, cancel := context.WithTimeout(context.Background(), endTimeout)
	defer cancel()
	var group errgroup.Group
	for _, n := range nodes {
		group.Go(func() error { return n.end(ending) })
	}
	errs := []error{group.Wait()}
	for _, p := range f.pods {
		if p.agent != nil {
			p.agent.Close()
		}
	}
	if f.lease != nil {
		ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
		defer cancel()
		_, err := f.engine.remove(ctx, f.lease.run)
		errs = append(errs, err, f.lease.release())
	}
	return errors.Join(append(errs, f.engine.Close())...)
}
