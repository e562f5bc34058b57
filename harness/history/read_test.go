package history

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Blank lines may end a file but not interrupt it, even where they fill whole chunks.
func TestBlankLines(t *testing.T) {
	const line = `{"at":1,"process":0,"kind":"invoke","f":"read"}` + "\n"
	for _, blanks := range []string{"\r\n \n", strings.Repeat("\n", chunkBytes+1)} {
		h, warning, err := Read(strings.NewReader(line+blanks), "h")
		require.NoError(t, err)
		require.Empty(t, warning)
		require.Equal(t, 1, h.Len())

		_, _, err = Read(strings.NewReader(line+blanks+line), "h")
		require.ErrorContains(t, err, "h:2: not a history event: the line is empty")
	}
}
