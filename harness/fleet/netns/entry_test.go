package netns

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

// Faults that need sunder's instrumented build are not offered for a program built elsewhere.
func TestFaultsSupportedByPrograms(t *testing.T) {
	c := provider.Config{Faults: []capability.Name{capability.NodeClock, capability.NodeDisk, capability.NodeFailpoint}}
	bears := wanted(c, map[string]string{"program_from": "built from go.etcd.io/etcd/server/v3"})
	require.Equal(t, []capability.Name{capability.NodeClock, capability.NodeDisk, capability.NodeFailpoint}, bears)
	for _, from := range []string{fromFlag, fromPath} {
		facts := map[string]string{"program_from": "built from go.etcd.io/etcd/server/v3", "program_from_v3.5.0": from}
		require.Equal(t, []capability.Name{capability.NodeDisk}, wanted(c, facts))
	}
}

// The first build may have been that of another command, whose output nobody reads again.
func TestEachRunRepeatsTheWarningsOfItsBuild(t *testing.T) {
	goCache, err := exec.Command("go", "env", "GOCACHE").Output()
	require.NoError(t, err)
	t.Setenv("GOCACHE", strings.TrimSpace(string(goCache)))
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	dir := t.TempDir()
	for name, text := range map[string]string{"go.mod": "module kv\ngo 1.24\n", "main.go": "package main\nfunc main() {}"} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	recipe := programs.Recipe{Name: "kv", Checkout: &programs.Checkout{Dir: dir}}
	entry := target.Entry{Recipe: func(string) programs.Recipe { return recipe }}
	for range 2 {
		var output strings.Builder
		require.NoError(t, new(options).Prepare(t.Context(), provider.Config{Target: entry, Say: &output}))
		require.Equal(t, 1, strings.Count(output.String(), "warning: kv has no failpoints"), output.String())
	}
}
