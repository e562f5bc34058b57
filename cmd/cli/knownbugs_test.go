package cli

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/precondition"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
)

func TestAcceptedFindings(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
		return filepath.Join(dir, name)
	}
	recorded := write("history.jsonl", `{"at":0,"process":-3,"kind":"note","f":"test","value":{"version":1,"target":"db@v1.2.0","nodes":["n1"],"checkers":["log"]}}
{"at":1,"process":-3,"kind":"note","f":"phase","value":"load"}
{"at":2,"process":-2,"kind":"note","f":"alarm","node":"n1","value":{"what":"panic","line":"panic: shutdown timed out"}}
`)
	require.Contains(t, requireExit(t, child.Invalid, "check", recorded), "finding: log/panic/panic-shutdown-timed-out\n")
	const entry = "findings:\n  - signature: log/panic/panic-shutdown-timed-out\n"
	const reason = "    reason: x\n"
	for _, tt := range []struct {
		name, file string
		exit       int
		says       string
	}{
		{"accepted", entry + "    reason: harmless\n", child.Valid, "which you have accepted: harmless"},
		{"saved on Windows", "\ufefffindings:\r\n  - {signature: log/panic/panic-shutdown-timed-out, reason: x}\r\n", child.Valid, "INVALID"},
		{"a prefix", "findings: [{signature: log/panic, reason: all}]", child.Invalid, "finding: log/panic/panic-shutdown"},
		{"with an ID", entry + reason + "    id: OPS-1\n    last_seen: v1.1.0\n", child.Valid, "OPS-1, x; it is still there in v1.2.0"},
		{"several signatures", "findings: [{signatures: [log/panic/a, log/panic/panic-shutdown-timed-out], reason: x}]", child.Valid, "1 time: "},
		{"its target", entry + reason + "    target: db\n    since: v1.2.0\n", child.Valid, "INVALID"},
		{"another target", entry + reason + "    target: etcd\n", child.Invalid, "only for another target"},
		{"fixed", entry + reason + "    fixed: [v1.2.0]\n", child.Invalid, "finding: "},
		{"within its bound", entry + reason + "    at_most: 1\n", child.Valid, "INVALID"},
		{"beyond its bound", entry + reason + "    at_most: 0\n", child.Invalid, "but its bound is 0"},
		{"beyond its episodes", entry + reason + "    at_most_episodes: 0\n", child.Invalid, "1 episode in 0 faults"},
		{"without its precondition", entry + reason + "    when: second-snapshot\n", child.Invalid, "only with the precondition"},
		{"a wrong bound", entry + reason + "    at_most: few\n", child.Usage, "a bound is a count"},
		{"a wrong version", entry + reason + "    since: 1.2\n", child.Usage, "name a release as in"},
		{"fixed before it came", entry + reason + "    since: v2.0.0\n    fixed: [v1.0.0]\n", child.Usage, "releases after since"},
		{"a wrong precondition", entry + reason + "    when: restart\n", child.Usage, "unknown precondition"},
		{"no reason", entry, child.Usage, "accept.yaml:2: give a reason"},
		{"no signature", "findings: [{reason: why}]", child.Usage, "a finding needs its signature"},
		{"a misspelt field", entry + "    reson: harmless\n", child.Usage, `unknown field "reson"`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var output strings.Builder
			args := []string{"check", recorded, "--verbose", "--accept", write("accept.yaml", tt.file)}
			require.Equal(t, tt.exit, Execute(t.Context(), Default(), args, &output, &output), output.String())
			require.Contains(t, output.String(), tt.says)
		})
	}

	// The short summary names an accepted finding by its signature, and by its ID if it has one.
	for id, want := range map[string]string{"": "x", "    id: OPS-1\n": "OPS-1, x"} {
		summary := requireExit(t, child.Valid, "check", recorded, "--accept", write("accept.yaml", entry+reason+id))
		require.Regexp(t, `(?m)^known bug .* log/panic/panic-shutdown-timed-out, .*: `+want+`$`, summary)
	}

	named := write("accept.yaml", entry+reason+"    id: OPS-1\n")
	requireExit(t, child.Invalid, "check", recorded, "--accept", named, "--known-bugs", "fail:etcd#22209,OPS-1")
	requireExit(t, child.Valid, "check", recorded, "--accept", named, "--known-bugs", "fail:etcd#22209")
	requireExit(t, child.Usage, "check", recorded, "--accept", named, "--known-bugs", "fail:OPS-2")
	requireExit(t, child.Usage, "run", "--dry-run", "--known-bugs", "fail:etcd#1")
}

// A release called this history valid.
func TestAKnownBugMakesARunInvalid(t *testing.T) {
	recorded := filepath.Join(t.TempDir(), "history.jsonl")
	require.NoError(t, os.WriteFile(recorded, []byte(`{"at":0,"process":-3,"kind":"note","f":"test","value":{"version":1,"target":"db@v1.2.0","nodes":["n1"],"checkers":["log"],"known_bugs":[{"id":"db#1","ref":"db#1","about":"a member crashes as it stops","signatures":["log/panic/panic-oh"],"narrow":true,"tolerated":true}]}}
{"at":1,"process":-3,"kind":"note","f":"phase","value":"load"}
{"at":2,"process":-2,"kind":"note","f":"alarm","node":"n1","value":{"what":"panic","line":"panic: oh"}}
`), 0o600))
	for mode, exit := range map[string]int{"name": child.Invalid, "tolerate": child.Valid, "fail:etcd#22209": child.Valid} {
		summary := requireExit(t, exit, "check", recorded, "--known-bugs", mode)
		require.Contains(t, summary, "1 time: a member crashes as it stops; upstream has this bug (db#1)")
		require.Regexp(t, `(?m)^INVALID`, summary)
		require.Contains(t, requireExit(t, exit, "check", recorded, "--known-bugs", mode, "--format", "json"), `"verdict": "invalid"`)
	}
	requireExit(t, child.Invalid, "check", recorded)
	require.Contains(t, requireExit(t, child.Invalid, "check", recorded, "--known-bugs", "fail"), "this matches db#1")
}

// A bug whose signature or precondition no finding can have would never be recognized.
func TestTheRecordsOfKnownBugs(t *testing.T) {
	a := app{Catalogue: Default()}
	require.NotEmpty(t, a.targets().KnownBugs())
	for _, b := range a.targets().KnownBugs() {
		for _, signature := range b.Signatures {
			_, err := a.Checkers.CheckSignature(signature)
			require.NoError(t, err, b)
		}
		_, err := b.AtMost.Limit(0, 0)
		require.NoError(t, err, b)
		_, err = b.AtMostEpisodes.Limit(0, 0)
		require.NoError(t, err, b)
		require.NotContains(t, b.Name(), " ", "--known-bugs can name it")
		require.True(t, b.When == "" || slices.Contains(precondition.All(), b.When), b)
		require.True(t, b.LastSeen != "" || len(b.Fixed) > 0, "%s is not tolerated for ever in silence", b)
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
		f := runFlags{Catalogue: Default()}
		cmd := f.newRun(&f)
		require.NoError(t, cmd.ParseFlags(strings.Fields("--target etcd --speed 1 --seed 1 "+flags)))
		p, err := f.plan()
		require.NoError(t, err, flags)
		require.Regexp(t, want, p.Test.About.Workload, flags)
		require.NoError(t, targetset.Close(p.Test.Target))
	}
}
