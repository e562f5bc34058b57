//go:build integration

package netns

import (
	"io"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/cluster"
	"github.com/sunder-dev/sunder/harness/fleet/fleettest"
	"github.com/sunder-dev/sunder/harness/internal/disk"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/raft"
)

// launch launches a cluster of the built-in Raft and waits until it serves.
func launch(t *testing.T, nodes int) (*cluster.Cluster, *Fleet) {
	target, err := raft.New(nil)
	require.NoError(t, err)
	f := New(t.TempDir(), os.Args[0])
	c := cluster.New(target, f, node.Names(nodes), func(string) {})
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	require.NoError(t, c.Launch(t.Context(), 1, func(string) io.Writer { return io.Discard }))
	require.NoError(t, c.Serving(t.Context()))
	return c, f
}

func TestFleet(t *testing.T) {
	fleettest.Test(t, fleettest.Config{New: func() (node.Fleet, target.Target, error) {
		target, err := raft.New(nil)
		return New(t.TempDir(), os.Args[0]), target, err
	}})
}

// The fleet also passes the conformance suite with fault-injecting disks.
func TestFleetWithDisks(t *testing.T) {
	if err := disk.Try(); err != nil && os.Getenv("CI") == "" {
		t.Skip(err)
	}
	fleettest.Test(t, fleettest.Config{New: func() (node.Fleet, target.Target, error) {
		target, err := raft.New(nil)
		f := New(t.TempDir(), os.Args[0])
		f.Offer(capabilities()...)
		require.Contains(t, f.Can(), capability.NodeDisk)
		return f, target, err
	}, NewForStub: func() (node.Fleet, error) {
		other := filepath.Join(t.TempDir(), "other")
		self, err := os.Executable()
		require.NoError(t, err)
		f := New(t.TempDir(), self)
		f.Offer(capabilities()...)
		f.Stock(map[string]string{fleettest.OtherVersion: other})
		return f, os.Symlink(self, other)
	}})
}

// Two fleets of one controller have separate networks.
func TestFleetsSideBySide(t *testing.T) {
	_, a := launch(t, 3)
	_, b := launch(t, 3)
	require.NotEqual(t, a.Placement("n1").Members[0], b.Placement("n1").Members[0])
	many := New(t.TempDir(), os.Args[0])
	defer func() { require.NoError(t, many.Close()) }()
	require.NoError(t, many.Plan(t.Context(), node.Names(9), []string{"peer"}))
}

// A cut and its counters survive a restart of the node.
func TestRulesOutliveTheNode(t *testing.T) {
	c, f := launch(t, 3)
	l := node.Link{From: "n1", To: "n3"}
	require.NoError(t, f.Shape(t.Context(), map[node.Link]node.Impairment{l: {Drop: true}}))
	count := func() node.Traffic {
		require.NoError(t, f.Probe(t.Context(), []node.Link{l}))
		seen, err := f.Traffic(t.Context(), []node.Link{l})
		require.NoError(t, err)
		return seen[l]
	}
	require.Eventually(t, func() bool { return count().Dropped > 0 }, 10*time.Second, time.Millisecond)
	n := c.Node("n3")
	require.NoError(t, n.Kill(t.Context()))
	between := count()
	require.NoError(t, n.Start(t.Context()))
	require.Eventually(t, func() bool { return count().Dropped > between.Dropped }, 10*time.Second, time.Millisecond)
	require.Equal(t, between.Passed, count().Passed)
}

// A node can start while unplugged, and serves once it is plugged in.
func TestStartedWhileUnplugged(t *testing.T) {
	c, _ := launch(t, 3)
	n := c.Node("n2")
	require.NoError(t, n.(node.Unplugger).Unplug(t.Context()))
	require.NoError(t, n.Kill(t.Context()))
	require.NoError(t, n.Start(t.Context()))
	d := net.Dialer{Timeout: 300 * time.Millisecond}
	_, err := d.DialContext(t.Context(), "tcp", n.Addr("client"))
	require.Error(t, err)
	require.NoError(t, n.(node.Unplugger).Plug(t.Context()))
	target, err := raft.New(nil)
	require.NoError(t, err)
	require.Eventually(t, func() bool { return target.Ready(t.Context(), n) == nil }, 20*time.Second, 5*time.Millisecond)
}
