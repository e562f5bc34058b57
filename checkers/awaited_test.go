package checkers

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

func TestAwaitedValues(t *testing.T) {
	seen := read("k", "2", 200, 210)
	seen.version = 7
	for _, c := range []struct {
		name    string
		start   int
		value   string
		version uint64
		anomaly string
	}{
		{"the new value", 50, "2", 7, ""},
		{"the old value under the new version", 50, "1", 7, WrongAnswer},
		{"a version older than one that was seen", 220, "1", 5, StaleRead},
		{"a value that is written later", 50, "3", 9, PhantomValue},
		{"a failed write", 50, "4", 9, PhantomValue},
		{"no value", 50, "null", 9, PhantomValue},
	} {
		wait := call{
			f: await, key: "k", ask: `{"version":3,"patience_ms":3000}`, start: c.start, end: 300, kind: history.OK,
			tell: string(encoded(history.Woken{Woken: true, Value: c.value, Version: c.version})),
		}
		r := check(t, "wakeup", historyOf(t, wrote("k", 1, 0, 10), swapped("k", 1, 2, 100, 110), seen, wait, wrote("k", 3, 400, 410), failed(wrote("k", 4, 0, 10))))
		if c.anomaly == "" {
			require.Equal(t, Valid, r.Verdict, r.Why)
			continue
		}
		require.Equal(t, Invalid, r.Verdict, c.name)
		require.Equal(t, c.anomaly, r.Findings[0].Anomaly.Name, c.name)
	}
}
