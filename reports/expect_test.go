package reports

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
)

func TestExpectationsIgnoreRulesThatTheyDoNotName(t *testing.T) {
	both := []string{"stored", "wire"}
	s := Summary{
		Verdict: checking.Invalid, Why: "a write was lost",
		Violated: []string{"linear", "wire"}, Signatures: []string{"linear/lost-write"},
	}
	for _, tt := range []struct {
		expect  Expectation
		ignores []string
		met     bool
	}{
		{"valid", nil, false},
		{"invalid", nil, true},
		{"invalid:linear", both, true},
		{"invalid:linear,wire", both[:1], true},
		{"invalid:wire", both[:1], false},
		{"invalid:linear,stored", both[1:], false},
		{"finds:linear/lost-write", both, true},
		{"finds:stored/diverged-log", both[1:], false},
	} {
		require.ElementsMatch(t, tt.ignores, tt.expect.Ignores(), tt.expect)
		require.Equal(t, tt.met, tt.expect.Unmet(s) == "", tt.expect)
	}
}

// The signature that every data race had in earlier releases still stands for all of them.
func TestTheSignatureOfAnyRace(t *testing.T) {
	s := Summary{Verdict: checking.Invalid, Signatures: []string{"log/panic/warning-data-race/f-and-g"}}
	require.Empty(t, Expectation("finds:log/panic/warning-data-race").Unmet(s))
	require.NotEmpty(t, Expectation("finds:log/panic").Unmet(s))
	require.NotEmpty(t, Expectation("lacks:log/panic/warning-data-race").Unmet(s))
	require.NotEmpty(t, Expectation("lacks:log/panic").Unmet(s))
}
