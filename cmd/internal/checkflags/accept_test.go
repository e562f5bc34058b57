package checkflags

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/harness/history"
)

func readAccept(t *testing.T, text string) (*Accept, error) {
	path := filepath.Join(t.TempDir(), "accept.yaml")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
	a := new(Accept)
	return a, a.Set(path)
}

func TestSettledEntries(t *testing.T) {
	for entries, want := range map[string]struct {
		claim, err string
		tolerated  int
	}{
		"{signature: a/b, ticket: OPS-1}":                                     {tolerated: 1},
		"{signature: a/b, fixed: 1234e56}":                                    {claim: "fixed in 1234e56"},
		"{signature: a/b, fixed: v1.2.3}":                                     {claim: "fixed in v1.2.3", tolerated: 1},
		"{signature: a/b, fixed: [v1.2.3, v1.3.1]}":                           {claim: "fixed in v1.2.3 and v1.3.1", tolerated: 1},
		"{signature: a/b, fixed: [4f2a9c1, 77e01b2]}":                         {claim: "fixed in 4f2a9c1 and 77e01b2"},
		"{signature: a/b, obsolete: replaced}":                                {claim: "obsolete: replaced"},
		"{signature: a/b, fixed: 0123456}, {signature: a/b, reason: earlier}": {claim: "fixed in 0123456"},
		"{signature: a/b, fixed: COMMIT}":                                     {err: "the hash of a commit"},
		"{signature: a/b, fixed: 1.2.3}":                                      {err: "as in v3.6.0"},
		"{signature: a/b, ticket: OPS-1, fixed: [v1.2.3, '']}":                {err: "the hash of a commit"},
		"{signature: a/b, fixed: v1.2.3, obsolete: x}":                        {err: "either fixed or obsolete"},
		"{signature: a/b}":                                                    {err: "give a reason"},
	} {
		a, err := readAccept(t, "findings: ["+entries+"]")
		if want.err != "" {
			require.ErrorContains(t, err, want.err, entries)
			continue
		}
		require.NoError(t, err, entries)
		require.Equal(t, want.claim, a.Tickets()[0].Claim, entries)
		found := []history.Violation{{Signatures: history.Signatures{Current: "a/b"}}}
		passes := history.MatchAll(a.bugs(), history.Test{Target: "db@v1.2.0"}, found)[0].Passes()
		require.Equal(t, want.tolerated == 1, passes, entries)
	}
}

func TestOnlyReleasesLimitAFix(t *testing.T) {
	a, err := readAccept(t, "findings: [{signature: a/b, since: v1.0.0, fixed: [4f2a9c1, v1.2.3]}]")
	require.NoError(t, err)
	require.Equal(t, "fixed in 4f2a9c1 and v1.2.3", a.Tickets()[0].Claim)
	require.Equal(t, []string{"v1.2.3"}, a.bugs()[0].Fixed)
}

func TestRefusedValues(t *testing.T) {
	for want, lines := range map[string][]string{
		"the value is missing": {
			"fixed: #4521", "fixed: []", "fixed: ['']", "fixed:\n      -",
			"at_most:", "at_most: ''", "at_most_episodes:",
			"ticket:", `ticket: ""`, `ticket: " "`, "ticket: ~", "ticket: null", "target:", "signatures: []", "when:",
		},
		"truth value": {
			"obsolete: false", "obsolete: False", "obsolete: 'false'", "obsolete: OFF", "obsolete: n",
			"ticket: false", "reason: no", "reason: !!bool no", "fixed: [no]", "library: off",
		},
	} {
		for _, line := range lines {
			field, _, _ := strings.Cut(line, ":")
			for _, rest := range []string{"", "\n", "\n    id: A\n", "\n  - {signature: c/d, reason: x}\n"} {
				_, err := readAccept(t, "findings:\n  - signature: a/b\n    "+line+rest)
				require.ErrorContains(t, err, want, line+rest)
				require.Regexp(t, `accept.yaml:[34]:\d+: findings\[0\]\.`+field+": ", err.Error())
			}
		}
	}
}

func TestEmptyEntries(t *testing.T) {
	const entry = "  - {signature: a/b, reason: x}\n"
	for _, empty := range []string{"  -\n", "  - # later\n", "  - {}\n", "  -\n" + entry} {
		_, err := readAccept(t, "findings:\n"+entry+empty)
		require.ErrorContains(t, err, "accept.yaml:3: a finding needs its signature", empty)
	}
}

func TestFilesThatOpen(t *testing.T) {
	example, err := os.ReadFile("../../../docs/examples/nightly/findings.yaml")
	require.NoError(t, err)
	const pasted = "  # It has a ticket:\n  - {target: store, signatures: [a/b], ticket: \"#12\"}\n"
	for text, entries := range map[string]int{
		"":                                0,
		"findings: []":                    0,
		string(example):                   0,
		string(example) + pasted + pasted: 2,
		"findings: [{signature: a/b, target: y, id: NO, reason: no longer used}]":                    1,
		"findings:\n  - &first {signature: a/b, reason: !!str 12}\n  - {<<: *first, signature: c/d}": 2,
	} {
		a, err := readAccept(t, text)
		require.NoError(t, err, text)
		require.Len(t, a.Tickets(), entries, text)
	}
}

// Released files may have a placeholder, so the entry still applies.
func TestPlaceholders(t *testing.T) {
	for field, warned := range map[string]bool{
		`ticket: "NAME OR URL"`: true,
		`obsolete: "REASON"`:    true,
		`obsolete: true`:        true,
		`ticket: Y`:             true,
		`ticket: OPS-12`:        false,
	} {
		a, err := readAccept(t, "findings:\n  - {signature: linear/stale-read, "+field+"}")
		require.NoError(t, err)
		require.Len(t, a.Tickets(), 1)

		var out strings.Builder
		a.WarnOfMistakes(&out, checkers.Registry{})
		require.Equal(t, warned, strings.Contains(out.String(), "line 2: replace the placeholder"), out.String())
	}
}
