package consistency

import (
	"runtime"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
)

func TestTheVerdictDoesNotDependOnTheCores(t *testing.T) {
	var calls []checktest.Call
	for k := range 8 {
		key := strconv.Itoa(k)
		for i := range 200 { // repeated values need a search
			calls = append(calls, checktest.Write(key, i%7, 10*i, 10*i+65),
				checktest.Read(key, strconv.Itoa(i%7), 10*i+50, 10*i+60))
		}
	}
	h := checktest.HistoryOf(t, calls...)
	verdict := func(cores int, memory uint64) checking.Verdict {
		defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(cores))
		return linear{Options: checking.Options{Memory: memory}.WithDefaults()}.Check(t.Context(), h).Verdict
	}

	memory := uint64(8)
	require.Equal(t, checking.Unknown, verdict(1, memory))
	for memory < 1<<30 && verdict(1, memory) != checking.Valid {
		memory *= 2
	}
	require.Equal(t, checking.Valid, verdict(8, memory))
}
