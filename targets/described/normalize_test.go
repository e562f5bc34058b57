package described

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// normalize recovers the written value from a store's encoding, and maps empty answers to nil.
func TestNormalize(t *testing.T) {
	for text, want := range map[string]string{
		"7": "7", "7\r\n": "7", `"7"`: "7", `"7"` + "\n": "7", "7.0": "7", `"7.00"`: "7", "-7": "-7",
		"7.5": "7.5", "7 8": "7 8", `"null"`: "null", "[7]": "[7]", "x.0": "x.0", "7.": "7.", "<html>": "<html>",
	} {
		require.Equal(t, want, *normalize(text), text)
	}
	for _, nothing := range []string{"", "\n", "null", "null\n", `""`} {
		require.Nil(t, normalize(nothing), "%q", nothing)
	}
}
