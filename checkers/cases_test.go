package checkers

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

// Each of these runs has a defect next to an event that resembles an excuse.
func TestRunsThatMustNotPass(t *testing.T) {
	for file, c := range map[string]struct {
		checker         string
		want            checking.Verdict
		signature, says string
	}{
		"redis-lost-writes.jsonl.zst": {"eventual", checking.Invalid, "eventual/lost-write", "b0.7"},
		"leases-end-early.jsonl":      {"lease", checking.Invalid, "lease/broken-lease/early-expiry", "k2"},
		"hung-follower.jsonl.zst":     {"recovery", checking.Unknown, "", "n2 answers nothing from 24.858 s"},
		"few-writes.jsonl.zst":        {"progress", checking.Unknown, "", "17 acknowledged writes.*MOVED"},
	} {
		t.Run(file, func(t *testing.T) {
			h, _, err := history.ReadFile(filepath.Join("testdata", "cases", file))
			require.NoError(t, err)
			results, err := Default().Run(t.Context(), h, []string{c.checker}, checking.Options{})
			require.NoError(t, err)
			require.Equal(t, c.want, results[0].Verdict, results[0].Why)
			require.Regexp(t, c.says, results[0].Why)
			require.Equal(t, c.signature != "", slices.Contains(checktest.Signatures(results[0].Findings), c.signature))
		})
	}
}

// Each history in testdata has the verdict with which its file name begins.
func TestKnownHistories(t *testing.T) {
	files, err := filepath.Glob("testdata/*.jsonl")
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, path := range files {
		h, _, err := history.ReadFile(path)
		require.NoError(t, err)
		results, err := Default().Run(t.Context(), h, ForHistory(h), checking.DefaultOptions())
		require.NoError(t, err)
		want, _, _ := strings.Cut(filepath.Base(path), "-")
		require.Equal(t, want, checking.Worst(results).String(), path)
	}
}
