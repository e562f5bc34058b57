package docker

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"

	dockerspec "github.com/moby/docker-image-spec/specs-go/v1"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"
)

// disableReaper must be called before testcontainers reads its settings, which it does once. Its reaper kills
// everything ten seconds after a controller is gone, and must itself be pulled and given the engine's socket. sunder
// labels its resources instead; see [Engine.clean].
func disableReaper() error { return os.Setenv("TESTCONTAINERS_RYUK_DISABLED", "true") }

// configuredEndpoints returns the endpoints in ~/.testcontainers.properties: those that take precedence over the
// default socket, and those that are tried after it.
func configuredEndpoints() (first, fallback []endpoint, err error) {
	if err := disableReaper(); err != nil {
		return nil, nil, err
	}
	settings, err := caught(func() (testcontainers.TestcontainersConfig, error) {
		return testcontainers.ReadConfig(), nil
	})
	if err != nil {
		return nil, nil, fmt.Errorf("testcontainers: %w", err)
	}
	config := settings.Config
	if config.TestcontainersHost != "" {
		first = []endpoint{{config.TestcontainersHost, "tc.host in ~/.testcontainers.properties"}}
	}
	if config.Host != "" {
		fallback = []endpoint{{config.Host, "docker.host in ~/.testcontainers.properties"}}
	}
	return first, fallback, nil
}

// provider returns the testcontainers provider that creates containers and networks on the engine. It is made on
// first use, because the library waits for an engine without a deadline.
func (e *Engine) provider(ctx context.Context) (*testcontainers.DockerProvider, error) {
	ctx, cancel := context.WithTimeout(ctx, enginePatience)
	defer cancel()
	var provider *testcontainers.DockerProvider
	made := make(chan error, 1)
	go func() {
		var err error
		provider, err = e.newProvider()
		made <- err
	}()
	select {
	case err := <-made:
		return provider, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// hostVariable is held while DOCKER_HOST is changed.
var hostVariable sync.Mutex

// makeProvider makes a provider for the engine. The library looks for an engine by itself and ignores
// Docker contexts. Only the environment can point it at the correct engine.
func (e *Engine) makeProvider() (_ *testcontainers.DockerProvider, err error) {
	hostVariable.Lock()
	defer hostVariable.Unlock()
	before, wasSet := os.LookupEnv("DOCKER_HOST")
	defer func() {
		if wasSet {
			err = errors.Join(err, os.Setenv("DOCKER_HOST", before))
		} else {
			err = errors.Join(err, os.Unsetenv("DOCKER_HOST"))
		}
	}()
	if err := errors.Join(disableReaper(), os.Setenv("DOCKER_HOST", e.client.DaemonHost())); err != nil {
		return nil, err
	}
	provider, err := caught(func() (*testcontainers.DockerProvider, error) {
		// With a default network named, the library does not create one of its own, which nothing would remove.
		network := testcontainers.DefaultNetwork("bridge") //nolint:staticcheck // deprecated, but nothing replaces it
		return testcontainers.NewDockerProvider(testcontainers.WithDefaultBridgeNetwork("bridge"), network)
	})
	if err != nil {
		return nil, fmt.Errorf("testcontainers: %w", err)
	}
	if err := provider.Close(); err != nil { // closes the library's own client, which may be for another engine
		return nil, err
	}
	// The library takes Moby's client, and closes its connections after each request.
	host := e.client.DaemonHost()
	c, err := client.New(client.WithHTTPClient(newHTTPClient()), client.WithHost(host),
		client.WithDialContext(dialer(host, enginePatience)), client.WithAPIVersion(e.api))
	if err != nil {
		return nil, err
	}
	provider.SetClient(imagesPresent{c})
	return provider, nil
}

// imagesPresent tells testcontainers that every image exists and exposes no port. The fleet gets its images itself.
// Otherwise the library would pull them from the mirror in its settings, even those that sunder built, and would
// publish their ports on all of the machine's addresses. Neither can be turned off.
type imagesPresent struct{ client.APIClient }

func (imagesPresent) ImageInspect(
	context.Context, string, ...client.ImageInspectOption,
) (client.ImageInspectResult, error) {
	return client.ImageInspectResult{Config: &dockerspec.DockerOCIImageConfig{}}, nil
}

// caught turns a panic into an error: testcontainers panics if it cannot reach an engine, or at a bad setting.
func caught[T any](do func() (T, error)) (made T, err error) {
	defer func() {
		if p := recover(); p != nil {
			why, _, _ := strings.Cut(fmt.Sprint(p), "\n")
			err = errors.New(why)
		}
	}()
	return do()
}
