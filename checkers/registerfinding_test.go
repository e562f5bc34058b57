package checkers

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// An anomaly is named only if its definition holds.
func TestRegisterAnomalies(t *testing.T) {
	w := func(node string, v, start, end int) call { return on(node, wrote("k", v, start, end)) }
	r := func(node, v string, start, end int) call { return on(node, read("k", v, start, end)) }
	cas := func(old, v, start, end int) call { return swapped("k", old, v, start, end) }
	at := func(version uint64, c call) call { c.version = version; return c }
	replaced := func(more ...call) []call { return append([]call{w("n1", 1, 0, 1), w("n1", 2, 2, 3)}, more...) }
	seenAgain := func(more ...call) []call {
		return append([]call{w("n1", 1, 0, 50), r("n2", "1", 2, 3), w("n3", 2, 4, 5), r("n3", "2", 6, 7), r("n2", "1", 8, 9)}, more...)
	}
	for name, c := range map[string]struct {
		calls   []call
		anomaly string
		blamed  int // the position of the culprit in calls
	}{
		"an old value":                       {replaced(r("n2", "1", 4, 5)), StaleRead, 2},
		"an old value, and then the new one": {replaced(r("n2", "1", 4, 5), r("n3", "1", 6, 7), r("n1", "2", 8, 9)), StaleRead, 2},
		"an old value at one node only":      {replaced(r("n2", "1", 4, 5), r("n2", "1", 6, 7)), StaleRead, 2},
		"the new value is overwritten":       {replaced(r("n2", "1", 4, 5), r("n3", "1", 6, 7), w("n1", 3, 8, 9), r("n2", "3", 10, 11)), StaleRead, 2},
		"values that are written often":      {replaced(w("n1", 1, 4, 5), w("n1", 2, 6, 7), r("n2", "1", 8, 9), r("n3", "1", 10, 11)), StaleRead, 4},
		"the last reads lack the write":      {replaced(r("n2", "1", 4, 5), r("n1", "1", 6, 7)), LostWrite, 2},
		"the store goes on without it":       {replaced(r("n2", "1", 4, 5), cas(1, 3, 6, 7), r("n1", "3", 8, 9)), LostWrite, 2},
		"a node goes back":                   {replaced(r("n2", "2", 4, 5), r("n2", "1", 6, 7), w("n1", 3, 8, 9)), RevertedValue, 3},
		"seen, replaced and seen again":      {seenAgain(), RepeatedWrite, 4},
		"... and then the other value again": {seenAgain(r("n3", "2", 10, 11)), StaleRead, 4},
		"... and after the next write too":   {seenAgain(w("n3", 3, 10, 11), r("n2", "1", 12, 13), r("n3", "3", 14, 15)), StaleRead, 4},
		"one write at two versions":          {[]call{at(1, w("n1", 1, 0, 1)), at(2, w("n1", 2, 2, 3)), at(3, r("n2", "1", 4, 5))}, RepeatedWrite, 2},
		"an old version of a pending write": {
			[]call{inDoubt(w("n1", 1, 0, 50)), at(1, r("n2", "1", 2, 3)), at(2, w("n3", 2, 4, 5)), at(1, r("n2", "1", 8, 9))}, StaleRead, 3,
		},
		"a swap finds its own value":       {[]call{w("n1", 1, 0, 1), found(cas(1, 2, 2, 9), "2"), r("n2", "2", 3, 4)}, RepeatedWrite, 1},
		"a swap is read and then rejected": {[]call{w("n1", 1, 0, 1), found(cas(1, 2, 2, 9), "3"), r("n2", "2", 3, 4), w("n1", 3, 5, 6)}, RejectedWrite, 2},
		"a failed write is read":           {[]call{failed(w("n1", 1, 0, 1)), r("n2", "1", 2, 3)}, DirtyRead, 1},
		"a value without a write":          {[]call{w("n1", 1, 0, 1), r("n2", "7", 2, 3)}, PhantomValue, 1},
		"a value before its write":         {[]call{r("n2", "1", 0, 1), w("n1", 1, 2, 3)}, NotLinearizable, 0},
		"two swaps, revealed by a read":    {[]call{w("n1", 1, 0, 1), cas(1, 2, 2, 3), cas(1, 3, 2, 9), r("n2", "3", 4, 5)}, LostUpdate, 2},
		"a swap of an old value":           {replaced(cas(1, 3, 4, 5)), StaleCompare, 2},
		"a swap is rejected, and the value stays": {
			[]call{inDoubt(w("n2", 7, 0, 1)), w("n1", 1, 2, 3), found(cas(1, 2, 4, 5), ""), r("n2", "1", 6, 7)}, StaleCompare, 2,
		},
		"... but its replacement is read": {
			[]call{inDoubt(w("n2", 7, 0, 1)), w("n1", 1, 2, 3), found(cas(1, 2, 4, 5), ""), r("n2", "1", 6, 7), r("n1", "7", 8, 9)}, StaleRead, 3,
		},
		"a pending write, then its absence": {
			[]call{w("n1", 1, 0, 9), r("n1", "1", 1, 2), r("n2", "null", 3, 4)}, ReadInversion, 2,
		},
		"two reads after concurrent writes": {
			[]call{w("n1", 1, 0, 3), w("n1", 2, 0, 3), r("n3", "1", 4, 5), r("n1", "2", 6, 7)}, ConflictingReads, 3,
		},
		"... whose versions show the stale one": {
			[]call{at(9, w("n1", 1, 0, 3)), at(24, w("n1", 2, 0, 3)), at(9, r("n3", "1", 4, 5)), at(24, r("n1", "2", 6, 7))}, StaleRead, 2,
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := historyOf(t, c.calls...)
			result := linear{Options: Defaults()}.Check(t.Context(), h)
			require.Len(t, result.Findings, 1, result.Why)
			f := result.Findings[0]
			require.Equal(t, c.anomaly, f.Anomaly.Name, f.Anomaly.Why)
			require.Equal(t, "k", f.Key)
			culprit := f.Proof[slices.IndexFunc(f.Proof, func(e Evidence) bool { return e.Culprit })]
			require.Equal(t, c.blamed, h.Event(culprit.Index).Process, f.Anomaly.Why)
			require.Equal(t, ms(c.calls[c.blamed].end), f.At)
			require.Equal(t, culprit.Node, f.Nodes[0])
			line, err := Decode[Timeline](result.Attach[0].Data)
			require.NoError(t, err)
			require.True(t, line.Confirmed)
			require.Equal(t, culprit.Index, line.culprit().Index, "the picture blames the same operation")
		})
	}
}
