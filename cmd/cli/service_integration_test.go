//go:build integration

package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
)

// editedService copies the tutorial's service, replaces a text in one of its files, and returns its target file.
func editedService(t *testing.T, file, old, replacement string) string {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS("../../docs/examples/hashicorp-raft")))
	text := string(storedBytes(t, dir, file))
	require.Contains(t, text, old)
	require.NoError(t, os.WriteFile(filepath.Join(dir, file), []byte(strings.Replace(text, old, replacement, 1)), 0o644))
	return filepath.Join(dir, "kv.yaml")
}

// The tutorial's mistake shows only in deleted keys, at a leader that has installed a snapshot.
func TestARestoreThatMergesIsFound(t *testing.T) {
	file := editedService(t, "fsm.go", "f.data = data", "maps.Copy(f.data, data)")
	stdout, _ := untilFound(t, "run", "--target", file, "--seed", "1", "-o", t.TempDir())
	require.Contains(t, resultsOf(t, stdout).Summary.Violated, "linear")
}

func TestDoctorShowsAWrongRequestOfAnOperator(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir()) // the logs of a failed trial stay
	file := editedService(t, "kv.yaml", "/transfer?", "/handover?")
	code, stdout, stderr := typed(t, "doctor", "--target", file)
	require.Equal(t, child.Usage, code, "%s%s", stdout, stderr)
	require.Regexp(t, `(?s)ok +delete at .*ok +snapshot at .*ok +add at .*no +transfer at n\d: 404`, stdout)
}
