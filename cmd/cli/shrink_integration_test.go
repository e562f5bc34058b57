//go:build integration

package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/bugreport"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
)

// A violation that needs no faults and little load shrinks to a minimal run.
func TestARunIsShrunk(t *testing.T) {
	clitest.Parallel(t)
	stdout, _ := untilFound(t, short(t, "--bug", "cas-unchecked", "--nemesis", "none", "--seed", "3", "--keys", "1", "--clients", "2")...)
	dir := filepath.Dir(lastLine(stdout))
	out := filepath.Join(t.TempDir(), "shrunk")
	code, stdout, stderr := typed(t, "shrink", dir, "-o", out, "--tries", "1")
	require.Equal(t, child.Valid, code, "%s%s", stdout, stderr)
	command, text, _ := strings.Cut(stdout, "\n")
	require.Subset(t, strings.Fields(command), []string{"--bug=cas-unchecked", "--nodes=3", "--seed=3"})
	require.Contains(t, text, "sunder repeat "+filepath.Join(out, reproducer.File)+" --target raft\n")
	r, err := reproducer.Read(filepath.Join(out, reproducer.File))
	require.NoError(t, err)
	require.Positive(t, r.Rate.Hits)
	require.FileExists(t, filepath.Join(out, bugreport.File))
	require.FileExists(t, filepath.Join(out, "index.html"))

	path := writeFile(t, "history.jsonl", staleJSONL)
	code, _, stderr = typed(t, "shrink", path)
	require.Equal(t, child.Usage, code)
	require.Contains(t, stderr, "was not made by 'sunder run'")
	path = writeFile(t, "history.jsonl", `{"at":0,"process":-3,"kind":"note","f":"test","value":{"version":1,"target":"raft"}}`+"\n"+staleJSONL)
	code, _, stderr = typed(t, "shrink", path)
	require.Equal(t, child.Usage, code)
	require.Contains(t, stderr, "was not made by 'sunder run'")
	code, _, stderr = typed(t, "shrink", dir, "--need", "4")
	require.Equal(t, child.Usage, code)
	require.Contains(t, stderr, "--need must be from 1 to --tries (3)")
}
