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
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/digest"
	"github.com/sunder-dev/sunder/harness/internal/nodeagent"
	"github.com/sunder-dev/sunder/harness/internal/nodehost"
	"github.com/sunder-dev/sunder/harness/internal/packets"
	"github.com/sunder-dev/sunder/harness/node"
)

const (
	// containerData is where a node finds its data.
	containerData = nodeagent.DataDir
	// agentProgram is the path of sunder in the agent's image.
	agentProgram = "/sunder"
	// firstPort is the first of a node's ports; every node has an address of its own.
	firstPort = 7001
)

// Fleet runs every node in a container of the server's unmodified image. The container's first process is sunder's
// agent, which comes from a volume. It starts the server as its child, without any capabilities. The container outlives
// the server's process, so a restarted node keeps its address, its impaired links and its unsynced writes.
//
// The agent mounts a disk that can fail in its own container, so no mount has to propagate. A node that changes to
// another image gets a further container, with the network and the volumes of its first.
type Fleet struct {
	Config
	engine   *Engine
	wanted   []capability.Name // see [Fleet.Offer]
	noTap    bool
	ruledOut []history.RuledOut
	keepIn   string                  // see [Fleet.KeepData]
	versions map[string]imageProgram // by the result of [Fleet.ProgramOf]
	speed    int
	origin   time.Time

	lease  *lease
	place  string // the ID of the lease's directory
	runDir string // "" if it is not known
	id     string // a short random part of all resource names
	// control ends when an agent ends or is frozen before the fleet is closed, with the reason as its cause.
	control context.Context
	lose    context.CancelCauseFunc

	// These do not change after Plan.
	prepared bool
	lacks    map[capability.Name]string // why the engine cannot provide each
	ahead    time.Duration              // of the engine's clock
	order    []string
	ports    []string
	network  string // its id
	subnet   netip.Prefix
	pods     map[string]*pod
	// stopWatching ends [Fleet.watchEvents].
	stopWatching func()

	mu      sync.Mutex
	agents  []*agent
	nodes   []*dockerNode
	tapped  []string // the members, if there is a tap
	sources []nodeagent.Source
	closed  bool
	links   map[node.Link]node.Impairment // the desired state
	// disturbed says what another program has done to a container, by its ID.
	disturbed map[string]string
}

var _ interface {
	node.Accelerator
	node.Inspector
	node.LatencyMeter
	node.LocalDisks
	node.Prober
	node.Remote
	node.Shaper
	node.VersionProvider
	node.DataKeeper
	node.LimitedFleet
	digest.Tapper
} = (*Fleet)(nil)

// Config configures a docker fleet.
type Config struct {
	Name  string // of the run; 'sunder clean' shows it
	Agent string // image of this build of sunder; see [Engine.OwnImage]
	Image string // image of the nodes
	// Program is the path of the nodes' program in their image. If it is empty, the target chooses.
	Program string
}

// New returns a fleet on an engine, which it closes.
func New(engine *Engine, c Config) *Fleet {
	f := &Fleet{
		Config: c, engine: engine, id: strings.ToLower(rand.Text()[:8]), versions: map[string]imageProgram{},
		pods: map[string]*pod{}, links: map[node.Link]node.Impairment{},
		disturbed: map[string]string{}, stopWatching: func() {},
	}
	f.control, f.lose = context.WithCancelCause(context.Background())
	return f
}

// Offer enables the capabilities that have an overhead, and ignores others. Call it before any other method.
//
// Clock faults and failpoints need a server that sunder has built. For disk faults, the agents get /dev/fuse and the
// capability SYS_ADMIN, and the containers run without AppArmor's profile, which forbids mounts.
func (f *Fleet) Offer(wanted ...capability.Name) { f.wanted = wanted }

// imageProgram is a program in an image.
type imageProgram struct{ image, path string }

// AddVersion gives the fleet the image of another version, and the path of the program in it. Call it before Plan.
func (f *Fleet) AddVersion(version, image, program string) {
	f.versions[f.ProgramOf(version)] = imageProgram{image, program}
}

// ProgramOf implements [node.VersionProvider]. Images usually have their programs at the same path, so the result is a
// placeholder that also names the version.
func (f *Fleet) ProgramOf(version string) string { return "/.sunder/versions/" + version }

// SetSpeed implements [node.Accelerator].
func (f *Fleet) SetSpeed(times int, origin time.Time) { f.speed, f.origin = times, origin }

