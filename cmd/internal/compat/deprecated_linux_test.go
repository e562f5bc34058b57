//go:build integration

//nolint:staticcheck // These tests use the deprecated API as a program written for 61f98e7 does.
package compat_test

import (
	"net/netip"
	"os"
	"os/exec"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/fleet"
	"github.com/sunder-dev/sunder/harness/fleet/agent"
)

// skipOutsideCI skips a test that this machine cannot run. CI must be able to.
func skipOutsideCI(t *testing.T, err error) {
	if err != nil && os.Getenv("CI") == "" {
		t.Skip(err)
	}
	require.NoError(t, err)
}

// The test runs itself again in a network namespace of its own, to leave the machine's packet rules alone.
func TestDeprecatedFirewall(t *testing.T) {
	const inside = "SUNDER_TEST_IN_NAMESPACE"
	if os.Getenv(inside) == "" {
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
		cmd.Env, cmd.Stdout = append(os.Environ(), inside+"=1"), t.Output()
		cmd.SysProcAttr = &syscall.SysProcAttr{
			Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWNET,
			UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}},
		}
		skipOutsideCI(t, cmd.Start())
		require.NoError(t, cmd.Wait())
		return
	}
	probed := agent.Probe()
	require.Len(t, probed, 3)
	require.Equal(t, agent.Capability{Name: agent.NFTables}, probed[0])
	require.Equal(t, []string{agent.Loss, agent.NFQueue}, []string{probed[1].Name, probed[2].Name})

	peer := netip.MustParseAddr("127.0.0.2")
	firewall, err := agent.NewFirewall([]netip.Addr{peer})
	require.NoError(t, err)
	require.NoError(t, firewall.Set(map[netip.Addr]harness.Impairment{peer: {Drop: true}}))
	traffic, err := firewall.Traffic()
	require.NoError(t, err)
	require.Contains(t, traffic, peer)
}

func TestDeprecatedDockerFleet(t *testing.T) {
	engine, err := fleet.Connect(t.Context())
	skipOutsideCI(t, err)
	defer engine.Close()
	require.NotEmpty(t, engine.Facts().Version)
	f := fleet.NewDocker(engine, fleet.DockerConfig{Name: "deprecated"})
	require.Equal(t, "deprecated", f.Name)
	require.NoError(t, f.Close())
}
