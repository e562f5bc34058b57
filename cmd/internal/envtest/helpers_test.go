//go:build linux && (integration || release || environments)

package envtest

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/cli"
	"github.com/sunder-dev/sunder/harness/fleet/netns"
)

const root = "../../.."

// The test binary is also the sunder command when its first argument is a subcommand.
func TestMain(m *testing.M) {
	netns.Arrive()
	if len(os.Args) > 1 && !strings.HasPrefix(os.Args[1], "-") {
		cli.Main(cli.Default())
		return
	}
	os.Unsetenv("COLUMNS")        // which would wrap the lines that tests look for
	os.Unsetenv("GITHUB_ACTIONS") // with which the planted failures would become annotations of the job
	m.Run()
}

// requireExit runs a command line in this process, and returns its standard output.
func requireExit(t *testing.T, want int, args ...string) string {
	t.Helper()
	var stdout, stderr bytes.Buffer
	code := cli.Execute(t.Context(), cli.Default(), args, &stdout, &stderr)
	require.Equal(t, want, code, "%v: %s%s", args, &stdout, &stderr)
	return stdout.String()
}

func storedBytes(t *testing.T, path ...string) []byte {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(path...))
	require.NoError(t, err)
	return content
}

// writeFile returns the path of a new file in a directory of its own.
func writeFile(t *testing.T, name, text string) string {
	path := filepath.Join(t.TempDir(), name)
	require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
	return path
}
