//go:build integration && linux

package envtest

import (
	"encoding/json"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/reports"
)

// issueTracker runs the action's script for issues against a stand-in for gh, which keeps each issue in a directory.
type issueTracker struct{ *hostedRunner }

func newIssueTracker(t *testing.T) issueTracker {
	clitest.NeedTools(t, "jq")
	r := newHostedRunner(t)
	r.run(step{Run: "mkdir issues night"})
	r.program("gh", string(storedBytes(t, "testdata", "act", "gh")))
	return issueTracker{r}
}

type jsonObject = map[string]any

// inNight returns a finding as suite.json lists it. Further fields are pairs of a name and a value.
func inNight(signature, state string, fields ...any) jsonObject {
	f := jsonObject{"target": "etcd", "signature": signature, "state": state, "command": "sunder repeat /runner/x"}
	for i := 0; i < len(fields); i += 2 {
		f[fields[i].(string)] = fields[i+1]
	}
	return f
}

// tryNight returns the changes that the script makes for a night's findings.
func (r issueTracker) tryNight(findings ...jsonObject) (string, error) {
	suite, err := json.Marshal(map[string]any{"findings": findings})
	require.NoError(r.t, err)
	require.NoError(r.t, os.WriteFile(r.path("night", reports.SuiteFile), suite, 0o644))
	out, err := r.try(step{Run: ": >calls; .github/actions/suite/issues night https://example.invalid/run"})
	require.NotContains(r.t, out, "error")
	return strings.ReplaceAll(strings.TrimSpace(string(storedBytes(r.t, r.path("calls")))), "\n", ", "), err
}

func (r issueTracker) night(want string, findings ...jsonObject) {
	r.t.Helper()
	calls, err := r.tryNight(findings...)
	require.NoError(r.t, err)
	require.Equal(r.t, want, calls)
}

func (r issueTracker) read(path string) string {
	return string(storedBytes(r.t, r.path("issues", path)))
}

func (r issueTracker) saveReproducer(steps, report string) (dir string) {
	require.NoError(r.t, os.CopyFS(r.path("memory", "a bug"), fstest.MapFS{
		"reproducer.yaml": {Data: []byte(steps)},
		"issue.md":        {Data: []byte(report)},
	}))
	return "../memory/a bug"
}

func TestAnIssueFollowsItsRow(t *testing.T) {
	r := newIssueTracker(t)
	const entries = "  # It has a ticket:\n  - {signatures: [a], ticket: \"NAME OR URL\"}\n"
	r.night("")
	r.night("create 1, edit 1", inNight("a", "new", "changed", true, "entries", entries, "hits_tonight", 1,
		"title", "Lost write in etcd", "cause", jsonObject{"text": "Perhaps a known bug. It is #7."}, "known_bug", "It is #7.",
		"sentence", "n1 lost it.", "change", "Nothing changed."))
	require.Equal(t, "sunder: Lost write in etcd [a in etcd]", r.read("1/title"))
	require.Contains(t, r.read("1/body"), "\n\n    Perhaps a known bug. It is #7.\n    n1 lost it.\n    Nothing changed.\n\n")
	require.Contains(t, r.read("1/body"), "\n      - {signatures: [a], ticket: \"https://example.invalid/issues/1\"}\n")
	require.NotContains(t, r.read("1/body"), "/runner")
	r.night("", inNight("a", "ongoing", "entries", entries, "hits_tonight", 1))

	reproducer := r.saveReproducer("finding: a", "# The report\n")
	r.night("edit 1", inNight("a", "ongoing", "entries", entries, "reproducer", reproducer))
	require.Contains(t, r.read("1/body"), "\n\n    finding: a\n\n# The report\n")
	r.night("", inNight("a", "accepted", "entries", entries, "reproducer", reproducer))
	r.night("", inNight("a", "ongoing", "entries", entries))

	r.night("comment 1", inNight("a", "not seen", "changed", true))
	require.Contains(t, r.read("1/comment"), "stays open")
	r.night("", inNight("a", "not seen"))
	r.night("comment 1", inNight("a", "ongoing", "changed", true, "entries", entries, "hits_tonight", 1))

	r.night("comment 1, close 1", inNight("a", "fixed", "changed", true, "settled", "fixed in 4f2a9c1"))
	require.Contains(t, r.read("1/comment"), "\n    fixed in 4f2a9c1\n")
	r.night("", inNight("a", "fixed"))

	returned := inNight("a", "returned", "changed", true, "entries", entries, "sentence", "n1 lost a write")
	r.night("reopen 1, comment 1", returned)
	require.Contains(t, r.read("1/comment"), "\n    n1 lost a write\n")
	r.night("comment 1", returned)
	r.night("comment 1, close 1", inNight("a", "no longer reproduced", "changed", true))
}

