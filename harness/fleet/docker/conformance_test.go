//go:build unix && integration

package docker

import (
	"context"
	"io"
	"os"
	"runtime"
	"testing"

	"github.com/docker/docker/api/types/image"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/fleet/fleettest"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/raft"
)

func TestMain(m *testing.M) {
	fleettest.ServeIfStub()
	m.Run()
}

func TestFleet(t *testing.T) {
	t.Parallel()
	own, err := ownImage()
	if err != nil {
		anEngine(t) // skips where there is none
	}
	require.NoError(t, err)
	stub, other := stubImages(t)
	for name, change := range map[string]func(*Engine){"as detected": func(*Engine) {}, "forwarded ports": forwardPorts} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			fleet := func(p imageProgram) *Fleet {
				engine := anEngine(t)
				change(engine)
				f := New(engine, Config{Name: t.Name(), Agent: own, Image: p.image, Program: p.path})
				f.Offer(capabilities()...)
				return f
			}
			c := fleettest.Config{Reuse: true, New: func() (node.Fleet, target.Target, error) {
				target, err := raft.New(nil)
				return fleet(imageProgram{own, agentProgram}), target, err
			}}
			if stub.image != "" {
				c.NewForStub = func() (node.Fleet, error) {
					f := fleet(stub)
					f.AddVersion(fleettest.OtherVersion, other.image, other.path)
					return f, nil
				}
			}
			fleettest.Test(t, c)
		})
	}
}

// stubImages returns an image of the test binary under two names, which the fleet takes for two images. There is none
// unless this machine runs Linux.
func stubImages(t *testing.T) (stub, other imageProgram) {
	if runtime.GOOS != "linux" {
		return stub, other
	}
	e := anEngine(t)
	t.Cleanup(func() { require.NoError(t, e.Close()) })
	self, err := os.Executable()
	require.NoError(t, err)
	program, err := os.ReadFile(self)
	require.NoError(t, err)
	dir, err := os.MkdirTemp("/var/tmp", "stub") // a container's own /tmp would hide it
	require.NoError(t, err)
	defer os.RemoveAll(dir)
	stub.path, other.path = dir+"/stub", dir+"/./stub"
	require.NoError(t, os.WriteFile(stub.path, program, 0o755))
	stub.image, err = e.filesImage(t.Context(), []string{stub.path}, io.Discard)
	require.NoError(t, err)
	t.Cleanup(func() {
		_, err := e.client.ImageRemove(context.Background(), stub.image, image.RemoveOptions{})
		require.NoError(t, err)
	})
	other.image = "docker.io/" + stub.image
	return stub, other
}
