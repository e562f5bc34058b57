package docker

import (
	"context"
	"errors"
	"fmt"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/container"
)

// Inspect implements [harness.Inspector]. A clean-up script or a chaos tool may hit a run's containers. Without this
// check, that would look like a cluster that does not recover.
func (f *Fleet) Inspect(ctx context.Context) error {
	var errs []error
	for _, name := range f.order {
		p := f.pods[name]
		if p == nil || p.id == "" {
			continue
		}
		p.talk.Lock()
		errs = append(errs, f.inspectPod(ctx, name, p))
		p.talk.Unlock()
	}
	f.mu.Lock()
	nodes := f.nodes
	f.mu.Unlock()
	for _, name := range f.order {
		if n := nodes[name]; n != nil {
			errs = append(errs, n.inspect(ctx))
		}
	}
	return errors.Join(errs...)
}

// inspectPod returns an error if a pod is not in the expected state. The caller holds its lock.
func (f *Fleet) inspectPod(ctx context.Context, name string, p *pod) error {
	c, err := f.engine.client.ContainerInspect(ctx, p.id)
	switch {
	case cerrdefs.IsNotFound(err):
		return fmt.Errorf("the pod of %s, which owns its network, was removed", name)
	case err != nil:
		return nil //nolint:nilerr // an engine that does not answer shows elsewhere
	case c.State.Paused:
		return fmt.Errorf("the pod of %s, which owns its network, was paused", name)
	case !c.State.Running:
		return fmt.Errorf("the pod of %s, which owns its network, exited with code %d%s",
			name, c.State.ExitCode, f.lastWords(p.id))
	case p.began != "" && c.State.StartedAt != p.began:
		return fmt.Errorf(
			"the pod of %s, which owns its network, was restarted at %s: its packet rules and counters are gone",
			name,
			c.State.StartedAt,
		)
	case !p.unplugged && !f.plugged(c, p):
		return fmt.Errorf("the pod of %s was disconnected from the run's network", name)
	}
	return nil
}

// plugged says whether a pod is in the run's network, with its address.
func (f *Fleet) plugged(c container.InspectResponse, p *pod) bool {
	for _, e := range c.NetworkSettings.Networks {
		if e.NetworkID == f.network && e.IPAddress == p.addr.String() {
			return true
		}
	}
	return false
}

// inspect returns an error if a node's container is not in the expected state.
func (n *dockerNode) inspect(ctx context.Context) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.running() {
		return nil // the harness reports unexpected exits
	}
	c, err := n.fleet.engine.client.ContainerInspect(ctx, n.id)
	switch {
	case cerrdefs.IsNotFound(err):
		return fmt.Errorf("the container of %s was removed", n.name)
	case err != nil:
		return nil //nolint:nilerr // an engine that does not answer shows elsewhere
	case c.State.Paused && !n.paused:
		return fmt.Errorf("the container of %s was paused", n.name)
	case !c.State.Paused && n.paused:
		return fmt.Errorf("the container of %s, which was paused, was resumed", n.name)
	}
	return nil
}
