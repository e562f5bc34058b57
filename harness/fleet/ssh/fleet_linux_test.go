package ssh

import (
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fleet/fleettest"
	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/raft"
)

// foreignEnv makes the test binary fail like a program that needs another C library.
const foreignEnv = "SSH_TEST_FOREIGN"

// The test binary is also the agent, its guard and the node.
func TestMain(m *testing.M) {
	if os.Getenv(foreignEnv) != "" {
		fmt.Fprintln(os.Stderr, "version GLIBC_2.34 not found")
		os.Exit(1)
	}
	ServeIfAgent()
	raft.ServeIfNode()
	fleettest.ServeIfStub()
	os.Setenv("GORACE", "halt_on_error=1 atexit_sleep_ms=0") // a race in an agent fails its test
	os.Exit(m.Run())
}

// localHosts returns hosts that are shells behind a pipe. They share a directory, and print half a line at login.
func localHosts(t *testing.T, dir string, nodes int) *fleet {
	c := Config{Dir: dir, Command: []string{"sh", "-c", `printf welcome; for last; do :; done; eval "$last"`, "ssh"}}
	for i, name := range node.Names(nodes) {
		c.Hosts = append(c.Hosts, Host{name, netip.AddrFrom4([4]byte{127, 22, 0, byte(i + 1)})})
	}
	f := newFleet(c, nodes, []capability.Name{capability.NodeClock, capability.NodeFailpoint})
	f.copies = t.TempDir()
	for i, n := range f.nodes { // an agent locks its port for the whole machine
		n.port = uint16(10000 + (os.Getpid()%900*3+i)*ports)
	}
	t.Cleanup(func() { require.NoError(t, f.Close()) })
	return f
}

func (f *fleet) connectAll(t *testing.T) error {
	return f.each(func(n *hostNode) error { return n.connect(t.Context()) })
}

func TestOverPipes(t *testing.T) {
	dir := t.TempDir()
	installed := localHosts(t, dir, 3)
	require.NoError(t, installed.installAgent(t.Context(), runtime.GOARCH, io.Discard))
	hosts := func(t *testing.T, nodes int) *fleet {
		f := localHosts(t, dir, nodes)
		f.programs, f.program = installed.programs, installed.programs[agentProgram]
		return f
	}
	noData := func() bool {
		left, err := filepath.Glob(filepath.Join(dir, "data-*"))
		return err == nil && len(left) == 0
	}
	t.Run("conformance", func(t *testing.T) {
		fleettest.Test(t, fleettest.Config{Reuse: true, New: func() (node.Fleet, target.Target, error) {
			f := hosts(t, 3)
			target, err := raft.New(map[string]string{"heartbeat": "20ms", "election-timeout": "100ms"})
			return f, target, errors.Join(err, f.connectAll(t)) // without links, which need root
		}, NewForStub: func() (node.Fleet, error) {
			f := hosts(t, 2)
			f.programs[fleettest.OtherVersion] = "./" + f.program
			return f, f.connectAll(t)
		}})
		require.True(t, noData())
	})
	t.Run("links without cuts", func(t *testing.T) {
		f, l := hosts(t, 2), node.Link{From: "n1", To: "n2"}
		require.NoError(t, f.Shape(t.Context(), map[node.Link]node.Impairment{l: {}}))
		require.ErrorIs(t, f.Probe(t.Context(), l.Both()), capability.ErrUnsupported)
		_, err := f.Traffic(t.Context(), l.Both())
		require.ErrorIs(t, err, capability.ErrUnsupported)
	})
	t.Run("a port serves one run", func(t *testing.T) {
		require.NoError(t, hosts(t, 1).connectAll(t))
		require.ErrorContains(t, hosts(t, 1).connectAll(t), syscall.EADDRINUSE.Error()) // net/rpc passes only text
		require.False(t, noData())
	})
	t.Run("a killed agent", func(t *testing.T) {
		f := hosts(t, 1)
		require.NoError(t, f.connectAll(t))
		f.nodes[0].agent.session.kill()
		require.Eventually(t, func() bool { return f.Inspect(t.Context()) != nil }, lease, 10*time.Millisecond)
		require.Eventually(t, noData, lease, 10*time.Millisecond, "the guard cleans up")
	})
}

func TestOpenRefuses(t *testing.T) {
	c := localHosts(t, t.TempDir(), 1).config
	_, err := Open(t.Context(), c, "", false)
	require.ErrorContains(t, err, c.Hosts[0].Address.String(), "other hosts cannot reach a loopback address")
	defer servesAgents.Store(servesAgents.Swap(false))
	_, err = Open(t.Context(), c, "", false)
	require.ErrorIs(t, err, errNoAgent)
}

func TestClocksAndFailpointsNeedARequestAndABuiltProgram(t *testing.T) {
	lacks := func(faults []capability.Name, program string) []capability.Name {
		f := newFleet(Config{}, 0, wanted(provider.Config{Faults: faults}, map[string]string{"v1": program}))
		return capability.Missing(capabilities, f.Can())
	}
	require.Empty(t, lacks(capabilities, ""))
	require.ElementsMatch(t, onRequest, lacks(nil, ""))
	require.ElementsMatch(t, []capability.Name{capability.NodeClock, capability.NodeFailpoint}, lacks(capabilities, "own"))
}

func TestFailpointsAreInThePrivateDirectory(t *testing.T) {
	r := role{Address: netip.MustParseAddr("192.0.2.9"), Port: defaultPort}
	require.Equal(t, r.scratchDir()+"/failpoints", r.failpoints())
}
