package history

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestStrictly(t *testing.T) {
	type pair struct {
		A int    `json:"a"`
		B string `json:"b"`
	}
	for text, want := range map[string]string{
		``: "there is no value", `null`: "null is not allowed", `[]`: "cannot unmarshal", `{"a":1`: "unexpected EOF",
		`{"a":1}{"b":"x"}`: "unexpected text after the value", `{"A":1}`: `field "A" is unknown`, `{"a":1,"a":2}`: `field "a" is unknown, or appears twice`,
		`{"a":1,"c":2}`: `unknown field "c"`, `{"b":"x"}`: `field "a" is missing`, `{"a":1.5}`: "cannot unmarshal",
	} {
		_, err := Strictly[pair]([]byte(text), "a")
		require.ErrorContains(t, err, want, text)
	}
	v, err := Strictly[pair]([]byte(` {"b":"x","a":1} `), "a")
	require.NoError(t, err)
	require.Equal(t, pair{1, "x"}, v)
}
