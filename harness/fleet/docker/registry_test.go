//go:build unix

package docker

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/docker/docker/api/types/registry"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAPullSendsTheLogin(t *testing.T) {
	const (
		private = "registry.test:5000/team/etcd:1"
		stored  = `{"auth": "dXNlcjpzZWNyZXQ="}` // user:secret
	)
	for name, c := range map[string]struct{ image, config, err string }{
		"stored":           {private, `{"auths": {"registry.test:5000": ` + stored + `}}`, ""},
		"stored by URL":    {private, `{"auths": {"https://registry.test:5000": ` + stored + `}}`, ""},
		"Docker Hub":       {"team/etcd:1", `{"auths": {"https://index.docker.io/v1/": ` + stored + `}}`, ""},
		"helper":           {private, `{"credHelpers": {"registry.test:5000": "test"}}`, ""},
		"store":            {private, `{"credsStore": "test"}`, ""},
		"another registry": {private, `{"auths": {"other.test": ` + stored + `}}`, "has no login for registry.test:5000"},
		"wrong password":   {private, `{"auths": {"registry.test:5000": {"auth": "YTpi"}}}`, "'docker login registry.test:5000' again"},
		"unreadable":       {private, `{"auths": 7}`, "your Docker configuration could not be read"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			require.NoError(t, os.WriteFile(filepath.Join(dir, "config.json"), []byte(c.config), 0o600))
			helper := "#!/bin/sh\necho '{\"Username\": \"user\", \"Secret\": \"secret\"}'\n"
			require.NoError(t, os.WriteFile(filepath.Join(dir, "docker-credential-test"), []byte(helper), 0o755))
			t.Setenv("DOCKER_CONFIG", dir)
			t.Setenv("PATH", dir)

			guarded := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				login, err := registry.DecodeAuthConfig(r.Header.Get(registry.AuthHeader))
				assert.NoError(t, err)
				if login.Username != "user" || login.Password != "secret" {
					w.WriteHeader(http.StatusInternalServerError)
					fmt.Fprint(w, `{"message": "no basic auth credentials"}`)
					return
				}
				fmt.Fprint(w, "{}")
			})
			fake := newFakeEngine(t, nativeInfo(t))
			fake.on("POST /images/create", guarded)
			fake.on("GET /distribution/"+c.image+"/json", guarded)
			e := fake.connect(t)
			for _, err := range []error{e.reachable(t.Context(), c.image), e.pull(t.Context(), c.image, func(string) {})} {
				if c.err == "" {
					require.NoError(t, err)
				} else {
					require.ErrorContains(t, err, c.err)
				}
			}
		})
	}
}

func TestPodmanCannotAskARegistry(t *testing.T) {
	fake := newFakeEngine(t, nativeInfo(t))
	t.Setenv("DOCKER_CONFIG", t.TempDir())
	e := fake.connect(t)
	require.ErrorContains(t, e.reachable(t.Context(), "team/etcd:1"), "cannot get it from its registry")
	fake.on("GET /version", object{"Components": []object{{"Name": "Podman Engine"}}})
	require.NoError(t, fake.connect(t).reachable(t.Context(), "team/etcd:1"))
}
