package docker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	dockercontainer "github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/volume"
	"github.com/docker/docker/pkg/stdcopy"
	"github.com/moby/moby/api/types/container"
	"github.com/testcontainers/testcontainers-go"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/internal/nodeagent"
)

// The capabilities of agents. A server has none.
var (
	userCapabilities    = []string{"SETUID", "SETGID", "CHOWN"} // for a server that must not be root
	networkCapabilities = []string{"NET_ADMIN", "NET_RAW"}      // for packet rules, duplicates and the tap
	diskCapabilities    = []string{"SYS_ADMIN", "DAC_OVERRIDE"} // to mount FUSE, also as another user
)

// diskPrivileges describes, for users, what [Fleet.confine] adds for disk faults.
const diskPrivileges = "/dev/fuse, SYS_ADMIN and DAC_OVERRIDE, and no AppArmor profile"

// An agent is the first process of a container.
type agent struct {
	label  string // the container's name within the run
	id     string // of the container
	conn   *nodeagent.Conn
	pid    int // on this machine, or 0
	stderr foreign.Tail
	// ended is closed at the end of its output. disconnect ends its input, upon which it ends its node and exits.
	ended      chan struct{}
	disconnect func()
}

// startAgent creates a container whose first process is the sunder at program, and connects to it. If this process
// dies, the engine closes the agent's input.
func (f *Fleet) startAgent(ctx context.Context, program string, r testcontainers.ContainerRequest) (*agent, error) {
	a := &agent{label: r.Name, ended: make(chan struct{})}
	r.Name, r.Labels, r.Entrypoint = f.containerName(r.Name), f.labels(), []string{program, "agent", "container"}
	config, host := r.ConfigModifier, r.HostConfigModifier
	r.ConfigModifier = func(c *container.Config) {
		c.Image = r.Image // testcontainers may have added the prefix of a mirror; see [imagesPresent]
		c.User, c.OpenStdin, c.StdinOnce = "0:0", true, true
		// An image's health check would run with the agent's capabilities.
		c.Healthcheck = &container.HealthConfig{Test: []string{"NONE"}}
		if config != nil {
			config(c)
		}
	}
	r.HostConfigModifier = func(h *container.HostConfig) {
		f.confine(h)
		host(h)
	}
	var err error
	if a.id, err = f.create(ctx, r); err != nil {
		return nil, err
	}
	engine := f.engine.client
	start := func() error {
		_, err := retried(ctx, func() (any, error) {
			return nil, engine.ContainerStart(ctx, a.id, dockercontainer.StartOptions{})
		})
		return err
	}
	stream, err := engine.ContainerAttach(asStream(ctx), a.id,
		dockercontainer.AttachOptions{Stream: true, Stdin: true, Stdout: true, Stderr: true})
	if err != nil {
		// Podman sets a container up when it is attached, and only a start says why that fails.
		return nil, errors.Join(fmt.Errorf("attach: %w", err), start())
	}
	output, demultiplexed := io.Pipe()
	go func() {
		_, err := stdcopy.StdCopy(demultiplexed, &a.stderr, stream.Reader)
		close(a.ended)
		demultiplexed.CloseWithError(err)
	}()
	a.disconnect = func() {
		stream.Close()
		output.Close()
		<-a.ended
	}
	defer context.AfterFunc(ctx, a.disconnect)()
	if err = start(); err == nil {
		a.conn, err = nodeagent.Connect("container "+a.label, output, stream.Conn)
	}
	if err != nil {
		a.disconnect()
		return nil, errors.Join(fmt.Errorf("%w%s", err, a.lastOutput()), ctx.Err())
	}
	if c, err := engine.ContainerInspect(ctx, a.id); err == nil && f.engine.native() {
		a.pid = c.State.Pid
	}
	return a, nil
}

