package docker

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/events"
	"github.com/docker/docker/api/types/filters"
)

const wasPaused, wasDisconnected = "was paused", "was disconnected from the run's network"

// watchEvents notes the changes of containers that can be undone before the next inspection, until the fleet is closed.
func (f *Fleet) watchEvents(ctx context.Context) {
	watching, cancel := context.WithCancel(context.WithoutCancel(ctx))
	f.stopWatching = cancel
	defer context.AfterFunc(ctx, cancel)() // ctx limits only the subscription
	reported, failed := f.engine.client.Events(asStream(watching), events.ListOptions{Filters: filters.NewArgs(
		filters.Arg("event", string(events.ActionPause)), filters.Arg("event", string(events.ActionDisconnect)),
	)})
	go func() {
		for {
			select {
			case e := <-reported:
				f.noteEvent(e)
				if e.Action == events.ActionPause {
					f.resume(watching, e.Actor.ID)
				}
			case err := <-failed: // also when the fleet is closed
				slog.Debug("the engine's events have ended; inspections see only the current state", "err", err)
				return
			}
		}
	}()
}

func (f *Fleet) noteEvent(e events.Message) {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case e.Action == events.ActionPause:
		f.disturbed[e.Actor.ID] = wasPaused
	case e.Actor.ID == f.network:
		f.disturbed[e.Actor.Attributes["container"]] = wasDisconnected
	case e.Actor.Attributes["container"] == "": // Podman names the container instead of the network
		f.disturbed[e.Actor.ID] = wasDisconnected
	}
}

// resume ends the run if a paused container is one of its own, and resumes that. Its agent is frozen too, so the heals
// and the copy of its data would otherwise wait in vain.
func (f *Fleet) resume(ctx context.Context, id string) {
	f.mu.Lock()
	agents := f.agents
	f.mu.Unlock()

	for _, a := range agents {
		if a.id == id {
			f.lose(fmt.Errorf("the agent of %s was frozen", a.label))
			_ = f.engine.client.ContainerUnpause(ctx, id) // it may run again already
		}
	}
}

// Inspect implements [node.Inspector]. A clean-up script or a chaos tool may hit a run's containers. Without this
// check, that would look like a cluster that does not recover.
func (f *Fleet) Inspect(ctx context.Context) error {
	f.mu.Lock()
	agents, disturbed := f.agents, maps.Clone(f.disturbed)
	f.mu.Unlock()
	errs := []error{context.Cause(f.control)}
	for _, a := range agents {
		c, err := f.engine.client.ContainerInspect(ctx, a.id)
		happened := disturbed[a.id]
		switch p := f.pods[a.label]; {
		case cerrdefs.IsNotFound(err):
			happened = "was removed"
		case err != nil: // an engine that does not answer shows elsewhere
		case c.State.Paused:
			happened = wasPaused
		case !c.State.Running:
			happened = fmt.Sprintf("exited with code %d", c.State.ExitCode)
		case p != nil && !f.plugged(c, p):
			happened = wasDisconnected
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
	e := c.NetworkSettings.Networks[f.networkName()] // by name, because Podman before 5.4 does not report the ID
	return e != nil && e.IPAddress == p.addr.String()
}
