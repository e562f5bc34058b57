//go:build linux && integration

package ssh

import (
	"debug/elf"
	"io"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
)

// foreignHosts returns hosts on which the test binary does not start.
func foreignHosts(t *testing.T) *fleet {
	t.Setenv(foreignEnv, "1")
	return localHosts(t, t.TempDir(), 2)
}

func TestAnotherCLibraryGetsAStaticAgent(t *testing.T) {
	f := foreignHosts(t)
	require.NoError(t, f.installAgent(t.Context(), runtime.GOARCH, io.Discard))
	agent, err := elf.Open(filepath.Join(f.config.Dir, f.programs[agentProgram]))
	require.NoError(t, err)
	defer agent.Close()
	require.Nil(t, agent.Section(".interp"))
	require.NoError(t, f.nodes[0].connect(t.Context()))
	require.DirExists(t, filepath.Join(f.config.Dir, f.Placement("n1").DataDir))
	require.NoDirExists(t, filepath.Join(f.config.Dir, f.Placement("n2").DataDir))
	require.NoError(t, f.Close())
}

func TestAnAgentThatCannotBeBuiltIsExplained(t *testing.T) {
	t.Chdir(t.TempDir()) // outside the source tree
	err := foreignHosts(t).installAgent(t.Context(), runtime.GOARCH, io.Discard)
	require.ErrorIs(t, err, errUnsuited)
	require.ErrorContains(t, err, `says "version GLIBC_2.34 not found"`)
	require.ErrorContains(t, err, "CGO_ENABLED=0")
}
