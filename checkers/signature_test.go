package checkers

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEveryCheckerHasAVocabulary(t *testing.T) {
	for _, name := range Default().Names() {
		require.Contains(t, vocabularies, name)
	}
	for name, anomaly := range anomalyOf {
		require.Contains(t, vocabularies[name].anomalies, anomaly)
	}
	verified, err := Registry{"own": {}}.CheckSignature("own/anything")
	require.NoError(t, err)
	require.False(t, verified)
}
