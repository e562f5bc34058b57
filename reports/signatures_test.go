package reports

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
)

func TestExpectationsOfSignatures(t *testing.T) {
	const stale, other = "linear/stale-read", "leader:single/leaders-at-once"
	found := func(signatures ...string) Summary {
		return Summary{Verdict: checking.Invalid, Signatures: signatures, Complete: []string{"linear"}}
	}
	for _, tt := range []struct {
		expect Expectation
		run    Summary
		want   Status
	}{
		{"finds:" + stale, found(other, stale), Passed},
		{"finds:log/panic," + other, found(other), Passed},
		{"finds:" + stale, found(other), Failed},
		{"finds:" + stale, Summary{Verdict: checking.Valid}, Failed},
		{"lacks:" + stale, found(other), Passed},
		{"lacks:" + stale, Summary{Verdict: checking.Valid, Complete: []string{"linear"}}, Passed},
		{"lacks:" + stale, found(other, stale), Failed},
		{"lacks:" + stale, Summary{Why: "too few calls"}, Unknown},
	} {
		require.NoError(t, tt.expect.Check(checkers.Default()))
		status, _, _ := tt.expect.Judge(tt.run, "")
		require.Equal(t, tt.want, status, "%s of %v", tt.expect, tt.run.Signatures)
		require.Equal(t, tt.want == Passed, tt.expect.Unmet(tt.run) == "", "%s of %v", tt.expect, tt.run.Signatures)
	}
}
