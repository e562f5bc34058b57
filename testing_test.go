package sunder_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	sunder "github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/reports/story"
)

// recorder is a test that keeps its first failure instead of failing.
type recorder struct {
	*testing.T
	failure string
}

func (r *recorder) Fatalf(format string, args ...any) {
	r.failure = cmp.Or(r.failure, fmt.Sprintf(format, args...))
}

// A violation fails the test with its explanation and the path of the report.
func TestRequire(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	r := &recorder{T: t}
	sunder.Require(r, untilViolation(t, dir))
	text, err := os.ReadFile(filepath.Join(dir, "results.json"))
	require.NoError(t, err)
	var results struct {
		Summary struct{ Story story.Story }
	}
	require.NoError(t, json.Unmarshal(text, &results))
	explained := results.Summary.Story
	require.NotEmpty(t, explained.Headline)
	require.Equal(t, "invalid: "+explained.Headline, strings.Split(r.failure, "\n")[0])
	require.NotEmpty(t, explained.Facts)
	for _, fact := range explained.Facts {
		require.Contains(t, r.failure, "\n    "+fact.Text+"\n")
	}
	require.Contains(t, r.failure, dir)

	r = &recorder{T: t}
	sunder.Require(r, harness.Test{})
	require.Contains(t, r.failure, "did not finish: a test needs a target")
}
