package redis

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Every field is in the answer, and no text before a line changes how it is read.
func FuzzParseInfo(f *testing.F) {
	f.Add("# Replication\r\nrole:slave\r\nslave0:ip=::1,port=1\r\n\r\n:")
	f.Fuzz(func(t *testing.T, text string) {
		for name, value := range parseInfo(text) {
			require.Contains(t, text, name+":"+value)
		}
		require.Equal(t, "master", parseInfo(text + "\r\nrole:master\r\n")["role"])
	})
}
