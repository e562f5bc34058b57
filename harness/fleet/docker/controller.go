package docker

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"regexp"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/filters"
	"github.com/docker/docker/api/types/network"
)

// controller describes the container in which this process runs, if that is a container of the same engine.
type controller struct {
	id          string // empty if there is none
	hostNetwork bool   // it shares the network of the engine's machine
}

// hostnameMount finds a container's ID in /proc/self/mountinfo. Engines mount /etc/hostname from the directory of the
// container that owns the network namespace.
var hostnameMount = regexp.MustCompile(`containers/([0-9a-f]{64})/\S+ /etc/hostname `)

// findController finds out, from the mount table of this process, whether it runs in a container of the engine.
func (e *Engine) findController(ctx context.Context, mounts []byte) error {
	found := hostnameMount.FindSubmatch(mounts)
	if found == nil {
		return nil
	}
	c, err := e.client.ContainerInspect(ctx, string(found[1]))
	switch {
	case cerrdefs.IsNotFound(err): // a container of another engine, as with Docker in Docker
		return nil
	case err != nil:
		return fmt.Errorf("inspect the container that sunder runs in: %w", err)
	}
	e.controller = controller{id: c.ID, hostNetwork: c.HostConfig.NetworkMode.IsHost()}
	return nil
}

// joinNetwork connects the controller's container, if there is one, to the run's network. Otherwise it could reach
// neither the nodes, as the engine isolates its networks, nor ports that are forwarded from the machine's loopback.
func (f *Fleet) joinNetwork(ctx context.Context, addr netip.Addr) error {
	c := f.engine.controller
	if c.id == "" || c.hostNetwork {
		return nil
	}
	ctx, cancel := uncancelled(ctx)
	defer cancel()
	err := f.engine.client.NetworkConnect(ctx, f.network, c.id, &network.EndpointSettings{
		IPAMConfig: &network.EndpointIPAMConfig{IPv4Address: addr.String()},
		GwPriority: -1, // the container keeps its default route
	})
	if err != nil {
		return fmt.Errorf("connect the container that sunder runs in to the run's network (not needed with --network host): "+
			"%w", err)
	}
	return nil
}

// vacate disconnects the containers that remain in a run's network after the run's own have been removed. Normally that
// is the controller's container.
func (e *Engine) vacate(ctx context.Context, networkID string) error {
	guests, err := e.client.ContainerList(ctx, container.ListOptions{
		All: true, Filters: filters.NewArgs(filters.Arg("network", networkID)),
	})
	for _, guest := range guests {
		err = errors.Join(err, e.client.NetworkDisconnect(ctx, networkID, guest.ID, true))
	}
	return err
}
