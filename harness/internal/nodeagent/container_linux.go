package nodeagent

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"net/rpc"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fleet/process"
	"github.com/sunder-dev/sunder/harness/internal/disk"
	"github.com/sunder-dev/sunder/harness/internal/nodehost"
	"github.com/sunder-dev/sunder/harness/internal/packets"
)

// ServeContainer is the first process of a container. It serves the node and its network until its input ends.
func ServeContainer(ctx context.Context) error {
	if os.Getpid() != 1 { // it would change the network of a real machine
		return errors.New("this command is the first process of a container, and the docker fleet starts it")
	}
	go process.ReapOrphans()
	c, service, server := &container{}, NewService(), rpc.NewServer()
	// An image may work in its data directory. The server must enter that after a disk was mounted on it, and the agent
	// must not keep the disk busy.
	if dir, err := os.Getwd(); err == nil && strings.HasPrefix(dir+"/", DataDir+"/") {
		service.workDir = dir
		if err := os.Chdir("/"); err != nil {
			return err
		}
	}
	service.inImage = true
	service.newThread = unprivilegedThread
	service.hooks = nodehost.Hooks{
		Starting: func(at time.Time) { c.note(func(a *Activity) { a.Starts = append(a.Starts, at.UnixNano()) }) },
		Synced: func(began, ended time.Time) {
			c.note(func(a *Activity) { a.Syncs = append(a.Syncs, [2]int64{began.UnixNano(), ended.UnixNano()}) })
		},
	}
	if err := errors.Join(server.RegisterName("Node", service), server.RegisterName("Container", c)); err != nil {
		return err
	}
	return errors.Join(Serve(ctx, server, os.Stdin, os.Stdout), service.Close())
}

// container is the service "Container". Its resources end with the container's namespaces.
type container struct {
	mu      sync.Mutex
	network Network
	device  nodehost.Interface
	rules   *packets.Rules
	clients *nodehost.ClientRules
	probes  *nodehost.Probes
	links   Links

	capture  *nodehost.Capture // nil unless this agent captures; only one call at a time uses it
	noting   sync.Mutex
	activity *Activity // nil without a tap
}

// Install copies this program to [Program].
func (*container) Install(None, *None) error {
	self, err := os.Open("/proc/self/exe")
	if err != nil {
		return err
	}
	defer self.Close()
	installed, err := os.OpenFile(Program, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o755)
	if err != nil {
		return err
	}
	_, err = io.Copy(installed, self)
	return errors.Join(err, installed.Close())
}

// Examine tries the features that depend on the kernel and on the container's privileges. It leaves packet rules
// behind, so the container must not run a node.
func (*container) Examine(_ None, tried *[]packets.Capability) error {
	*tried = packets.Probe()
	add := func(name capability.Name, err error) {
		result := packets.Capability{Name: name}
		if err != nil {
			result.Lack = err.Error()
		}
		*tried = append(*tried, result)
	}
	capture, err := nodehost.NewCapture(captureConfig(0, 0))
	if err == nil {
		err = capture.Close()
	}
	add(capability.LinkTap, err)
	add(capability.NodeDisk, disk.Try())
	return nil
}

// Now returns the time of the wall clock.
func (*container) Now(_ None, now *int64) error {
	*now = time.Now().UnixNano()
	return nil
}

// probePort is the UDP port for probes.
const probePort = 7077

// Join sets up the first container of a node, with its packet rules. The methods for links need it first.
func (c *container) Join(n Network, _ *None) (err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	// Podman gives a new volume the owner of the image's directory. Root without capabilities could not write there.
	if err := os.Chown(DataDir, 0, 0); err != nil {
		return err
	}
	c.network = n
	if err := c.device.Configure(n.Own); err != nil {
		return fmt.Errorf("configure the interface: %w", err)
	}
	if c.rules, err = packets.NewRules(n.Peers); err != nil {
		return err
	}
	if c.clients, err = nodehost.NewClientRules(n.Peers); err != nil {
		return err
	}
	c.probes, err = nodehost.ListenProbes(netip.AddrPortFrom(n.Own.Addr(), probePort), append(n.Peers, n.Clients))
	return err
}

// Shape sets the state of all links.
func (c *container) Shape(l Links, _ *None) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if l.Number <= c.links.Number {
		return fmt.Errorf("request %d arrived after request %d", l.Number, c.links.Number)
	}
	if l.CutRequests != c.links.CutRequests || l.CutAnswers != c.links.CutAnswers {
		if err := c.clients.Cut(l.CutRequests, l.CutAnswers); err != nil {
			return err
		}
	}
	c.links = l
	return c.rules.Set(l.From)
}

// Traffic returns the counters of all links.
func (c *container) Traffic(_ None, t *Traffic) (err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	t.From, err = c.rules.Traffic()
	if err == nil {
		t.Requests, t.Answers, err = c.clients.Traffic()
	}
	return err
}

// Probe sends numbered probes, and returns the times of sending.
func (c *container) Probe(numbers map[netip.Addr]uint64, sent *map[netip.Addr]int64) (err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.links.CutAnswers {
		delete(numbers, c.network.Clients)
	}
	*sent, err = c.probes.Send(numbers)
	return err
}

// Arrived returns the arrival times of those probes that have arrived.
func (c *container) Arrived(numbers []uint64, at *map[uint64]int64) error {
	*at = c.probes.Arrived(numbers)
	return nil
}

// SetPlugged brings the interface up or down.
func (c *container) SetPlugged(up bool, _ *None) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if up {
		return c.device.Plug(context.Background())
	}
	return c.device.Unplug(context.Background())
}

// captureConfig has a ring that lasts for a second while the agent waits for a CPU.
func captureConfig(device int, port uint16) nodehost.CaptureConfig {
	return nodehost.CaptureConfig{
		Interfaces: []int{device}, Outgoing: true, Port: port, Bytes: 12 << 20, Delay: 10 * time.Millisecond,
	}
}

// Tap begins to record the node's starts and syncs and, unless port is 0, the packets that it sends from or to that.
func (c *container) Tap(port uint16, _ *None) error {
	if port != 0 {
		device, err := net.InterfaceByName(nodehost.InterfaceName)
		if err != nil {
			return err
		}
		if c.capture, err = nodehost.NewCapture(captureConfig(device.Index, port)); err != nil {
			return err
		}
	}
	c.noting.Lock()
	defer c.noting.Unlock()
	c.activity = &Activity{}
	return nil
}

func (c *container) note(change func(*Activity)) {
	c.noting.Lock()
	defer c.noting.Unlock()
	if c.activity != nil {
		change(c.activity)
	}
}

// Activity returns what was recorded since the last call.
func (c *container) Activity(_ None, a *Activity) error {
	until := time.Now().UnixNano()
	c.note(func(recorded *Activity) { *a, *recorded = *recorded, Activity{} })
	a.Until = until
	if c.capture == nil {
		return nil
	}
	var losses []string
	err := c.capture.Drain(
		func(at time.Time, ip []byte) { a.Packets = append(a.Packets, Packet{at.UnixNano(), bytes.Clone(ip)}) },
		func(why string) { losses = append(losses, why) })
	a.Lost = strings.Join(slices.Compact(losses), "; ")
	return err
}