// capabilities returns the capabilities of the fleet, if the engine allows all features.
func capabilities() []capability.Name {
	return slices.Concat(packets.Can(), nodehost.Costly, []capability.Name{
		capability.NodeAddress, capability.NodeProgram, capability.NodeImage, capability.NodeKill, capability.NodeStop,
		capability.NodePause, capability.NodeUnplug, capability.NodeWipe, capability.NodeRot, capability.NodeRelaunch,
		capability.ClientCut, capability.LinkTap,
	})
}

// Can implements [node.Fleet]. From Plan on at the latest, it leaves out what the engine does not allow.
func (f *Fleet) Can() []capability.Name {
	return slices.DeleteFunc(capabilities(), func(c capability.Name) bool {
		return f.lacks[c] != "" || f.noTap && c == capability.LinkTap ||
			slices.Contains(nodehost.Costly, c) && !slices.Contains(f.wanted, c)
	})
}

// RuledOut returns the kinds of fault that the run wanted, but that its options, images or engine do not allow.
func (f *Fleet) RuledOut() []history.RuledOut { return f.ruledOut }

func (f *Fleet) can(c capability.Name) bool { return slices.Contains(f.Can(), c) }

// Plan implements [node.Fleet]. It cleans up after dead runs, creates the network, and starts the nodes' containers
// concurrently.
func (f *Fleet) Plan(ctx context.Context, nodes, ports []string) (err error) {
	if len(ports) == 0 {
		return errors.New("a node without ports cannot be reached")
	}
	if _, err := f.engine.clean(ctx, false); err != nil {
		slog.Warn("some leftovers of dead runs could not be removed; 'sunder clean' may help", "err", err) // not fatal
	}
	if err := f.prepare(ctx); err != nil {
		return err
	}
	f.order, f.ports = nodes, ports
	if f.subnet, err = f.makeNetwork(ctx); err != nil {
		return err
	}
	f.watchEvents(ctx)
	addr := f.gateway()
	for _, name := range nodes {
		addr = addr.Next()
		f.pods[name] = &pod{name: name, addr: addr}
	}
	if err := f.joinNetwork(ctx, addr.Next()); err != nil {
		return err
	}
	var group errgroup.Group
	for _, p := range f.pods {
		group.Go(func() error {
			if err := f.startPod(ctx, p); err != nil {
				return fmt.Errorf("container of %s: %w", p.name, err)
			}
			return nil
		})
	}
	return group.Wait()
}

func (f *Fleet) gateway() netip.Addr { return f.subnet.Addr().Next() }

// DataDir implements [node.LocalDisks]. The directory has only what was last copied from the node.
func (f *Fleet) DataDir(name string) string { return filepath.Join(f.lease.scratch(), name) }

// labels returns the labels for the run's resources.
func (f *Fleet) labels() map[string]string {
	return map[string]string{labelRun: f.Name, labelLease: f.lease.run, labelPlace: f.place}
}

// Placement implements [node.Fleet]: all nodes see each other at the same addresses.
func (f *Fleet) Placement(name string) node.Placement {
	place := node.Placement{Node: name, DataDir: containerData, Program: f.Program}
	for _, other := range f.order {
		m := node.Member{Name: other, Addr: map[string]string{}}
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

// Close implements [node.Fleet]. The nodes' logs are read to their ends before they are removed.
func (f *Fleet) Close() error { return errors.Join(f.release(), f.engine.Close()) }

// release removes all resources of the run.
func (f *Fleet) release() error {
	f.mu.Lock()
	closed, nodes, agents := f.closed, f.nodes, f.agents
	f.closed = true
	f.mu.Unlock()
	if closed {
		return nil
	}
	defer f.stopWatching() // last, because it resumes paused containers
	ending, cancel := context.WithTimeout(f.control, endTimeout)
	defer cancel()
	var killing sync.WaitGroup
	for _, n := range nodes {
		killing.Go(func() { _ = n.Kill(ending) }) // the removal kills it otherwise
	}
	killing.Wait()
	f.keep(nodes)
	for _, a := range agents {
		a.disconnect()
	}
	for _, n := range nodes {
		n.Disconnected()
	}
	if f.lease == nil {
		return nil
	}
	_, err := f.engine.removeIn(context.Background(), closeTimeout, f.lease.run)
	return errors.Join(err, f.lease.release())
}
