package checkers

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

func TestAPlantedBugIsFoundOnlyByAViolationThatItCanCause(t *testing.T) {
	for name, c := range map[string]struct {
		unrelated []string
		violated  []string
		want      Verdict
	}{
		"a related violation":           {[]string{"leader"}, []string{"linear"}, Valid},
		"an unrelated one":              {[]string{"leader"}, []string{"leader"}, Unknown},
		"an unrelated one with a model": {[]string{"leader"}, []string{"leader:single"}, Unknown},
		"both":                          {[]string{"leader"}, []string{"leader", "linear:register"}, Valid},
		"a history that does not say":   {nil, []string{"leader"}, Valid},
	} {
		t.Run(name, func(t *testing.T) {
			h := &history.History{}
			note(t, h, 0, history.Controller, history.FTest, "", history.Test{
				Version: 1, Checkers: c.violated, Bug: "stale-read", Unrelated: c.unrelated,
			})
			always := Entry{Models: []string{"single", "register"}, New: func(Options, string) Checker { return objector{} }}
			results, err := Registry{"linear": always, "leader": always}.Run(t.Context(), h, c.violated, Options{})
			require.NoError(t, err)
			last := results[len(results)-1]
			require.Equal(t, c.want, last.Verdict, last.Why)
			require.Equal(t, Invalid, Worst(results), "a violation stays one")
			require.False(t, Missed(results))
		})
	}
}

// objector finds a violation in every history.
type objector struct{}

func (objector) Check(context.Context, *history.History) Result { return Result{Verdict: Invalid} }

func TestAnExceededThresholdIsNotThePlantedBug(t *testing.T) {
	exceeded := Result{Checker: ofThresholds, Verdict: Invalid}
	require.Equal(t, Unknown, planted(history.Test{Bug: "stale-read"}, []Result{exceeded}).Verdict)
	require.False(t, exceeded.Unrelated(history.Test{}))
}
