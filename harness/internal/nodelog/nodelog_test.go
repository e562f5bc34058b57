package nodelog

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/secret"
)

// A node's log file stops growing at its limit, but later lines are still parsed.
func TestNodeLogsAreBounded(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "logs")
	logs, err := Create(dir, []string{"n1"})
	require.NoError(t, err)
	logs["n1"].room = 2 * len("2026-12-20T02:15:32.120Z 1234\n")
	heard := 0
	w := &Tap{Writer: logs["n1"], OnLine: func(line []byte) { heard++ }}
	for range 5 {
		n, err := w.Write([]byte("1234\n"))
		require.NoError(t, err)
		require.Equal(t, 5, n)
	}
	require.NoError(t, logs.Close())
	kept, err := os.ReadFile(filepath.Join(dir, "n1.log"))
	require.NoError(t, err)
	require.Regexp(t, `^\S+Z 1234\n\S+Z 1234\n\n\(sunder keeps no more than`, string(kept))
	require.Equal(t, 1, strings.Count(string(kept), "sunder keeps"))
	require.Equal(t, 5, heard)
}

// A timestamp is added to lines that lack one, but not to the continuation of a partial line.
func TestLinesHaveATime(t *testing.T) {
	dir := t.TempDir()
	logs, err := Create(dir, []string{"n1"})
	require.NoError(t, err)
	for _, part := range []string{"serv", "ing\n\n2026/12/20 02:15:32 by Go's log\n", `{"ts":"2026-12-20T02:15:32.1Z"}` + "\n", "end"} {
		_, err := logs["n1"].Write([]byte(part))
		require.NoError(t, err)
	}
	require.NoError(t, logs.Close())
	kept, err := os.ReadFile(filepath.Join(dir, "n1.log"))
	require.NoError(t, err)
	now := `\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z `
	require.Regexp(t, "^"+now+"serving\n\n"+now+"2026/12/20 02:15:32 by Go's log\n"+`{"ts":"2026-12-20T02:15:32.1Z"}`+"\n"+now+"end$", string(kept))
}

// The last lines of a log of any size are available, as printable text.
func TestLastLines(t *testing.T) {
	logs, err := Create(t.TempDir(), []string{"n1"})
	require.NoError(t, err)
	defer func() { require.NoError(t, logs.Close()) }()
	l := logs["n1"]
	require.Empty(t, l.Last())
	for i := range 3000 {
		_, err := fmt.Fprintf(l, "line %d\n\n", i)
		require.NoError(t, err)
	}
	_, err = l.Write([]byte("panic: \xff, and no newline"))
	require.NoError(t, err)
	require.Equal(t, []string{"line 2996", "line 2997", "line 2998", "line 2999", "panic: \ufffd, and no newline"}, l.Last())
	_, err = l.Write([]byte(strings.Repeat("x", 1<<20)))
	require.NoError(t, err)
	require.Len(t, l.Last(), 1)
	require.Len(t, []rune(l.Last()[0]), MaxQuoted)
}

func TestTapCutsLines(t *testing.T) {
	var out bytes.Buffer
	var lines []string
	w := &Tap{Writer: &out, OnLine: func(line []byte) { lines = append(lines, string(line)) }}
	for _, part := range []string{"on", "e\ntwo\nthr", "", "ee\n\nunfinished"} {
		n, err := w.Write([]byte(part))
		require.NoError(t, err)
		require.Equal(t, len(part), n)
	}
	require.Equal(t, []string{"one", "two", "three", ""}, lines)
	require.Equal(t, "one\ntwo\nthree\n\nunfinished", out.String())

	// An unterminated line uses bounded memory.
	for range 100 {
		_, err := w.Write(bytes.Repeat([]byte("x"), 10_000))
		require.NoError(t, err)
	}
	require.LessOrEqual(t, len(w.line), maxTappedLine)
}

func TestASecretIsMaskedAcrossWrites(t *testing.T) {
	secret.Add("made-up-secret")
	dir := t.TempDir()
	files, err := Create(dir, []string{"n1"})
	require.NoError(t, err)
	for _, part := range []string{"got made-up", "-secret\nand made-up-secret"} {
		_, err := files["n1"].Write([]byte(part))
		require.NoError(t, err)
	}
	require.Equal(t, []string{"got [secret]", "and [secret]"}, files["n1"].Last())
	require.NoError(t, files.Close())

	text, err := os.ReadFile(filepath.Join(dir, "n1.log"))
	require.NoError(t, err)
	require.Regexp(t, `^\S+ got \[secret\]\n\S+ and \[secret\]$`, string(text))
}
