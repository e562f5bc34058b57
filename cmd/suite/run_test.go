package suite

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/child/childtest"
	"github.com/sunder-dev/sunder/reports"
)

// A run's status comes from its results file. An exit code alone proves nothing.
func TestRunCell(t *testing.T) {
	for name, c := range map[string]struct {
		script  string
		expect  reports.Expectation
		results string
		want    reports.Status
		why     string
	}{
		"exit 1 without results":     {"echo fatal >&2; exit 1", reports.ExpectInvalid, "", reports.Broken, "exit code 1 and no verdict: fatal"},
		"exit 0 without results":     {"exit 0", reports.ExpectValid, "", reports.Broken, "exit code 0 and no verdict"},
		"a crash of Go":              {"echo 'panic: in a goroutine' >&2; exit 2", reports.ExpectValid, "", reports.Broken, "panic: in a goroutine"},
		"killed":                     {"kill -9 $$", reports.ExpectValid, "", reports.Broken, "signal: killed"},
		"valid":                      {"exit 0", reports.ExpectValid, "valid", reports.Passed, "why"},
		"invalid":                    {"exit 1", reports.ExpectValid, "invalid", reports.Failed, "why"},
		"invalid, as expected":       {"exit 1", reports.ExpectInvalid, "invalid", reports.Passed, "why"},
		"valid, but it was expected": {"exit 0", reports.ExpectInvalid, "valid", reports.Failed, "a violation was expected, and none was found"},
		"unknown":                    {"exit 2", reports.ExpectInvalid, "unknown", reports.Unknown, "why"},
		"they differ":                {"exit 0", reports.ExpectInvalid, "invalid", reports.Broken, "why"},
		"invalid, however it ended":  {"kill -9 $$", reports.ExpectValid, "invalid", reports.Failed, "why"},
		"no results that are any":    {"exit 0", reports.ExpectValid, "purple", reports.Broken, "unknown verdict"},
		"interrupted by itself":      {"exit 130", reports.ExpectValid, "valid", reports.Broken, "why"},
		"invalid, and ended early":   {"exit 1", reports.ExpectInvalid, "invalid early", reports.Broken, "the run ended early: no heal"},
	} {
		out, script := t.TempDir(), ""
		if verdict, early, _ := strings.Cut(c.results, " "); verdict != "" {
			trouble := map[string]string{"early": "no heal"}[early]
			script += fmt.Sprintf(`echo '{"trouble":%q,"summary":{"target":"raft","verdict":%q,"why":"why"}}' >${5#--dir=}/results.json; `, trouble, verdict)
		}
		result := reports.Suite{Outcomes: make([]reports.Outcome, 1)}
		Runner{
			Program: childtest.Shim(t, script+c.script), Out: out, Jobs: 1, AtMost: func(Cell) time.Duration { return time.Minute },
		}.Run(t.Context(), []Cell{{Expect: c.expect}}, &result)
		require.Len(t, result.Outcomes, 1, name)
		o := result.Outcomes[0]
		require.Equal(t, c.want, o.Status, name)
		require.Contains(t, o.Why, c.why, name)
	}
}
