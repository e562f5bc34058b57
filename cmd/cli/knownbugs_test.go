package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/child"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
)

func TestAcceptedFindings(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
		return filepath.Join(dir, name)
	}
	recorded := write("history.jsonl", `{"at":0,"process":-3,"kind":"note","f":"test","value":{"version":1,"nodes":["n1"],"checkers":["log"]}}
{"at":1,"process":-3,"kind":"note","f":"phase","value":"load"}
{"at":2,"process":-2,"kind":"note","f":"alarm","node":"n1","value":{"what":"panic","line":"panic: shutdown timed out"}}
`)
	require.Contains(t, requireExit(t, child.Invalid, "check", recorded), "finding: log/panic/panic-shutdown-timed-out\n")
	const entry = "findings:\n  - signature: log/panic/panic-shutdown-timed-out\n"
	for _, tt := range []struct {
		name, file string
		exit       int
		says       string
	}{
		{"accepted", entry + "    reason: harmless\n", child.Valid, "tolerated an accepted finding (harmless)"},
		{"saved on Windows", "\ufefffindings:\r\n  - {signature: log/panic/panic-shutdown-timed-out, reason: x}\r\n", child.Valid, "tolerated"},
		{"a prefix", "findings: [{signature: log/panic, reason: all}]", child.Invalid, "finding: log/panic/panic-shutdown"},
		{"no reason", entry, child.Usage, "accept.yaml:2: give a reason"},
		{"no signature", "findings: [{reason: why}]", child.Usage, "a finding needs its signature"},
		{"a misspelt field", entry + "    reson: harmless\n", child.Usage, `unknown field "reson"`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var output strings.Builder
			args := []string{"check", recorded, "--accept", write("accept.yaml", tt.file)}
			require.Equal(t, tt.exit, Execute(t.Context(), Default(), args, &output, &output), output.String())
			require.Contains(t, output.String(), tt.says)
		})
	}
}

// The default run has all workloads of its target that suit the flags.
func TestDefaultWorkloads(t *testing.T) {
	for flags, want := range map[string]string{
		"":                        `^kv,register,append,lease,(lock|election)$`,
		"--nemesis kill":          `^kv,register,append,lease,(lock|election)$`,
		"--nemesis clock":         `^kv,register,append$`,
		"--clients 8":             `^kv$`,
		"--keys 3":                `^register$`,
		"--workload set,register": `^set,register$`,
	} {
		f := runFlags{app: app{Catalogue: Default()}}
		cmd := f.newRun(&f)
		require.NoError(t, cmd.ParseFlags(strings.Fields("--target etcd --speed 1 --seed 1 "+flags)))
		p, err := f.plan()
		require.NoError(t, err, flags)
		require.Regexp(t, want, p.Test.About.Workload, flags)
		require.NoError(t, targetset.Close(p.Test.Target))
	}
}
