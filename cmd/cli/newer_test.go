package cli

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/reports/server"
)

// Each of these files has a field that this sunder does not know, or one of another type.
const (
	newerHistory = `{"at":0,"novel":1,"process":-3,"kind":"note","f":"test","value":{"novel":1,"version":99}}` + "\n"
	newerJSON    = `{"novel":1,"version":99,"schema":99,"summary":1,"runs":1,"nodes":1,"open":1}`
	newerYAML    = "novel: 1\nversion: 99\n"
)

func TestNewerFilesAreRefused(t *testing.T) {
	run := storedPath("run/register-invalid")
	for _, c := range []struct{ file, text, commands string }{
		{"new/history.jsonl", newerHistory, "check new; check new/history.jsonl; report new; export new -o out.edn; " +
			"repeat new; shrink new; run --schedule new"},
		{"run/results.json", newerJSON, "report run; compare run other; compare other run"},
		{"run/test.json", newerJSON, "heal run"},
		{"run/schedule.json", newerJSON, "run --schedule run"},
		{"schedule.yaml", newerYAML, "run --schedule schedule.yaml"},
		{"reproducer.yaml", newerYAML + "finding: linear\n", "repeat reproducer.yaml; run --schedule reproducer.yaml"},
		{"new/score.json", newerJSON, "score -o new; score -o new --list; score -o out --list new; " +
			"score -o out --baseline new; score -o out --attempts ."},
		{"suite.yaml", newerYAML, "suite suite.yaml"},
		{"target.yaml", newerYAML, "run --target ./target.yaml"},
		{"accept.yaml", newerYAML, "check run --accept accept.yaml"},
		{"hosts.yaml", newerYAML, "run --dry-run --target etcd --hosts hosts.yaml"},
		{"attach.yaml", newerYAML, "run --dry-run --target etcd --attach attach.yaml; heal attach.yaml"},
		{"sunder.yaml", newerYAML, "check run"},
	} {
		for command := range strings.SplitSeq(c.commands, "; ") {
			t.Run(c.file+" "+command, func(t *testing.T) {
				t.Chdir(t.TempDir())
				if !strings.HasPrefix(c.file, "new/") {
					require.NoError(t, os.CopyFS("run", os.DirFS(run)))
					require.NoError(t, os.CopyFS("other", os.DirFS(run)))
				}
				requireRefusal(t, child.Usage, c.file, c.text, command)
			})
		}
	}
}

// requireRefusal writes a file, and checks that a command asks for an upgrade and leaves the file's directory alone.
func requireRefusal(t *testing.T, exit int, file, text, command string) {
	t.Helper()
	require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o755))
	require.NoError(t, os.WriteFile(file, []byte(text), 0o644))

	code, stdout, stderr := typed(t, strings.Fields(command)...)

	require.Equal(t, exit, code, stdout+stderr)
	require.Regexp(t, `format version 99, but .* upgrade sunder`, stderr)
	require.NotRegexp(t, `novel|damaged`, stdout+stderr)
	require.Equal(t, text, string(storedBytes(t, file)))
	require.NoFileExists(t, file+".damaged")
}

func TestANewerJournalIsRefused(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("HOME", t.TempDir())
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	member := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		t.Error("the cluster was contacted")
	}))
	defer member.Close()
	file := fmt.Appendf(nil, "cluster: c1\nnodes: {n1: {client: %q}}", member.URL)
	require.NoError(t, os.WriteFile("attach.yaml", file, 0o644))

	config, err := os.UserConfigDir()
	require.NoError(t, err)
	journal := filepath.Join(config, "sunder", "journals", fmt.Sprintf("%.8x.json", sha256.Sum256([]byte("c1"))))
	requireRefusal(t, child.Error, journal, newerJSON, "heal attach.yaml")
}

// A directory of runs stays usable, and its index names the run that cannot be read.
func TestANewerRunAmongOthers(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.CopyFS("old", os.DirFS(storedPath("run/register-valid"))))
	require.NoError(t, os.Mkdir("new", 0o755))
	require.NoError(t, os.WriteFile("new/results.json", []byte(newerJSON), 0o644))
	require.NoError(t, os.WriteFile("new/history.jsonl", []byte(newerHistory), 0o644))

	requireExit(t, child.Valid, "report", ".")
	require.Contains(t, string(storedBytes(t, "index.html")), "upgrade sunder")

	handler, err := server.Server{Dir: ".", Token: "token"}.Handler()
	require.NoError(t, err)
	for _, path := range []string{"/index.html", "/api/runs/new/events"} {
		request := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://127.0.0.1"+path, nil)
		request.Header.Set("X-Sunder-Token", "token")
		answer := httptest.NewRecorder()
		handler.ServeHTTP(answer, request)
		require.Contains(t, answer.Body.String(), "upgrade sunder", path)
	}
	require.Equal(t, newerJSON, string(storedBytes(t, "new/results.json")))     //nolint:testifylint // byte for byte
	require.Equal(t, newerHistory, string(storedBytes(t, "new/history.jsonl"))) //nolint:testifylint // byte for byte
}

func TestFilesMayStateTheirVersion(t *testing.T) {
	run := storedPath("run/register-valid")
	t.Chdir(t.TempDir())
	for file, text := range map[string]string{
		"sunder.yaml": "version: 1\n",
		"accept.yaml": "version: 1\nfindings: []\n",
		"suite.yaml":  "runs: [{target: raft}]\nversion: 1\n",
		"wrong.yaml":  "runs: [{target: raft}]\nversion: v3.6.16\n",
	} {
		require.NoError(t, os.WriteFile(file, []byte(text), 0o644))
	}
	requireExit(t, child.Valid, "check", run, "--accept", "accept.yaml")
	requireExit(t, child.Valid, "suite", "--list", "suite.yaml")

	code, _, stderr := typed(t, "suite", "--list", "wrong.yaml")
	require.Equal(t, child.Usage, code)
	require.Contains(t, stderr, "wrong.yaml:2:10: version: expected the version of the file's format, which is 1")
}
