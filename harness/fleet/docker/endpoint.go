package docker

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// endpoint is an address at which an engine may listen.
type endpoint struct {
	host   string // as in DOCKER_HOST
	origin string // the setting that names it; empty for a default socket
}

func (e endpoint) String() string {
	if e.origin == "" {
		return e.host
	}
	return e.host + " (" + e.origin + ")"
}

// check refuses an engine on another machine before anything is sent to it: all traffic of a run stays here.
func (e endpoint) check() error {
	if strings.HasPrefix(e.host, "unix://") {
		return nil
	}
	return fmt.Errorf("%s is %s: sunder uses only an engine on this machine; set DOCKER_HOST to a unix:// address",
		e.origin, e.host)
}

// endpoints returns the addresses to try, in order. If DOCKER_HOST or a Docker context selects an engine, only that one
// is tried, as the docker command does.
func endpoints() ([]endpoint, error) {
	if host := os.Getenv("DOCKER_HOST"); host != "" {
		return []endpoint{{host, "DOCKER_HOST"}}, nil
	}
	home, _ := os.UserHomeDir() // without one, the paths below it do not exist
	switch selected, err := contextEndpoint(cmp.Or(os.Getenv("DOCKER_CONFIG"), filepath.Join(home, ".docker"))); {
	case err != nil:
		return nil, err
	case selected.host != "":
		return []endpoint{selected}, nil
	}
	first, fallback, err := configuredEndpoints()
	if err != nil {
		return nil, err
	}
	all := append(append(first, existing(defaultSocket)...), fallback...)
	all = append(all, existing(
		filepath.Join(cmp.Or(os.Getenv("XDG_RUNTIME_DIR"), "/run/user/"+strconv.Itoa(os.Getuid())), "docker.sock"),
		filepath.Join(home, ".docker", "run", "docker.sock"),
		filepath.Join(home, ".docker", "desktop", "docker.sock"),
	)...)
	if len(all) == 0 {
		return nil, fmt.Errorf("%s does not exist, and neither DOCKER_HOST nor a Docker context is set", defaultSocket)
	}
	return all, nil
}

const defaultSocket = "/var/run/docker.sock"

// existing returns the endpoints of those sockets that exist.
func existing(sockets ...string) (all []endpoint) {
	for _, socket := range sockets {
		if _, err := os.Stat(socket); err == nil {
			all = append(all, endpoint{host: "unix://" + socket})
		}
	}
	return all
}

// contextEndpoint returns the endpoint of the selected Docker context, given the docker command's configuration
// directory. It returns the zero value for the default context.
func contextEndpoint(dir string) (endpoint, error) {
	name := os.Getenv("DOCKER_CONTEXT")
	if name == "" {
		var config struct{ CurrentContext string }
		err := readJSON(filepath.Join(dir, "config.json"), &config)
		if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) { // as in a container
			return endpoint{}, err
		}
		name = config.CurrentContext
	}
	if name == "" || name == "default" {
		return endpoint{}, nil
	}
	origin := fmt.Sprintf("Docker context %q", name)
	digest := sha256.Sum256([]byte(name))
	var meta struct {
		Endpoints struct{ Docker struct{ Host string } }
	}
	file := filepath.Join(dir, "contexts", "meta", hex.EncodeToString(digest[:]), "meta.json")
	if err := readJSON(file, &meta); err != nil {
		return endpoint{}, fmt.Errorf("%s: %w", origin, err)
	}
	if meta.Endpoints.Docker.Host == "" {
		return endpoint{}, fmt.Errorf("%s has no Docker endpoint", origin)
	}
	return endpoint{meta.Endpoints.Docker.Host, origin}, nil
}

// readJSON decodes a file into v. An empty file leaves v as it is.
func readJSON(path string, v any) error {
	text, err := os.ReadFile(path)
	if err != nil || len(strings.TrimSpace(string(text))) == 0 {
		return err
	}
	if err := json.Unmarshal(text, v); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}
