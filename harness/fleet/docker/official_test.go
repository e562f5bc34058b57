//go:build linux && integration

package docker

import (
	"archive/tar"
	"context"
	"crypto/rand"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/image"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fleet/fleettest"
	"github.com/sunder-dev/sunder/harness/internal/nodeagent"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/raft"
	"github.com/sunder-dev/sunder/targets/redis"
)

// likeOfficial makes an image that is laid out like the official images of Redis and ZooKeeper:
// /data is a volume, the working directory, and belongs to the server's user.
func likeOfficial(t *testing.T) string {
	e := anEngine(t)
	base := "sunder-test/official:" + strings.ToLower(rand.Text())
	changes := []string{"VOLUME /data", "WORKDIR /data", "EXPOSE 6379"}
	require.NoError(t, e.importLayer(t.Context(), base, "a test", changes, func(w io.Writer) error {
		layer := tar.NewWriter(w)
		if err := layer.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: "data/", Mode: 0o755, Uid: 999, Gid: 999}); err != nil {
			return err
		}
		return layer.Close()
	}))
	t.Cleanup(func() {
		defer e.Close()
		_, err := e.client.ImageRemove(context.Background(), base, image.RemoveOptions{PruneChildren: true})
		require.NoError(t, err)
	})
	return base
}

// launchAll starts three members of a target and waits until they are ready.
func launchAll(t *testing.T, f *Fleet, target target.Target) (nodes []node.Node) {
	t.Cleanup(func() { require.NoError(t, f.Close()) })
	require.NoError(t, f.Plan(t.Context(), node.Names(3), target.Ports()))
	log := &fleettest.Output{}
	for _, name := range f.order {
		n, err := f.Launch(t.Context(), target.Spec(f.Placement(name)), log)
		require.NoError(t, err)
		nodes = append(nodes, n)
	}
	for _, n := range nodes {
		require.Eventually(t, func() bool { return target.Ready(t.Context(), n) == nil }, time.Minute, 50*time.Millisecond,
			"%s is not ready: %s", n.Name(), log)
	}
	return nodes
}

func TestAnImageWhoseDataBelongsToAnotherUser(t *testing.T) {
	t.Parallel()
	own, err := ownImage()
	require.NoError(t, err)
	f := New(anEngine(t), Config{Name: t.Name(), Agent: own, Image: likeOfficial(t), Program: nodeagent.Program})
	f.Offer(capability.NodeDisk, capability.NodeFileNames)
	n := launchAll(t, f, &relativeRaft{})[0].(*dockerNode)
	pod, err := f.engine.client.ContainerInspect(t.Context(), f.pods["n1"].id)
	require.NoError(t, err)
	if f.engine.direct() {
		require.Empty(t, pod.HostConfig.PortBindings, "the ports that the image exposes are not published")
	}

	require.NoError(t, n.Kill(t.Context()))
	require.NoError(t, n.Download(t.Context(), f.DataDir("n1")))
	require.DirExists(t, f.DataDir("n1")+"/relative", "the image's working directory is on the disk that can fail")
	if f.can(capability.NodeFileNames) {
		_, err = n.LoseNames()
		require.NoError(t, err, "the agent does not keep the disk busy")
		_, err = n.LoseMetadata(1, nil)
		require.NoError(t, err)
	}
}

// relativeRaft stores its data below the working directory.
type relativeRaft struct{ raft.Target }

func (r *relativeRaft) Spec(p node.Placement) node.Spec {
	p.DataDir = "relative"
	s := r.Target.Spec(p)
	s.DataDir = containerData
	return s
}

func TestRedisBehindForwardedPorts(t *testing.T) {
	t.Parallel()
	files, err := redis.Entry().Files()
	if err != nil && os.Getenv("CI") != "true" {
		t.Skip(err)
	}
	require.NoError(t, err)
	e := anEngine(t)
	base, err := e.filesImage(t.Context(), files, io.Discard)
	require.NoError(t, err)
	own, err := ownImage()
	require.NoError(t, err)
	e.info.SecurityOptions = append(e.info.SecurityOptions, "name=rootless")
	target := &redis.Target{Flags: []string{"--appendfsync=always"}}
	nodes := launchAll(t, New(e, Config{Name: t.Name(), Agent: own, Image: base}), target)

	status, err := target.Status(t.Context(), nodes[1])
	require.NoError(t, err)
	require.Contains(t, node.Names(3), status.Leader, "the primary is known by the address that it announces")
	client, err := target.Dial(t.Context(), nodes[1])
	require.NoError(t, err)
	defer client.Close()
	_, _, err = client.(*redis.Client).Read(t.Context(), "key")
	require.NoError(t, err)
}

// Another container stands in for the one that the controller runs in.
func TestARunLeavesTheControllersContainerAsItWas(t *testing.T) {
	t.Parallel()
	e := anEngine(t)
	defer e.Close()
	ref, err := ownImage()
	require.NoError(t, err)
	made, err := e.client.ContainerCreate(t.Context(), &container.Config{
		Image: ref, Cmd: []string{"guardd", `{"listen": "127.0.0.1:7001"}`},
	}, nil, nil, nil, "")
	require.NoError(t, err)
	defer func() {
		require.NoError(t, e.client.ContainerRemove(t.Context(), made.ID, container.RemoveOptions{Force: true}))
	}()
	require.NoError(t, e.client.ContainerStart(t.Context(), made.ID, container.StartOptions{}))
	networks := func() int {
		c, err := e.client.ContainerInspect(t.Context(), made.ID)
		require.NoError(t, err)
		require.True(t, c.State.Running)
		return len(c.NetworkSettings.Networks)
	}
	p := newPods(t, 1, func(e *Engine) { e.controller.id = made.ID })
	require.Equal(t, 2, networks())
	require.NoError(t, p.Close())
	require.Equal(t, 1, networks())
	require.Zero(t, p.left(e, p.lease.run))
}
