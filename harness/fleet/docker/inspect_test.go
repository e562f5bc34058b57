//go:build unix && integration

package docker

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/network"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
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

	reports := func(text string) func() bool {
		return func() bool { return strings.Contains(fmt.Sprint(p.Inspect(ctx)), text) }
	}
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

	require.NoError(t, c.ContainerPause(ctx, p.pods["n1"].id))
	require.NoError(t, p.nodes["n1"].Kill(ctx), "the fleet resumes the container, so its agent answers")
	require.ErrorContains(t, p.Inspect(ctx), "the container of n1 was paused", "the end of a pause does not hide it")
}

// hitAfterWrite is a target whose clients call hit after each write. A run waits for its clients, so it cannot end
// before a slow engine has carried out the hit.
type hitAfterWrite struct {
	*raft.Target
	hit func()
}

func (h hitAfterWrite) Dial(ctx context.Context, n node.Node) (target.Client, error) {
	client, err := h.Target.Dial(ctx, n)
	if err != nil {
		return nil, err
	}
	return hittingClient{client.(kvClient), h.hit}, nil
}

type hittingClient struct {
	kvClient
	hit func()
}

func (c hittingClient) Write(ctx context.Context, key, value string) (history.Stamp, error) {
	defer c.hit()
	return c.kvClient.Write(ctx, key, value)
}

// A run whose container is hit from outside ends at once with an error, and does not blame the server.
func TestInterferenceGivesNoVerdict(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		want string
		hit  func(e *Engine, id string) error
		kept string // what the index of the nodes' data says
	}{
		{
			want: "has ended",
			hit:  func(e *Engine, id string) error { return e.client.ContainerKill(t.Context(), id, "SIGKILL") },
			kept: "n2: the copy is incomplete",
		},
		{
			want: "was paused",
			hit:  func(e *Engine, id string) error { return e.client.ContainerPause(t.Context(), id) },
			kept: "No file was left out",
		},
	} {
		t.Run(c.want, func(t *testing.T) {
			t.Parallel()
			engine := anEngine(t)
			image, err := ownImage()
			require.NoError(t, err)
			system, err := raft.New(nil)
			require.NoError(t, err)
			f := New(engine, Config{Name: t.Name(), Agent: image, Image: image, Program: agentProgram})
			hit := sync.OnceFunc(func() {
				if assert.NoError(t, c.hit(engine, f.containerName("n2"))) {
					assert.Eventually(t, func() bool { return f.control.Err() != nil }, time.Minute, 10*time.Millisecond)
				}
			})

			outcome, err := sunder.Run(t.Context(), harness.Test{
				Target: hitAfterWrite{system, hit}, Fleet: f, Nodes: 3, Lanes: sunder.NoFaults(), Rate: 50,
				Dir: t.TempDir(),
			})
			require.ErrorContains(t, err, "the run has lost control of its nodes")
			require.ErrorContains(t, err, "the container of n2 "+c.want)
			require.Equal(t, checking.Unknown, outcome.Verdict)

			index, err := os.ReadFile(filepath.Join(outcome.Dir, history.DataDir, keptIndex))
			require.NoError(t, err)
			require.Contains(t, string(index), c.kept)
		})
	}
}

// Images of other sunder builds are removed, and this build's image is kept.
func TestCleanImages(t *testing.T) {
	engine := anEngine(t)
	defer engine.Close()
	own, err := ownImage()
	require.NoError(t, err)
	program, _, err := programs.Self(t.Context(), engine.arch(), t.TempDir(), io.Discard)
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
