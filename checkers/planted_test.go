package checkers

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

func TestAPlantedBugIsFoundOnlyByAViolationThatItCanCause(t *testing.T) {
	for name, c := range map[string]struct {
		unrelated []string
		violated  []string
		want      checking.Verdict
	}{
		"a related violation":           {[]string{"leader"}, []string{"linear"}, checking.Valid},
		"an unrelated one":              {[]string{"leader"}, []string{"leader"}, checking.Unknown},
		"an unrelated one with a model": {[]string{"leader"}, []string{"leader:single"}, checking.Unknown},
		"both":                          {[]string{"leader"}, []string{"leader", "linear:register"}, checking.Valid},
		"a history that does not say":   {nil, []string{"leader"}, checking.Valid},
	} {
		t.Run(name, func(t *testing.T) {
			h := &history.History{}
			checktest.AddNote(t, h, 0, history.Controller, history.FTest, "", history.Test{
				Version: 1, Checkers: c.violated, Bug: "stale-read", Unrelated: c.unrelated,
			})
			always := checking.Entry{Models: []string{"single", "register"}, New: func(checking.Options, string) checking.Checker { return alwaysInvalid{} }}
			results, err := Registry{"linear": always, "leader": always}.Run(t.Context(), h, c.violated, checking.Options{})
			require.NoError(t, err)
			last := results[len(results)-1]
			require.Equal(t, c.want, last.Verdict, last.Why)
			require.Equal(t, checking.Invalid, checking.Worst(results), "a violation stays one")
			require.False(t, Missed(results))
		})
	}
}

func TestOneViolationDoesNotFindTwoPlantedBugs(t *testing.T) {
	violation := checking.Result{Checker: "linear", Verdict: checking.Invalid}
	result := judgePlantedBug(history.Test{Bug: "stale-read,lost-write"}, []checking.Result{violation})
	require.Equal(t, "at least one of the planted bugs stale-read,lost-write was found", result.Why)
}

// alwaysInvalid finds a violation in every history.
type alwaysInvalid struct{}

func (alwaysInvalid) Check(context.Context, *history.History) checking.Result {
	return checking.Result{Verdict: checking.Invalid}
}

func TestAnExceededThresholdIsNotThePlantedBug(t *testing.T) {
	exceeded := checking.Result{Checker: thresholdResult, Verdict: checking.Invalid}
	require.Equal(t, checking.Unknown, judgePlantedBug(history.Test{Bug: "stale-read"}, []checking.Result{exceeded}).Verdict)
	require.False(t, exceeded.Unrelated(history.Test{}))
}