// startNodeAgent starts an agent that must last until the fleet is closed.
func (f *Fleet) startNodeAgent(ctx context.Context, r testcontainers.ContainerRequest) (*agent, error) {
	a, err := f.startAgent(ctx, nodeagent.Program, r)
	if err != nil {
		return nil, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.agents = append(f.agents, a)
	go func() {
		<-a.ended
		f.mu.Lock()
		defer f.mu.Unlock()
		if !f.closed {
			f.lose(fmt.Errorf("the container of %s has ended%s", a.label, a.lastOutput()))
		}
	}()
	return a, nil
}

// lastOutput returns the end of the agent's own messages, as the end of an error.
func (a *agent) lastOutput() string {
	if text := a.stderr.String(); text != "" {
		return "; its last output was: " + text
	}
	return ""
}

// confine gives a container only the privileges that its agent needs for the fleet's capabilities.
func (f *Fleet) confine(h *container.HostConfig) {
	h.CapDrop, h.CapAdd = []string{"ALL"}, slices.Clone(userCapabilities)
	// With this option, crun stacks two AppArmor profiles, and Podman's rule for signals within a container no longer
	// matches. The agent sets the flag for its server in any case.
	h.SecurityOpt = nil
	if !f.engine.podman {
		h.SecurityOpt = []string{"no-new-privileges"}
	}
	h.ReadonlyRootfs = true
	h.Tmpfs = map[string]string{"/tmp": "size=64m"}
	h.LogConfig = container.LogConfig{Type: "none"} // the output is the agent's protocol
	h.Init = new(false)                             // the agent reaps orphans itself
	if f.can(capability.NodeDisk) {
		h.CapAdd = append(h.CapAdd, diskCapabilities...)
		h.SecurityOpt = append(h.SecurityOpt, "apparmor=unconfined")
		h.Devices = []container.DeviceMapping{
			{PathOnHost: "/dev/fuse", PathInContainer: "/dev/fuse", CgroupPermissions: "rw"},
		}
	}
}

// makeVolume creates a volume of the run. An engine would also create it at its first use, but Podman would then drop
// the labels by which it is found and removed.
func (f *Fleet) makeVolume(ctx context.Context, name string) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	ctx, cancel := uncancelled(ctx)
	defer cancel()
	options := volume.CreateOptions{Name: f.containerName(name), Labels: f.labels()}
	_, err := retried(ctx, func() (volume.Volume, error) { return f.engine.client.VolumeCreate(ctx, options) })
	if err != nil {
		return fmt.Errorf("make a volume: %w", err)
	}
	return nil
}

// bind returns the entry of [container.HostConfig].Binds that mounts a volume of the run. The mode is "ro" or "rw".
func (f *Fleet) bind(name, path, mode string) string {
	// Without nocopy the volume would get the content and the owner of the image's directory, which may be the server's
	// user. Podman ignores that option in the newer form of a mount.
	return f.containerName(name) + ":" + path + ":" + mode + ",nocopy"
}

// uncancelled returns a context for creating a resource, which does not end with ctx. The engine finishes a request
// even if the caller gives up, and a resource that appears after the clean-up would leak.
func uncancelled(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), makeTimeout)
}

const makeTimeout = 30 * time.Second

// create makes a container and does not start it.
func (f *Fleet) create(ctx context.Context, r testcontainers.ContainerRequest) (id string, err error) {
	if err := ctx.Err(); err != nil {
		return "", err
	}
	provider, err := f.engine.provider(ctx)
	if err != nil {
		return "", err
	}
	ctx, cancel := uncancelled(ctx)
	defer cancel()
	c, err := retried(ctx, func() (testcontainers.Container, error) { return provider.CreateContainer(ctx, r) })
	if err != nil {
		return "", err
	}
	return c.GetContainerID(), nil
}

func (f *Fleet) containerName(node string) string { return "sunder-" + f.id + "-" + node }

// ServeAgent executes the command "agent container", with which the fleet starts sunder in each container. It is
// exported for the command line.
func ServeAgent(ctx context.Context) error { return nodeagent.ServeContainer(ctx) }
