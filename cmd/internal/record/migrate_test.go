package record_test

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/stored"
	"github.com/sunder-dev/sunder/reports"
)

// storedJobs returns the directories of the suites and searches that releases have written.
func storedJobs(t *testing.T) []string {
	return slices.Concat(stored.Glob(t, "*/shard-*"), stored.Glob(t, "*/night"))
}

func copyOf(t *testing.T, dir string) string {
	copied := t.TempDir()
	require.NoError(t, os.CopyFS(copied, os.DirFS(dir)))
	return copied
}

func load(t *testing.T, dir string) record.Record {
	r, err := record.Load(t.Context(), always(valid), dir)
	require.NoError(t, err)
	return r
}

// refresh writes the record of a directory again, and is killed after some writes. It reports whether that was early.
func refresh(t *testing.T, dir string, allowed int) (killed bool) {
	sys := always(valid)
	sys.BeforeWrite = func(bool) error {
		allowed--
		if allowed < 0 {
			return os.ErrProcessDone
		}
		return nil
	}
	d, err := record.Open(t.Context(), sys, dir)
	require.NoError(t, err)
	defer d.Close()
	if err := d.Refresh(t.Context()); allowed >= 0 {
		require.NoError(t, err)
	}
	return allowed < 0
}

func recordLines(t *testing.T, dir string) [][]byte {
	text, err := os.ReadFile(filepath.Join(dir, reports.RecordFile))
	require.NoError(t, err)
	return slices.Collect(bytes.Lines(text))
}

func TestAKillDuringAMigrationLosesNothing(t *testing.T) {
	for _, sample := range storedJobs(t) {
		want := load(t, sample).Result().Suite
		for allowed, killed := 0, true; killed; allowed++ {
			dir := copyOf(t, sample)
			killed = refresh(t, dir, allowed)
			require.Equal(t, want, load(t, dir).Result().Suite, "%s, after %d writes", sample, allowed)
			if allowed > 0 {
				require.Contains(t, string(recordLines(t, dir)[0]), `"version":2`)
			}
		}
	}
}

func TestARecordOfVersion1MayHaveLinesOfVersion2(t *testing.T) {
	for _, path := range stored.Glob(t, "*/night/"+reports.RecordFile) {
		sample := filepath.Dir(path)
		want := load(t, sample).Result().Suite
		dir := copyOf(t, sample)
		refresh(t, dir, 1)

		// Each line of the migrated record, but for its header and its plan, replaces what an old line has said.
		later := slices.DeleteFunc(recordLines(t, dir)[1:], func(line []byte) bool {
			return bytes.Contains(line, []byte(`"plan":`))
		})
		mixed := bytes.Join(slices.Concat(recordLines(t, sample), later), nil)
		require.NoError(t, os.WriteFile(filepath.Join(dir, reports.RecordFile), mixed, 0o644))
		require.Equal(t, want, load(t, dir).Result().Suite, sample)
	}
}

// A suite is killed before its only attempt, and resumed after an upgrade.
func TestARecordOfVersion1IsResumed(t *testing.T) {
	for _, path := range stored.Glob(t, "suite/shard-1/"+reports.RecordFile) {
		lines := recordLines(t, filepath.Dir(path))
		planned := slices.IndexFunc(lines, func(line []byte) bool { return bytes.Contains(line, []byte(`"attempt":`)) })
		dir := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(dir, reports.RecordFile), bytes.Join(lines[:planned], nil), 0o644))
		plan := load(t, dir).Jobs[0].Plan

		result := runSuite(t, always(invalid), dir, plan)

		require.Equal(t, reports.Failed, result.Worst())
		r := load(t, dir)
		require.Equal(t, plan, r.Jobs[0].Plan)
		require.Equal(t, result.Outcomes, r.Result().Outcomes)
	}
}
