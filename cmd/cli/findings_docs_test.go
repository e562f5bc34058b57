package cli

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/harness/history"
)

const findingsPage = "docs/project/findings.md"

// findingsTable returns the IDs that the page's table gives to its sections, by anchor.
func findingsTable(t *testing.T) map[string]string {
	t.Chdir(root)
	ids := map[string]string{}
	row := regexp.MustCompile(`(?m)^\| [^|]*\]\(#([\w-]+)\) \|.*\| ([^|]+) \|$`)
	for _, m := range row.FindAllStringSubmatch(proseOf(t, findingsPage), -1) {
		assert.NotContains(t, m[0], "not searched")
		ids[m[1]] = strings.Trim(m[2], "`")
	}
	require.NotEmpty(t, ids)
	return ids
}

// findingsSections returns the text of the page's sections, by anchor.
func findingsSections(t *testing.T) map[string]string {
	punctuation := regexp.MustCompile(`[^\w -]`)
	sections := map[string]string{}
	for _, section := range regexp.MustCompile(`\n##+ `).Split(string(storedBytes(t, findingsPage)), -1)[1:] {
		heading, text, _ := strings.Cut(section, "\n")
		sections[strings.ReplaceAll(punctuation.ReplaceAllString(strings.ToLower(heading), ""), " ", "-")] = text
	}
	return sections
}

// Every row of the table has a known bug, and a run of each reproducer in its section would name that bug.
func TestDocumentedBugsAreKnown(t *testing.T) {
	// These targets list no bugs.
	withoutID := []string{"zookeeper-380", "patroni-302", "mariadb-101119-with-galera-26423"}
	ids := findingsTable(t)
	sections := findingsSections(t)
	a := app{Catalogue: Default()}
	command := regexp.MustCompile(`(?m)^sunder repeat (\S+)$`)

	for anchor, text := range sections {
		id, hasRow := ids[anchor]
		commands := command.FindAllStringSubmatch(text, -1)
		if !hasRow || slices.Contains(withoutID, anchor) {
			assert.Empty(t, commands, "#%s needs a row with an ID", anchor)
			continue
		}
		records := slices.DeleteFunc(a.targets().KnownBugs(), func(b history.KnownBug) bool { return b.Name() != id })
		assert.NotEmpty(t, records, "#%s: no known bug has the ID %s", anchor, id)

		for _, m := range commands {
			r, err := reproducer.Read(m[1])
			require.NoError(t, err)
			assert.True(t, slices.ContainsFunc(records, func(b history.KnownBug) bool {
				_, affected := b.For(history.Test{Target: strings.TrimSuffix(r.Target, "+race")})
				return b.Causes(r.Finding) && (affected || b.Library != "")
			}), "%s lacks the release or the signature of %s", id, m[1])
		}
	}
}

// A bug without an upstream issue is explained nowhere else. The link of a bug leads to the section of its row.
func TestKnownBugsAreDocumented(t *testing.T) {
	ids := findingsTable(t)
	page := proseOf(t, findingsPage)
	a := app{Catalogue: Default()}
	for _, b := range a.targets().KnownBugs() {
		if !strings.Contains(b.Name(), "#") && len(b.Fixed) == 0 {
			assert.Contains(t, page, "`"+b.Name()+"`")
		}
		if anchor, ok := strings.CutPrefix(b.Link, findingsPage+"#"); ok {
			assert.Equal(t, b.Name(), ids[anchor], b.Link)
		}
	}
}

// These bugs have broad signatures, so a run must neither tolerate nor rename their findings.
func TestBugsThatAreOnlyNamed(t *testing.T) {
	a := app{Catalogue: Default()}
	for _, c := range []struct{ target, signature, want string }{
		{"etcd@v3.7.5", "kv/wrong-answer/early-expiry", "etcd/unapplied-grant"},
		{"etcd@v3.5.4", "kv/stale-read", "etcd#14370"},
		{"etcd@v3.5.4", "kv/wrong-answer/revision-made-twice", "etcd#14370"},
		{"etcd@v3.5.7", "watch/broken-watch/event-after-progress", "etcd#15220"},
	} {
		name, _, _ := strings.Cut(c.target, "@")
		bugs := a.Targets[name].KnownBugs
		i := slices.IndexFunc(bugs, func(b history.KnownBug) bool {
			_, affected := b.For(history.Test{Target: c.target})
			return affected && b.Causes(c.signature)
		})
		require.GreaterOrEqual(t, i, 0, c)
		found := checking.Result{Findings: []checking.Finding{{Signature: c.signature, Known: &bugs[i]}}}
		assert.Contains(t, checkers.KnownBugsOf(&history.History{}, found.Findings[0])[0], "same symptom as "+c.want)
		assert.Empty(t, bugs[i].Symptom, c.want)
	}
}
