package foreign

import (
	"fmt"
	"io"
	"strings"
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

func TestTail(t *testing.T) {
	tail := &Tail{Limit: 8}
	fmt.Fprint(tail, "a long line\n")
	fmt.Fprint(tail, "\x1bc\n")
	require.Equal(t, "line\n\x1bc", tail.Raw())
	require.Equal(t, "\x1bc", tail.LastLine())
	require.Equal(t, "line \ufffdc", tail.String())
}

func TestTailHasADefaultLimit(t *testing.T) {
	var l Tail
	for range 100 {
		_, err := io.WriteString(&l, "word after word\n")
		require.NoError(t, err)
	}
	require.LessOrEqual(t, len(l.String()), 400)
	require.True(t, strings.HasSuffix(l.String(), "word after word"))
}

func TestQuote(t *testing.T) {
	require.Equal(t, "partition:halves@leader,kill", Quote("partition:halves@leader,kill"))
	require.Equal(t, `''`, Quote(""))
	require.Equal(t, `'a b'`, Quote("a b"))
	require.Equal(t, `'it'\''s'`, Quote("it's"))
}
