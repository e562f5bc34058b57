package history

import (
	"fmt"
	"runtime"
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

func TestTheEventsDoNotDependOnTheNumberOfWorkers(t *testing.T) {
	var text strings.Builder
	calls := 0
	for ; text.Len() < 8*chunkBytes; calls++ {
		fmt.Fprintf(&text, `{"at":%[1]d,"process":%[1]d,"kind":"invoke","f":"read","key":"k%[1]d"}`+"\n", calls)
	}
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	for _, workers := range []int{1, 4} {
		runtime.GOMAXPROCS(workers)
		h, _, err := Read(strings.NewReader(text.String()), "h")
		require.NoError(t, err)
		require.Equal(t, calls, h.Len())
		for i := range calls {
			require.Equal(t, fmt.Sprint("k", i), h.Event(i).Key)
		}
	}
}