func TestAnIssueOfAnEarlierReleaseIsFound(t *testing.T) {
	r := newIssueTracker(t)
	r.night("create 1, edit 1", inNight("a", "new"))
	require.NoError(t, os.WriteFile(r.path("issues", "1", "title"), []byte("sunder: a in etcd"), 0o644))
	r.night("comment 1, close 1", inNight("a", "fixed", "changed", true))
}

// In each case, issue 1 names the signature a, and issue 2 the signature b.
func TestIssuesOfChangingRows(t *testing.T) {
	with := func(first, signature, state string) jsonObject { return inNight(signature, state, "with", first) }
	for _, tt := range []struct {
		name, before string
		findings     []jsonObject
		want         string
	}{
		{"another first finding", "", []jsonObject{inNight("c", "ongoing"), with("c", "a", "ongoing")}, ""},
		{"a division", "", []jsonObject{inNight("a", "ongoing"), inNight("c", "ongoing")}, "create 3, edit 3"},
		{"the other part closes", "", []jsonObject{inNight("a", "accepted"), inNight("c", "fixed")}, ""},
		{"its own part closes", "", []jsonObject{inNight("a", "obsolete"), inNight("c", "ongoing")},
			"comment 1, close 1, create 3, edit 3"},
		{"a joined row closes", "", []jsonObject{inNight("a", "fixed"), with("a", "b", "fixed")},
			"comment 1, close 1, comment 2, close 2"},
		{"a part of the row is open", "", []jsonObject{inNight("b", "fixed"), with("b", "a", "ongoing")}, ""},
		{"no issue is needed", "", []jsonObject{inNight("c", "accepted"), inNight("d", "fixed")}, ""},
		{"beside a ticket", "", []jsonObject{inNight("c", "accepted"), with("c", "d", "new")}, "create 3, edit 3"},
		{"another target", "", []jsonObject{inNight("a", "found", "target", "consul")}, "create 3, edit 3"},
		{"a longer line", "", []jsonObject{inNight("a", "ongoing", "entries", "[a, c]")}, "edit 1"},
		{"an earlier release's text", "echo old >issues/1/body", []jsonObject{inNight("a", "ongoing")}, "edit 1"},
		{"closed by a person", "gh issue close 1", []jsonObject{inNight("a", "ongoing")}, ""},
		{"closed, with a ticket", "gh issue close 1", []jsonObject{inNight("a", "accepted", "hits_tonight", 1)}, ""},
		{"closed too soon", "gh issue close 1", []jsonObject{inNight("a", "ongoing", "hits_tonight", 1)},
			"reopen 1, comment 1"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := newIssueTracker(t)
			r.night("create 1, edit 1, create 2, edit 2", inNight("a", "new"), inNight("b", "new"))
			r.run(step{Run: tt.before})
			r.night(tt.want, tt.findings...)
		})
	}
}

func TestSignaturesWithOneTitle(t *testing.T) {
	r := newIssueTracker(t)
	long := strings.Repeat("x", 120)
	r.night("create 1, edit 1", inNight(long+"a", "new"), inNight(long+"b", "new"))
	r.night("", inNight("c", "fixed"), inNight(long+"a", "fixed", "with", "c"), inNight(long+"b", "accepted"))
}

func TestAFailedCallHoldsUpNoOtherIssue(t *testing.T) {
	r := newIssueTracker(t)
	r.night("create 1, edit 1", inNight("b", "new"))
	r.run(step{Run: "touch refuse-edit"})
	calls, err := r.tryNight(inNight("a", "new"), inNight("b", "fixed"))
	require.EqualError(t, err, "exit status 1")
	require.Equal(t, "create 2, comment 1, close 1", calls)

	r.run(step{Run: "rm refuse-edit"})
	r.night("edit 2", inNight("a", "ongoing"))
}

func TestIssuesQuoteForeignText(t *testing.T) {
	r := newIssueTracker(t)
	const text = "@all\n```\n# @all\r@all $(touch ran) `touch ran`\n\n@all"
	reproducer := r.saveReproducer(text, strings.Repeat("a long report\n", 10_000))
	sentence := text + strings.Repeat("x\n", 100_000)
	found := inNight("a\n@all", "new", "sentence", sentence, "entries", text, "reproducer", reproducer)
	r.night("create 1, edit 1", found)
	r.night("comment 1, close 1", inNight("a\n@all", "obsolete", "settled", text))

	require.Equal(t, "sunder: A finding [a__all in etcd]", r.read("1/title"))
	all := r.read("1/body") + r.read("1/comment")
	require.Equal(t, 4, strings.Count(all, "\n\n    @all\n    ```\n    # @all\n    @all $(touch ran)"))
	require.NotRegexp(t, `(?m)^[^ \n].*@all|^@all|\r`, all)
	require.Less(t, len(r.read("1/body")), 65_536)
	require.Contains(t, r.read("1/body"), "a long report\n\n(The rest is in the artifacts.)")
	require.NoFileExists(t, r.path("ran"))
}
