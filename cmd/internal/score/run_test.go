package score

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/score"
)

// It had less time for a false alarm than the score would count.
func TestAShortenedControlRunIsUnknown(t *testing.T) {
	passed := record.End{Status: reports.Passed}
	require.Equal(t, score.Passed, scoreStatus(score.Planned{}, passed, reports.Summary{}))
	require.Equal(t, score.Unsure, scoreStatus(score.Planned{}, passed, reports.Summary{Shortened: "the load ended early"}))
}
