//go:build unix && integration

package docker

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/network"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/targets/raft"
)

// Inspect reports outside changes to a container, but not sunder's own.
func TestInspectReportsOutsideChanges(t *testing.T) {
	t.Parallel()
	p := newPods(t, 3, nil)
	p.launch()
	ctx := t.Context()
	c := p.engine.client
	require.NoError(t, p.Inspect(ctx))
	require.NoError(t, p.nodes["n1"].Pause(ctx))
	require.NoError(t, p.nodes["n2"].(node.Unplugger).Unplug(ctx))
	require.NoError(t, p.nodes["n3"].Kill(ctx))
	require.NoError(t, p.Inspect(ctx), "that is our own doing")
	require.NoError(t, p.nodes["n1"].Resume(ctx))
	require.NoError(t, p.nodes["n2"].(node.Unplugger).Plug(ctx))
	require.NoError(t, p.nodes["n3"].Start(ctx))
	require.NoError(t, p.Inspect(ctx))

	require.NoError(t, c.ContainerPause(ctx, p.pods["n1"].id))
	require.ErrorContains(t, p.Inspect(ctx), "the container of n1 was paused")
	require.NoError(t, c.ContainerUnpause(ctx, p.pods["n1"].id))
	reports := func(text string) func() bool {
		return func() bool { return strings.Contains(fmt.Sprint(p.Inspect(ctx)), text) }
	}
	p.eventually(reports("the container of n1 was paused"), "the end of a pause does not hide it")

	n2 := p.pods["n2"]
	require.NoError(t, c.NetworkDisconnect(ctx, p.network, n2.id, true))
	require.ErrorContains(t, p.Inspect(ctx), "the container of n2 was disconnected from the run's network")
	require.NoError(t, c.NetworkConnect(ctx, p.network, n2.id,
		&network.EndpointSettings{IPAMConfig: &network.EndpointIPAMConfig{IPv4Address: n2.addr.String()}}))
	p.eventually(reports("the container of n2 was disconnected"), "a new connection does not hide it")

	require.NoError(t, c.ContainerKill(ctx, p.pods["n3"].id, "SIGKILL"))
	<-p.Lost()
	p.eventually(reports("the container of n3 exited with code 137"), "the engine reports the exit")
	select {
	case <-p.nodes["n3"].Exited():
		t.Fatal("the end of a container must not pass for a crash of the server")
	default:
	}
	require.NoError(t, c.ContainerStart(ctx, p.pods["n3"].id, container.StartOptions{}))
	require.ErrorContains(t, p.Inspect(ctx), "the container of n3 has ended", "a restart does not hide it")
}

// A run whose container is hit from outside ends with an error, and does not blame the server.
func TestInterferenceGivesNoVerdict(t *testing.T) {
	t.Parallel()
	for want, hit := range map[string]func(e *Engine, id string) error{
		"has ended":  func(e *Engine, id string) error { return e.client.ContainerKill(t.Context(), id, "SIGKILL") },
		"was paused": func(e *Engine, id string) error { return e.client.ContainerPause(t.Context(), id) },
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			engine := anEngine(t)
			image, err := ownImage()
			require.NoError(t, err)
			target, err := raft.New(nil)
			require.NoError(t, err)
			f := New(engine, Config{Name: t.Name(), Agent: image, Image: image, Program: agentProgram})
			interfere := sync.OnceValue(func() error { return hit(engine, f.containerName("n2")) })
			outcome, err := sunder.Run(t.Context(), harness.Test{
				Target: target, Fleet: f, Nodes: 3, Lanes: sunder.NoFaults(), Rate: 50, Dir: t.TempDir(),
				TimeLimit: 3 * time.Second, RecoverTimeout: time.Second,
				Progress: func(p harness.Progress) {
					if p.OK > 0 {
						_ = interfere() // checked below
					}
				},
			})
			require.NoError(t, interfere())
			require.ErrorContains(t, err, "the container of n2 "+want)
			require.Equal(t, checking.Unknown, outcome.Verdict)
		})
	}
}

// Images of other sunder builds are removed, and this build's image is kept.
func TestCleanImages(t *testing.T) {
	engine := anEngine(t)
	defer engine.Close()
	own, err := ownImage()
	require.NoError(t, err)
	program, _, err := programs.Self(t.Context(), engine.Arch(), t.TempDir(), io.Discard)
	require.NoError(t, err)
	const old = ownImages + "0ld"
	require.NoError(t, engine.Import(t.Context(), old, program, agentProgram, "sunder (old)"))
	removed, err := engine.cleanImages(t.Context())
	require.NoError(t, err)
	require.Contains(t, removed, old)
	require.NotContains(t, removed, own)
	_, there, err := engine.HasImage(t.Context(), own)
	require.NoError(t, err)
	require.True(t, there)
}
