//go:build linux && release

package cli

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
)

func TestChangeSuitePassesInTime(t *testing.T) {
	needNamespaces(t, "etcd", "etcd@v3.6.16")
	out := t.TempDir()
	start := time.Now()
	code, stdout, stderr := inOwnProcess(t, "suite", changeSuite(t, "etcd"), "-o", out)
	require.Equal(t, child.Valid, code, "%s%s", stdout, stderr)
	require.LessOrEqual(t, time.Since(start), changeSuiteLimit)
}

func TestChangeSuiteBlamesUnsafeNoFsync(t *testing.T) {
	needNamespaces(t, "etcd")
	suite, err := filepath.Abs(changeSuite(t, "etcd"))
	require.NoError(t, err)
	unsafe := string(storedBytes(t, "etcd.yaml")) + "unsafe-no-fsync: true\n"
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("etcd.yaml", []byte(unsafe), 0o644))

	code, stdout, stderr := inOwnProcess(t, "suite", suite, "--only", "power-failure", "-o", "out")
	require.Equal(t, child.Invalid, code, "%s%s", stdout, stderr)
	require.Contains(t, string(storedBytes(t, "out", "summary.md")), "unsafe-no-fsync")
}
