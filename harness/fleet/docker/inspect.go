package docker

import (
	"context"
	"errors"
	"fmt"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/container"
)

// Inspect implements [node.Inspector]. A clean-up script or a chaos tool may hit a run's containers. Without this
// check, that would look like a cluster that does not recover.
func (f *Fleet) Inspect(ctx context.Context) error {
	f.mu.Lock()
	agents := f.agents
	f.mu.Unlock()
	errs := []error{context.Cause(f.control)}
	for _, a := range agents {
		c, err := f.engine.client.ContainerInspect(ctx, a.id)
		var happened string
		switch p := f.pods[a.label]; {
		case cerrdefs.IsNotFound(err):
			happened = "was removed"
		case err != nil: // an engine that does not answer shows elsewhere
		case c.State.Paused:
			happened = "was paused"
		case !c.State.Running:
			happened = fmt.Sprintf("exited with code %d", c.State.ExitCode)
		case p != nil && !f.plugged(c, p):
			happened = "was disconnected from the run's network"
		}
		if happened != "" {
			errs = append(errs, fmt.Errorf("the container of %s %s", a.label, happened))
		}
	}
	return errors.Join(errs...)
}

// Lost implements [node.Remote].
func (f *Fleet) Lost() <-chan struct{} { return f.control.Done() }

// plugged says whether a pod is in the run's network, with its address.
func (f *Fleet) plugged(c container.InspectResponse, p *pod) bool {
	for _, e := range c.NetworkSettings.Networks {
		if e.NetworkID == f.network && e.IPAddress == p.addr.String() {
			return true
		}
	}
	return false
}
