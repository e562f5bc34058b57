package checkers

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/serial"
	"github.com/sunder-dev/sunder/harness/history"
)

func TestEveryCheckerHasAVocabulary(t *testing.T) {
	for name, entry := range Default() {
		require.Equal(t, entry.Facts.Subject == checking.Thoroughness, len(entry.Facts.Anomalies) == 0, name)
		generic := checking.Result{Checker: name, Verdict: checking.Invalid}.Violations(&history.History{})[0].Anomaly.Name
		if generic != checking.Unclassified {
			require.Contains(t, entry.Facts.Anomalies, generic)
		}
	}
	verified, err := Registry{"own": {}}.CheckSignature("own/anything")
	require.NoError(t, err)
	require.False(t, verified)
}

func TestAUsersCheckerKeepsItsSignatures(t *testing.T) {
	all := Default()
	all["counter"] = checking.Entry{About: "a user's checker with the name of a built-in one"}
	verified, err := all.CheckSignature("counter/too-high")
	require.NoError(t, err)
	require.False(t, verified)
}

func TestResultsCarryTheFactsOfTheModelInUse(t *testing.T) {
	all := Default()
	all["own"] = checking.Entry{
		New:   all["linear"].New,
		Facts: checking.Facts{FindsLostWrites: true, Internal: true, Anomalies: []string{"too high"}},
	}
	for _, tt := range []struct {
		name        string
		consistency serial.Model
		want        checking.Facts
	}{
		{"cycles", "", checking.Facts{Subject: checking.Linearizability, FindsLostWrites: true}},
		{"cycles", serial.Serializable, checking.Facts{}},
		{"leader", "", checking.Facts{Subject: checking.OneLeaderPerTerm, Internal: true}},
		{"leader:single", "", checking.Facts{Subject: checking.OneLeaderAtATime, Internal: true}},
		{"own", "", checking.Facts{FindsLostWrites: true, Internal: true}},
	} {
		options := checking.Options{ConsistencyModel: tt.consistency}
		results, err := all.Run(t.Context(), &history.History{}, []string{tt.name}, options)
		require.NoError(t, err)
		r := results[0]
		got := checking.Facts{Subject: r.Subject, FindsLostWrites: r.FindsLostWrites, Internal: r.Internal}
		require.Equal(t, tt.want, got, tt.name)
	}

	_, err := all.CheckSignature("own/too-low")
	require.ErrorContains(t, err, "too-high")
}
