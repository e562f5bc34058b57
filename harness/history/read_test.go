package history

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Blank lines are skipped but counted, even where they fill whole chunks.
func TestBlankLines(t *testing.T) {
	const line = `{"at":1,"process":0,"kind":"invoke","f":"read"}` + "\n"
	for _, blanks := range []string{"\r\n \n", strings.Repeat("\n", chunkBytes+1)} {
		h, warning, err := Read(strings.NewReader(line+blanks), "h")
		require.NoError(t, err)
		require.Empty(t, warning)
		require.Equal(t, 1, h.Len())

		_, _, err = Read(strings.NewReader(line+blanks+line), "h")
		require.ErrorContains(t, err, fmt.Sprintf("h:%d: process 0 calls while", 2+strings.Count(blanks, "\n")))
	}
}
