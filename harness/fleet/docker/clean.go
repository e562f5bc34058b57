package docker

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/filters"
	"github.com/docker/docker/api/types/network"
	"github.com/docker/docker/api/types/volume"
	"golang.org/x/sync/errgroup"

	"github.com/sunder-dev/sunder/harness/wait"
)

// The labels of every container, network and volume of a run.
const (
	labelRun   = "sunder.run"   // the run's name
	labelLease = "sunder.lease" // the name of its lease
	labelPlace = "sunder.place" // the ID of the lease's directory
)

// Cleaned reports the clean-up of one run.
type Cleaned struct {
	Run                           string
	Containers, Networks, Volumes int
	// Kept says why nothing was removed: the run is alive, or may be.
	Kept string
}

// clean removes the leftovers of dead runs. It leaves live runs alone.
func (e *Engine) clean(ctx context.Context) ([]Cleaned, error) {
	done, err := lockCleanUp(ctx)
	if err != nil {
		return nil, err
	}
	defer done()
	runs, err := e.runs(ctx)
	if err != nil {
		return nil, err
	}
	var all []Cleaned
	var errs []error
	for _, lease := range slices.Sorted(maps.Keys(runs)) {
		run := runs[lease]
		c := Cleaned{Run: run.name, Kept: run.alive(lease)}
		if c.Kept == "" {
			removed, err := e.removeIn(ctx, cleanTimeout, lease)
			if err != nil {
				errs = append(errs, fmt.Errorf("run %s: %w", run.name, err))
				continue // still clean up the others
			}
			c.Containers, c.Networks, c.Volumes = removed.Containers, removed.Networks, removed.Volumes
			forgetLease(lease)
		}
		all = append(all, c)
	}
	return all, errors.Join(errs...)
}

// cleanLease is [Engine.clean] for the run with one of this user's leases.
func (e *Engine) cleanLease(ctx context.Context, lease string) error {
	done, err := lockCleanUp(ctx)
	if err != nil {
		return err
	}
	defer done()

	if ended, err := leaseEnded(lease); !ended {
		return err
	}
	if _, err := e.removeIn(ctx, closeTimeout, lease); err != nil {
		return err
	}
	forgetLease(lease)
	return nil
}

// cleanTimeout limits the clean-up of one dead run, because a new run waits for it.
const cleanTimeout = 10 * time.Second

// found is a run as its labels describe it.
type found struct{ name, place string }

// alive returns the reason to leave a run alone, or "".
func (r found) alive(lease string) string {
	here, err := leasePlace()
	switch {
	case err != nil:
		return fmt.Sprintf("it may still be running: %v", err)
	case r.place != here:
		return fmt.Sprintf("it may still be running: it was started from %s, and this machine is %s", r.place, here)
	}
	switch ended, err := leaseEnded(lease); {
	case err != nil:
		return fmt.Sprintf("it may still be running: %v", err)
	case !ended:
		return "it is running"
	}
	return ""
}

// runs returns the runs that have containers, networks or volumes, by lease.
func (e *Engine) runs(ctx context.Context) (map[string]found, error) {
	runs := map[string]found{}
	note := func(labels map[string]string) { runs[labels[labelLease]] = found{labels[labelRun], labels[labelPlace]} }
	resources, err := e.resources(ctx, filters.Arg("label", labelLease))
	if err != nil {
		return nil, err
	}
	for _, c := range resources.containers {
		note(c.Labels)
	}
	for _, n := range resources.networks {
		note(n.Labels)
	}
	for _, v := range resources.volumes {
		note(v.Labels)
	}
	return runs, nil
}

// resources are the engine's objects that belong to runs.
type resources struct {
	containers []container.Summary
	networks   []network.Summary
	volumes    []*volume.Volume
}

func (e *Engine) resources(ctx context.Context, label filters.KeyValuePair) (t resources, err error) {
	by := filters.NewArgs(label)
	if t.containers, err = e.client.ContainerList(ctx, container.ListOptions{All: true, Filters: by}); err != nil {
		return t, err
	}
	if t.networks, err = e.client.NetworkList(ctx, network.ListOptions{Filters: by}); err != nil {
		return t, err
	}
	volumes, err := e.client.VolumeList(ctx, volume.ListOptions{Filters: by})
	t.volumes = volumes.Volumes
	return t, err
}

// removeIn is remove with a timeout.
func (e *Engine) removeIn(ctx context.Context, d time.Duration, lease string) (Cleaned, error) {
	ctx, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	return e.remove(ctx, lease)
}

// remove removes all resources of the run with the given lease. It repeats until none is left, because the engine may
// still create something that an interrupted controller had asked for.
func (e *Engine) remove(ctx context.Context, lease string) (c Cleaned, err error) {
	if lease == "" {
		return c, errors.New("a run without a lease")
	}
	for clean := 0; clean < 2; {
		t, err := e.resources(ctx, filters.Arg("label", labelLease+"="+lease))
		if err != nil {
			return c, err
		}
		if len(t.containers)+len(t.networks)+len(t.volumes) == 0 {
			clean++
		} else {
			clean = 0
			err = e.removeResources(ctx, t, &c)
		}
		if !wait.Sleep(ctx, removeAgain) {
			return c, errors.Join(err, ctx.Err())
		}
	}
	return c, nil
}

// removeAgain is the wait before remove looks for more resources.
const removeAgain = 50 * time.Millisecond

// removeResources tries to remove resources, and counts those that it did. It fails for a network or volume that a
// container still uses, and for anything that another process is removing.
func (e *Engine) removeResources(ctx context.Context, t resources, c *Cleaned) error {
	var mu sync.Mutex
	did := func(count *int, err error) error {
		mu.Lock()
		defer mu.Unlock()
		if err == nil {
			*count++
		}
		return err
	}
	var group errgroup.Group
	for _, one := range t.containers {
		group.Go(func() error {
			return did(
				&c.Containers,
				e.client.ContainerRemove(ctx, one.ID, container.RemoveOptions{Force: true, RemoveVolumes: true}),
			)
		})
	}
	errs := []error{group.Wait()}
	for _, one := range t.networks {
		errs = append(errs, e.vacate(ctx, one.ID), did(&c.Networks, e.client.NetworkRemove(ctx, one.ID)))
	}
	for _, one := range t.volumes {
		errs = append(errs, did(&c.Volumes, e.client.VolumeRemove(ctx, one.Name, true)))
	}
	return errors.Join(errs...)
}
