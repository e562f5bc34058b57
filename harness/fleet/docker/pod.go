package docker

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"time"

	dockercontainer "github.com/docker/docker/api/types/container"
	"github.com/docker/go-connections/nat"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/testcontainers/testcontainers-go"

	"github.com/sunder-dev/sunder/harness/internal/nodeagent"
)

// A pod is the network and the volumes of one node, and the containers that share them.
type pod struct {
	*agent  // of the first container, which owns the network
	name    string
	addr    netip.Addr
	reach   map[string]string // where the controller reaches a port
	byImage map[string]*agent // only the start of the node uses it

	// shaping is held while the state of the links is computed and sent, so that changes arrive in order.
	shaping     sync.Mutex
	lastRequest uint64 // the number of the last state that was sent
}

// volumes returns the mounts of each container of a node.
func (f *Fleet) volumes(p *pod) []string {
	return []string{
		f.bind(programVolume, nodeagent.ProgramDir, "ro"),
		f.bind(p.name, nodeagent.DataDir, "rw"),
		f.bind(p.scratchVolume(), nodeagent.ScratchDir, "rw"),
	}
}

func (p *pod) scratchVolume() string { return p.name + ".scratch" }

// startPod starts the first container of a node, and sets up its packet rules.
func (f *Fleet) startPod(ctx context.Context, p *pod) (err error) {
	for _, name := range []string{p.name, p.scratchVolume()} {
		if err := f.makeVolume(ctx, name); err != nil {
			return err
		}
	}
	request := testcontainers.ContainerRequest{
		Name: p.name, Image: cmp.Or(f.Image, f.Agent), Networks: []string{f.networkName()},
		ConfigModifier: func(c *container.Config) { c.Hostname = p.name },
		HostConfigModifier: func(h *container.HostConfig) {
			h.Binds = f.volumes(p)
			h.CapAdd = append(h.CapAdd, networkCapabilities...)
			h.Sysctls = map[string]string{
				"net.ipv4.ip_nonlocal_bind":         "1", // so that a node can start while it is unplugged
				"net.ipv4.tcp_thin_linear_timeouts": "1", // so that a healed link is used again soon
			}
			h.PortBindings = f.published()
		},
		EndpointSettingsModifier: func(e map[string]*network.EndpointSettings) {
			for _, settings := range e {
				settings.IPAMConfig = &network.EndpointIPAMConfig{IPv4Address: p.addr}
			}
		},
	}
	for port := range f.published() {
		request.ExposedPorts = append(request.ExposedPorts, port.String())
	}
	if p.agent, err = f.startNodeAgent(ctx, request); err != nil {
		return err
	}
	p.byImage = map[string]*agent{request.Image: p.agent}
	if p.reach, err = f.portAddresses(ctx, p); err != nil {
		return err
	}
	n := nodeagent.Network{Own: netip.PrefixFrom(p.addr, f.subnet.Bits()), Clients: f.gateway()}
	for _, other := range f.order {
		if other != p.name {
			n.Peers = append(n.Peers, f.pods[other].addr)
		}
	}
	return nodeagent.Do(ctx, p.conn, "Container.Join", n)
}

// agentIn returns the agent of a node's container of an image, and starts that container at its first use.
func (f *Fleet) agentIn(ctx context.Context, p *pod, image string) (*agent, error) {
	if a := p.byImage[image]; a != nil {
		return a, nil
	}
	ctx, cancel := uncancelled(ctx) // a second attempt would find the container's name taken
	defer cancel()
	a, err := f.startNodeAgent(ctx, testcontainers.ContainerRequest{
		Name: fmt.Sprintf("%s.%d", p.name, len(p.byImage)+1), Image: image,
		HostConfigModifier: func(h *container.HostConfig) {
			h.Binds = f.volumes(p)
			h.NetworkMode = container.NetworkMode("container:" + p.id)
		},
	})
	if err == nil {
		err = f.addSource(ctx, p.name, a, 0)
	}
	if err != nil {
		return nil, fmt.Errorf("container of image %s: %w", image, err)
	}
	p.byImage[image] = a
	return a, nil
}

// numbers returns the number of each port by name.
func (f *Fleet) numbers() map[string]int {
	numbers := map[string]int{}
	for i, name := range f.ports {
		numbers[name] = firstPort + i
	}
	return numbers
}

// published returns the ports that the engine must forward from loopback. There are none if containers can be reached
// directly, which is better: the engine's proxy accepts connections even for a node that is down.
func (f *Fleet) published() network.PortMap {
	if f.engine.direct() {
		return nil
	}
	ports := network.PortMap{}
	loopback := []network.PortBinding{{HostIP: netip.MustParseAddr("127.0.0.1")}}
	for _, n := range f.numbers() {
		ports[network.MustParsePort(fmt.Sprintf("%d/tcp", n))] = loopback
	}
	return ports
}

// portAddresses finds out where the controller reaches the ports of a pod.
func (f *Fleet) portAddresses(ctx context.Context, p *pod) (map[string]string, error) {
	reach := map[string]string{}
	if f.engine.direct() {
		for name, n := range f.numbers() {
			reach[name] = netip.AddrPortFrom(p.addr, uint16(n)).String()
		}
		return reach, nil
	}

	ctx, cancel := context.WithTimeout(ctx, publishTimeout)
	defer cancel()
	poll := time.NewTicker(publishPoll)
	defer poll.Stop()
	for {
		c, err := f.engine.client.ContainerInspect(ctx, p.id)
		if err != nil && ctx.Err() == nil {
			return nil, err
		}
		if reach = f.forwarded(c); len(reach) == len(f.numbers()) {
			return reach, nil
		}

		select {
		case <-poll.C:
		case <-p.ended:
			return nil, fmt.Errorf("it has ended%s", p.lastOutput())
		case <-ctx.Done():
			return nil, fmt.Errorf("the engine has not published its ports: %w", ctx.Err())
		}
	}
}

// Docker Desktop may report the ports of a container some time after its start.
const (
	publishTimeout = 20 * time.Second
	publishPoll    = 100 * time.Millisecond
)

// forwarded returns the addresses of those ports of a container that the engine reports, by their names.
func (f *Fleet) forwarded(c dockercontainer.InspectResponse) map[string]string {
	reach := map[string]string{}
	if c.NetworkSettings == nil {
		return reach
	}
	for name, n := range f.numbers() {
		for _, bound := range c.NetworkSettings.Ports[nat.Port(fmt.Sprintf("%d/tcp", n))] {
			if bound.HostPort != "" && bound.HostPort != "0" && reach[name] == "" {
				reach[name] = net.JoinHostPort("127.0.0.1", bound.HostPort)
			}
		}
	}
	return reach
}
