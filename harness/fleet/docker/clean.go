package docker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/filters"
	"github.com/docker/docker/api/types/network"
	"github.com/docker/docker/api/types/volume"
	"golang.org/x/sync/errgroup"

	"github.com/sunder-dev/sunder/harness/prose"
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

// clean removes the leftovers of dead runs. It leaves live runs alone. Only if abandoned is set does it remove those of
// runs whose lease is elsewhere; see [found.abandoned].
func (e *Engine) clean(ctx context.Context, abandoned bool) ([]Cleaned, error) {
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
		if abandoned && run.abandoned() {
			c.Kept = ""
		}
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

// found is a run as its resources describe it.
type found struct {
	name, place string
	newest      time.Time // when its last resource was created
	// running says that a container runs or is paused. The other two are about the containers of nodes.
	running, starting, exited bool
}

// longestSetUp is far more than a live run spends between two of its resources while no container runs.
const longestSetUp = time.Hour

// abandoned reports whether a run is dead although its lease is elsewhere, such as in the discarded home directory of a
// CI job. An agent outlives every fault, and exits when its controller disconnects. So from the start of its first node
// until it removes its resources, a live run has a container that runs.
func (r found) abandoned() bool {
	here, err := leasePlace()
	if err != nil || r.place == here || r.running {
		return false
	}
	return r.exited && !r.starting || time.Since(r.newest) > longestSetUp
}

// warnedOf has the leases of the abandoned runs that this process has reported. A suite prepares each of its runs.
var warnedOf sync.Map

// warnOfAbandoned reports the abandoned runs. They may be another user's, so only an explicit command removes them.
func (e *Engine) warnOfAbandoned(ctx context.Context, w io.Writer) {
	runs, _ := e.runs(ctx) // the clean-up before the launch reports the error
	count := 0
	for lease, run := range runs {
		if !run.abandoned() {
			continue
		}
		if _, warned := warnedOf.LoadOrStore(lease, true); !warned {
			count++
		}
	}
	if count > 0 {
		fmt.Fprintf(w, "Warning: the engine has stopped containers, volumes or networks of %s with another cache "+
			"directory. 'sunder clean' removes them.\n", prose.Count(count, "killed run"))
	}
}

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
func (e *Engine) runs(ctx context.Context) (map[string]*found, error) {
	runs := map[string]*found{}
	note := func(labels map[string]string, created time.Time) *found {
		lease := labels[labelLease]
		if runs[lease] == nil {
			runs[lease] = &found{name: labels[labelRun], place: labels[labelPlace]}
		}
		if created.After(runs[lease].newest) {
			runs[lease].newest = created
		}
		return runs[lease]
	}
	resources, err := e.resources(ctx, filters.Arg("label", labelLease))
	if err != nil {
		return nil, err
	}

	for _, c := range resources.containers {
		switch run := note(c.Labels, time.Unix(c.Created, 0)); {
		case c.State != "created" && c.State != "exited":
			run.running = true
		case c.HostConfig.NetworkMode == "none": // the probe exits before any node exists
		case c.State == "created":
			run.starting = true
		default:
			run.exited = true
		}
	}
	for _, n := range resources.networks {
		note(n.Labels, n.Created)
	}
	for _, v := range resources.volumes {
		created, err := time.Parse(time.RFC3339, v.CreatedAt)
		if err != nil {
			created = time.Now() // it may be new
		}
		note(v.Labels, created)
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
