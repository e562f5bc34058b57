package score

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/reports"
)

func TestIsForgivable(t *testing.T) {
	const early = "the load ended early"
	for name, c := range map[string]struct {
		run  *reports.Summary
		want bool
	}{
		"no summary":              {nil, false},
		"tested too little":       {&reports.Summary{Verdict: checking.Unknown, Reason: checking.TestedTooLittle}, true},
		"shortened and valid":     {&reports.Summary{Verdict: checking.Valid, Shortened: early}, true},
		"shortened and undecided": {&reports.Summary{Verdict: checking.Unknown, Reason: checking.Undecided, Shortened: early}, false},
	} {
		require.Equal(t, c.want, isForgivable(c.run), name)
	}
}
