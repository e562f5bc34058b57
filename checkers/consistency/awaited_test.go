package consistency

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

func TestAwaitedValues(t *testing.T) {
	seen := checktest.Read("k", "2", 200, 210)
	seen.Version = 7
	for _, c := range []struct {
		name    string
		start   int
		value   string
		version uint64
		anomaly string
	}{
		{"the new value", 50, "2", 7, ""},
		{"the old value under the new version", 50, "1", 7, checking.WrongAnswer},
		{"a version older than one that was seen", 220, "1", 5, checking.StaleRead},
		{"a value that is written later", 50, "3", 9, checking.PhantomValue},
		{"a failed write", 50, "4", 9, checking.PhantomValue},
		{"no value", 50, "null", 9, checking.PhantomValue},
	} {
		wait := checktest.Call{
			F: await, Key: "k", Input: `{"version":3,"patience_ms":3000}`, Start: c.start, End: 300, Kind: history.OK,
			Output: string(checktest.JSON(history.Woken{Woken: true, Value: c.value, Version: c.version})),
		}
		r := checktest.Check(t, "wakeup", checktest.HistoryOf(t, checktest.Write("k", 1, 0, 10), checktest.CAS("k", 1, 2, 100, 110), seen, wait, checktest.Write("k", 3, 400, 410), checktest.Failed(checktest.Write("k", 4, 0, 10))))
		if c.anomaly == "" {
			require.Equal(t, checking.Valid, r.Verdict, r.Why)
			continue
		}
		require.Equal(t, checking.Invalid, r.Verdict, c.name)
		require.Equal(t, c.anomaly, r.Findings[0].Anomaly.Name, c.name)
	}
}
