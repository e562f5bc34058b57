//go:build linux && integration

package remote

import (
	"debug/elf"
	"fmt"
	"io"
	"net/netip"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
)

// As an agent, the test binary fails like a program that needs another C library.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "version" {
		fmt.Fprintln(os.Stderr, "version GLIBC_2.34 not found")
		os.Exit(1)
	}
	os.Exit(m.Run())
}

// awkwardHosts returns two hosts that are local shells. They share a directory, and print half a line at login.
func awkwardHosts(t *testing.T) *fleet {
	return newFleet(&hostsFile{
		SSH:   []string{"sh", "-c", `printf welcome; for last; do :; done; eval "$last"`, "ssh"},
		Hosts: []host{{"a", netip.MustParseAddr("127.0.0.2")}, {"b", netip.MustParseAddr("127.0.0.3")}},
		Dir:   t.TempDir(), Port: uint16(1024 + os.Getpid()%30000),
	}, 2, false)
}

func TestAnotherCLibraryGetsAStaticAgent(t *testing.T) {
	f := awkwardHosts(t)
	require.NoError(t, f.installAgent(t.Context(), runtime.GOARCH, io.Discard))
	agent, err := elf.Open(filepath.Join(f.file.Dir, f.programs[agentProgram]))
	require.NoError(t, err)
	defer agent.Close()
	require.Nil(t, agent.Section(".interp"))
	require.NoError(t, f.nodes[0].connect(t.Context()))
	require.DirExists(t, filepath.Join(f.file.Dir, f.Placement("n1").DataDir))
	require.NoDirExists(t, filepath.Join(f.file.Dir, f.Placement("n2").DataDir))
	require.NoError(t, f.Close())
}

func TestAnAgentThatCannotBeBuiltIsExplained(t *testing.T) {
	t.Chdir(t.TempDir()) // outside the source tree
	err := awkwardHosts(t).installAgent(t.Context(), runtime.GOARCH, io.Discard)
	require.ErrorIs(t, err, errUnsuited)
	require.ErrorContains(t, err, `says "version GLIBC_2.34 not found"`)
	require.ErrorContains(t, err, "CGO_ENABLED=0")
}
