package foreign

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestClipAndPrintable(t *testing.T) {
	for _, c := range []struct {
		text               string
		n                  int
		clipped, printable string
	}{
		{"", 3, "", ""},
		{"abc", 3, "abc", "abc"},
		{"abcd", 3, "ab…", "ab…"},
		{"äöüß", 3, "äö…", "äö…"},
		{"ab", 1, "…", "…"},
		{"a\n\x1b[2J", 10, "a\n\x1b[2J", "a \uFFFD[2J"},
		{"a\xffb\u202e", 10, "a\xffb\u202e", "a\uFFFDb\uFFFD"},
	} {
		require.Equal(t, c.clipped, Clip(c.text, c.n))
		require.Equal(t, c.printable, Printable(c.text, c.n))
	}
}
