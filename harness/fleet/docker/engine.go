package docker

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/docker/docker/api/types"
	"github.com/docker/docker/api/types/system"
	"github.com/docker/docker/client"
	"github.com/testcontainers/testcontainers-go"
	"golang.org/x/sys/unix"
)

// Engine is the container engine of this machine. Only this package knows which libraries talk to it.
type Engine struct {
	client      client.APIClient
	info        system.Info
	api         string
	podman      bool
	controller  controller
	newProvider func() (*testcontainers.DockerProvider, error) // memoized
}

// connectTimeout limits the wait for an engine's first answer. Docker Desktop sleeps when it is idle, and needs up to
// ten seconds to wake.
const connectTimeout = 30 * time.Second

// Connect finds the engine: by DOCKER_HOST, the Docker context, or the usual sockets. If an engine does not answer in
// time, the error wraps [context.DeadlineExceeded].
func Connect(ctx context.Context) (*Engine, error) {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	return connect(ctx)
}

// connect is [Connect] without a time limit of its own.
func connect(ctx context.Context) (*Engine, error) {
	candidates, err := endpoints()
	if err != nil {
		return nil, fmt.Errorf("no container engine: %w", err)
	}
	var errs []error
	for _, at := range candidates {
		if err := at.check(); err != nil {
			errs = append(errs, err)
			continue
		}
		e, err := dial(ctx, at.host)
		switch {
		case err == nil:
			return e, nil
		case ctx.Err() != nil:
			return nil, fmt.Errorf("the container engine at %s has not answered: %w", at, ctx.Err())
		}
		errs = append(errs, fmt.Errorf("no container engine at %s: %w", at, err))
	}
	return nil, errors.Join(errs...)
}

// dial connects to the engine at an address.
func dial(ctx context.Context, host string) (*Engine, error) {
	c, err := client.NewClientWithOpts(client.WithHTTPClient(newHTTPClient()), client.WithHost(host),
		client.WithDialContext(dialer(host, enginePatience)), client.WithVersionFromEnv())
	if err != nil {
		return nil, err
	}
	e := &Engine{client: c}
	e.newProvider = sync.OnceValues(e.makeProvider)
	if err := e.look(ctx); err != nil {
		return nil, errors.Join(err, e.Close())
	}
	return e, nil
}

// look reads the engine's version and system information.
func (e *Engine) look(ctx context.Context) error {
	ping, err := retried(ctx, func() (types.Ping, error) { return e.client.Ping(ctx) })
	if err != nil {
		return err
	}
	e.client.NegotiateAPIVersionPing(ping)
	e.api = e.client.ClientVersion()
	if e.info, err = retried(ctx, func() (system.Info, error) { return e.client.Info(ctx) }); err != nil {
		return err
	}
	version, _ := e.client.ServerVersion(ctx) // without an answer, it counts as Docker
	isPodman := func(c types.ComponentVersion) bool { return c.Name == "Podman Engine" }
	e.podman = slices.ContainsFunc(version.Components, isPodman)

	mounts, _ := os.ReadFile("/proc/self/mountinfo") // a system without it has no containers
	return e.findController(ctx, mounts)
}

// Close ends the connections to the engine.
func (e *Engine) Close() error { return e.client.Close() }

// arch is the engine's processor architecture as Go names it.
func (e *Engine) arch() string {
	switch a := e.info.Architecture; a {
	case "x86_64":
		return "amd64"
	case "aarch64":
		return "arm64"
	default:
		return a
	}
}

// direct reports whether the addresses of containers can be reached from here. If not, ports are forwarded.
func (e *Engine) direct() bool { return e.controller.id != "" || e.native() }

// native reports whether this process and the engine share a kernel and its namespaces. They do not if the engine runs
// in a virtual machine (Docker Desktop, Colima) or is rootless, or if this process is in one of its containers.
func (e *Engine) native() bool {
	var u unix.Utsname
	sameKernel := runtime.GOOS == "linux" && unix.Uname(&u) == nil &&
		unix.ByteSliceToString(u.Release[:]) == e.info.KernelVersion
	rootless := slices.ContainsFunc(e.info.SecurityOptions, func(o string) bool { return strings.Contains(o, "rootless") })
	// WSL 2 runs Docker Desktop on the same kernel, in other namespaces.
	return sameKernel && !rootless && !strings.Contains(e.info.OperatingSystem, "Docker Desktop") && e.controller.id == ""
}
