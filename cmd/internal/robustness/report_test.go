package robustness

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
)

// edited returns a copy of the report in testdata, with one replacement in a file.
func edited(t *testing.T, file, old, replacement string) string {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata")))
	path := filepath.Join(dir, file)
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Contains(t, string(text), old)
	require.NoError(t, os.WriteFile(path, []byte(strings.Replace(string(text), old, replacement, 1)), 0o644))
	return dir
}

func TestVerdicts(t *testing.T) {
	for name, c := range map[string]struct{ file, old, replacement, invalid string }{
		"unchanged":            {operationsFile, "", "", ""},
		"wrong value":          {operationsFile, `"Value":"1"`, `"Value":"2"`, "kv"},
		"wrong version":        {operationsFile, `"Version":1`, `"Version":2`, "kv"},
		"stale revision":       {operationsFile, `"Revision":4`, `"Revision":3`, "kv"},
		"dropped event":        {watchFile, `{"Type":"put-operation","Key":"b","Value":{"Hash":99},"Revision":3,"IsCreate":true}`, "", "watch"},
		"creation as update":   {watchFile, `"IsCreate":true`, `"IsCreate":false`, "watch"},
		"wrong previous value": {watchFile, `"ModRevision":2`, `"ModRevision":3`, "watch"},
	} {
		t.Run(name, func(t *testing.T) {
			h, warning, err := Read(edited(t, filepath.Join("client-2", c.file), c.old, c.replacement))
			require.NoError(t, err)
			require.Contains(t, warning, "left out: 1")
			results, err := checkers.Default().Run(t.Context(), h, checkers.ForHistory(h), checking.Options{})
			require.NoError(t, err)
			require.Len(t, results, 2)
			for _, r := range results {
				want := checking.Valid
				if r.Checker == c.invalid {
					want = checking.Invalid
				}
				require.Equal(t, want, r.Verdict, r.Why)
			}
		})
	}
}

func TestUnknownContentIsRefused(t *testing.T) {
	for _, c := range [][3]string{
		{`"Limit":1`, `"Serializable":true`, `record 1: json: unknown field "Serializable"`},
		{`"range"`, `"scan"`, `type "scan" is unknown`},
		{`"Return":85`, `"Return":1`, "record 2: the operation returns before"},
		{`"Return":85}`, "", "unexpected EOF"},
	} {
		_, _, err := Read(edited(t, filepath.Join("client-2", operationsFile), c[0], c[1]))
		require.ErrorContains(t, err, c[2])
	}
}

func TestContaining(t *testing.T) {
	dir, ok := Containing(filepath.Join("testdata", "client-2", watchFile))
	require.True(t, ok)
	require.Equal(t, "testdata", dir)
	_, ok = Containing("testdata")
	require.False(t, ok)
}
