package docker

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"time"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/cpuguy83/dockercfg"
	"github.com/distribution/reference"
	"github.com/docker/docker/api/types/image"
	"github.com/docker/docker/api/types/registry"
)

// pull pulls an image from its registry, and calls progress with each status line. It sends the registry's login from
// the user's Docker configuration or credential helper.
func (e *Engine) pull(ctx context.Context, ref string, progress func(string)) error {
	l, err := loginFor(ctx, ref)
	if err != nil {
		return err
	}
	stream, err := e.client.ImagePull(ctx, ref, image.PullOptions{RegistryAuth: l.encoded})
	if err == nil {
		defer stream.Close()
		err = readProgress(stream, progress)
	}
	if err != nil {
		return fmt.Errorf("pull %s: %w", ref, l.explain(err))
	}
	return nil
}

// registryTimeout limits the check whether a registry has an image.
const registryTimeout = 5 * time.Second

// reachable returns an error if the engine neither has an image nor can pull it.
func (e *Engine) reachable(ctx context.Context, ref string) error {
	if _, ok, err := e.HasImage(ctx, ref); ok || err != nil {
		return err
	}
	l, err := loginFor(ctx, ref)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, registryTimeout)
	defer cancel()
	switch _, err := e.client.DistributionInspect(ctx, ref, l.encoded); {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return fmt.Errorf("the registry of %s has not answered: %w", ref, ctx.Err())
	case cerrdefs.IsNotFound(err) && e.podman: // it lacks this request, so only a pull can tell
		return nil
	default:
		return fmt.Errorf("the engine has no image %s, and cannot get it from its registry: %w", ref, l.explain(err))
	}
}

// A login is what the user's Docker configuration has for a registry.
type login struct {
	host    string
	encoded string // for the engine; empty if there is none
	// unread says why the configuration could not be read. That does not prevent the pull of a public image.
	unread error
}

// loginFor returns the login for the registry of an image.
func loginFor(ctx context.Context, ref string) (login, error) {
	name, err := reference.ParseNormalizedNamed(ref)
	if err != nil {
		return login{}, fmt.Errorf("image %q: %w", ref, err)
	}
	ctx, cancel := context.WithTimeout(ctx, enginePatience)
	defer cancel()
	found := make(chan login, 1)
	go func() { // a credential helper may wait for the user, and the library takes no context
		l := login{host: reference.Domain(name)}
		l.encoded, l.unread = readLogin(dockercfg.ResolveRegistryHost(l.host))
		found <- l
	}()
	select {
	case l := <-found:
		return l, nil
	case <-ctx.Done():
		return login{}, fmt.Errorf("the credential helper for %s has not answered: %w", ref, context.Cause(ctx))
	}
}

// readLogin returns the encoded login for a server, or "".
func readLogin(server string) (string, error) {
	config, err := dockercfg.LoadDefaultConfig()
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	for _, scheme := range []string{"https://", "http://"} { // older tools store a URL
		_, exact := config.AuthConfigs[server]
		if entry, ok := config.AuthConfigs[scheme+server]; ok && !exact {
			config.AuthConfigs[server] = entry
		}
	}
	user, secret, err := config.GetRegistryCredentials(server)
	switch {
	case err != nil || secret == "":
		return "", err
	case user == "":
		return registry.EncodeAuthConfig(registry.AuthConfig{ServerAddress: server, IdentityToken: secret})
	}
	return registry.EncodeAuthConfig(registry.AuthConfig{ServerAddress: server, Username: user, Password: secret})
}

// denied matches the ways in which engines report that a registry wants a login. They do not keep its status code.
var denied = regexp.MustCompile(`(?i)unauthorized|authentication required|denied|no basic auth|invalid username`)

// explain adds the remedy to the error of a registry that wants another login.
func (l login) explain(err error) error {
	switch {
	case !denied.MatchString(err.Error()):
		return err
	case l.unread != nil:
		return fmt.Errorf("%w; no login was sent, because your Docker configuration could not be read: %w", err, l.unread)
	case l.encoded == "":
		return fmt.Errorf("%w; your Docker configuration has no login for %s: check the image's name, or run "+
			"'docker login %[2]s'", err, l.host)
	}
	return fmt.Errorf("%w; the login from your Docker configuration was sent: check the image's name, or run "+
		"'docker login %s' again", err, l.host)
}
