package record

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/reports"
)

// A search discards its valid runs, so only the tally can say that they covered less than was asked for.
func TestATallyCountsShortenedRuns(t *testing.T) {
	var tally Tally
	for _, shortened := range []string{"", "the load ended early, after 5s", "the load ended early, after 7s"} {
		results := Results{Summary: reports.Summary{Verdict: checking.Valid, Shortened: shortened}}
		tally.add(results.judge(reports.ExpectValid))
	}
	require.Equal(t, 3, tally.Valid)
	require.Equal(t, map[string]int{"the load ended early, at the memory limit (--check-memory) or a failed probe": 2}, tally.Caveats)
}
