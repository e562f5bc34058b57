//go:build unix

package docker

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/docker/docker/api/types/system"
	"github.com/stretchr/testify/require"
)

func TestDockerContexts(t *testing.T) {
	hosts := map[string]string{"remote": "ssh://user@elsewhere.invalid", "stopped": "unix://" + t.TempDir() + "/no.sock"}
	for _, name := range []string{"colima", "rootless"} {
		hosts[name] = newFakeEngine(t, system.Info{Name: name}).host
	}
	config := t.TempDir()
	t.Setenv("DOCKER_CONFIG", config)
	for name, host := range hosts {
		dir := filepath.Join(config, "contexts", "meta", fmt.Sprintf("%x", sha256.Sum256([]byte(name))))
		require.NoError(t, os.MkdirAll(dir, 0o755))
		meta := fmt.Appendf(nil, `{"Name": %q, "Endpoints": {"docker": {"Host": %q}}}`, name, host)
		require.NoError(t, os.WriteFile(filepath.Join(dir, "meta.json"), meta, 0o644))
	}
	const colima = `{"currentContext": "colima"}`
	for name, c := range map[string]struct{ file, context, host, engine, err string }{
		"currentContext":             {file: colima, engine: "colima"},
		"DOCKER_CONTEXT comes first": {file: colima, context: "rootless", engine: "rootless"},
		"DOCKER_HOST comes first":    {context: "colima", host: hosts["rootless"], engine: "rootless"},
		"no other engine is used":    {file: colima, context: "stopped", err: `no.sock (Docker context "stopped")`},
		"a remote engine":            {context: "remote", err: "only an engine on this machine"},
		"an unknown context":         {context: "colina", err: `Docker context "colina"`},
		"a damaged file":             {file: "{", err: "config.json"},
	} {
		t.Run(name, func(t *testing.T) {
			require.NoError(t, os.WriteFile(filepath.Join(config, "config.json"), []byte(c.file), 0o644))
			t.Setenv("DOCKER_CONTEXT", c.context)
			t.Setenv("DOCKER_HOST", c.host)
			e, err := Connect(t.Context())
			if c.err != "" {
				require.ErrorContains(t, err, c.err)
				return
			}
			require.NoError(t, err)
			defer e.Close()
			require.Equal(t, c.engine, e.info.Name)
			provider, err := e.provider(t.Context())
			require.NoError(t, err)
			require.Equal(t, hosts[c.engine], provider.Client().DaemonHost(), "containers are created there too")
			require.Equal(t, c.host, os.Getenv("DOCKER_HOST"))
		})
	}

	t.Setenv("DOCKER_CONTEXT", "default")
	selected, err := contextEndpoint(config)
	require.NoError(t, err)
	require.Zero(t, selected, "the default context means the usual sockets")
}
