package checking

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWorst(t *testing.T) {
	of := func(verdicts ...Verdict) (results []Result) {
		for _, v := range verdicts {
			results = append(results, Result{Verdict: v})
		}
		return results
	}
	require.Equal(t, Unknown, Worst(nil))
	require.Equal(t, Valid, Worst(of(Valid, Valid)))
	require.Equal(t, Unknown, Worst(of(Valid, Unknown, Valid)))
	require.Equal(t, Invalid, Worst(of(Unknown, Invalid, Unknown)))
	require.Equal(t, Invalid, Worst(of(Invalid, Valid)))
	require.Equal(t, Unknown, Worst(make([]Result, 1)), "a result that says nothing")
}

func TestVerdictText(t *testing.T) {
	for _, v := range []Verdict{Unknown, Valid, Invalid} {
		b, err := json.Marshal(v)
		require.NoError(t, err)
		var back Verdict
		require.NoError(t, json.Unmarshal(b, &back))
		require.Equal(t, v, back)
	}
	var v Verdict
	require.Error(t, json.Unmarshal([]byte(`"fine"`), &v))
}
