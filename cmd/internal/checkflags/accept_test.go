package checkflags

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSettledEntries(t *testing.T) {
	for entries, want := range map[string]struct {
		claim, err string
		tolerated  int
	}{
		"{signature: a/b, ticket: OPS-1}":                                     {tolerated: 1},
		"{signature: a/b, fixed: 1234e56}":                                    {claim: "fixed in 1234e56"},
		"{signature: a/b, fixed: v1.2.3}":                                     {claim: "fixed in v1.2.3", tolerated: 1},
		"{signature: a/b, fixed: [v1.2.3, v1.3.1]}":                           {claim: "fixed in v1.2.3 and v1.3.1", tolerated: 1},
		"{signature: a/b, obsolete: replaced}":                                {claim: "obsolete: replaced"},
		"{signature: a/b, fixed: 0123456}, {signature: a/b, reason: earlier}": {claim: "fixed in 0123456"},
		"{signature: a/b, fixed: COMMIT}":                                     {err: "the hash of a commit"},
		"{signature: a/b, fixed: 1.2.3}":                                      {err: "as in v3.6.0"},
		"{signature: a/b, ticket: OPS-1, fixed: ''}":                          {err: "the hash of a commit"},
		"{signature: a/b, fixed: v1.2.3, obsolete: x}":                        {err: "either fixed or obsolete"},
		"{signature: a/b}":                                                    {err: "give a reason"},
	} {
		path := filepath.Join(t.TempDir(), "accept.yaml")
		require.NoError(t, os.WriteFile(path, []byte("findings: ["+entries+"]"), 0o644))
		var a Accept
		err := a.Set(path)
		if want.err != "" {
			require.ErrorContains(t, err, want.err, entries)
			continue
		}
		require.NoError(t, err, entries)
		require.Equal(t, want.claim, a.Tickets()[0].Claim, entries)
		require.Len(t, a.findings, want.tolerated, entries)
	}
}
