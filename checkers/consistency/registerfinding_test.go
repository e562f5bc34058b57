package consistency

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
)

// An anomaly is named only if its definition holds.
func TestRegisterAnomalies(t *testing.T) {
	w := func(node string, v, start, end int) checktest.Call {
		return checktest.AtNode(node, checktest.Write("k", v, start, end))
	}
	r := func(node, v string, start, end int) checktest.Call {
		return checktest.AtNode(node, checktest.Read("k", v, start, end))
	}
	cas := func(old, v, start, end int) checktest.Call { return checktest.CAS("k", old, v, start, end) }
	at := func(version uint64, c checktest.Call) checktest.Call { c.Version = version; return c }
	replaced := func(more ...checktest.Call) []checktest.Call {
		return append([]checktest.Call{w("n1", 1, 0, 1), w("n1", 2, 2, 3)}, more...)
	}
	seenAgain := func(more ...checktest.Call) []checktest.Call {
		return append([]checktest.Call{w("n1", 1, 0, 50), r("n2", "1", 2, 3), w("n3", 2, 4, 5), r("n3", "2", 6, 7), r("n2", "1", 8, 9)}, more...)
	}
	for name, c := range map[string]struct {
		calls   []checktest.Call
		anomaly string
		blamed  int // the position of the culprit in calls
	}{
		"an old value":                       {replaced(r("n2", "1", 4, 5)), checking.StaleRead, 2},
		"an old value, and then the new one": {replaced(r("n2", "1", 4, 5), r("n3", "1", 6, 7), r("n1", "2", 8, 9)), checking.StaleRead, 2},
		"an old value at one node only":      {replaced(r("n2", "1", 4, 5), r("n2", "1", 6, 7)), checking.StaleRead, 2},
		"the new value is overwritten":       {replaced(r("n2", "1", 4, 5), r("n3", "1", 6, 7), w("n1", 3, 8, 9), r("n2", "3", 10, 11)), checking.StaleRead, 2},
		"values that are written often":      {replaced(w("n1", 1, 4, 5), w("n1", 2, 6, 7), r("n2", "1", 8, 9), r("n3", "1", 10, 11)), checking.StaleRead, 4},
		"the last reads lack the write":      {replaced(r("n2", "1", 4, 5), r("n1", "1", 6, 7)), checking.LostWrite, 2},
		"the store goes on without it":       {replaced(r("n2", "1", 4, 5), cas(1, 3, 6, 7), r("n1", "3", 8, 9)), checking.LostWrite, 2},
		"a node goes back":                   {replaced(r("n2", "2", 4, 5), r("n2", "1", 6, 7), w("n1", 3, 8, 9)), checking.RevertedValue, 3},
		"seen, replaced and seen again":      {seenAgain(), checking.RepeatedWrite, 4},
		"... and then the other value again": {seenAgain(r("n3", "2", 10, 11)), checking.StaleRead, 4},
		"... and after the next write too":   {seenAgain(w("n3", 3, 10, 11), r("n2", "1", 12, 13), r("n3", "3", 14, 15)), checking.StaleRead, 4},
		"one write at two versions":          {[]checktest.Call{at(1, w("n1", 1, 0, 1)), at(2, w("n1", 2, 2, 3)), at(3, r("n2", "1", 4, 5))}, checking.RepeatedWrite, 2},
		"an old version of a pending write": {
			[]checktest.Call{checktest.Indeterminate(w("n1", 1, 0, 50)), at(1, r("n2", "1", 2, 3)), at(2, w("n3", 2, 4, 5)), at(1, r("n2", "1", 8, 9))}, checking.StaleRead, 3,
		},
		"a swap finds its own value":       {[]checktest.Call{w("n1", 1, 0, 1), checktest.MismatchedWith(cas(1, 2, 2, 9), "2"), r("n2", "2", 3, 4)}, checking.RepeatedWrite, 1},
		"a swap is read and then rejected": {[]checktest.Call{w("n1", 1, 0, 1), checktest.MismatchedWith(cas(1, 2, 2, 9), "3"), r("n2", "2", 3, 4), w("n1", 3, 5, 6)}, checking.RejectedWrite, 2},
		"a failed write is read":           {[]checktest.Call{checktest.Failed(w("n1", 1, 0, 1)), r("n2", "1", 2, 3)}, checking.DirtyRead, 1},
		"a value without a write":          {[]checktest.Call{w("n1", 1, 0, 1), r("n2", "7", 2, 3)}, checking.PhantomValue, 1},
		"a value before its write":         {[]checktest.Call{r("n2", "1", 0, 1), w("n1", 1, 2, 3)}, checking.NotLinearizable, 0},
		"two swaps, revealed by a read":    {[]checktest.Call{w("n1", 1, 0, 1), cas(1, 2, 2, 3), cas(1, 3, 2, 9), r("n2", "3", 4, 5)}, checking.LostUpdate, 2},
		"a swap of an old value":           {replaced(cas(1, 3, 4, 5)), checking.StaleCompare, 2},
		"a swap is rejected, and the value stays": {
			[]checktest.Call{checktest.Indeterminate(w("n2", 7, 0, 1)), w("n1", 1, 2, 3), checktest.MismatchedWith(cas(1, 2, 4, 5), ""), r("n2", "1", 6, 7)}, checking.StaleCompare, 2,
		},
		"... but its replacement is read": {
			[]checktest.Call{checktest.Indeterminate(w("n2", 7, 0, 1)), w("n1", 1, 2, 3), checktest.MismatchedWith(cas(1, 2, 4, 5), ""), r("n2", "1", 6, 7), r("n1", "7", 8, 9)}, checking.StaleRead, 3,
		},
		"a pending write, then its absence": {
			[]checktest.Call{w("n1", 1, 0, 9), r("n1", "1", 1, 2), r("n2", "null", 3, 4)}, checking.ReadInversion, 2,
		},
		"two reads after concurrent writes": {
			[]checktest.Call{w("n1", 1, 0, 3), w("n1", 2, 0, 3), r("n3", "1", 4, 5), r("n1", "2", 6, 7)}, checking.ConflictingReads, 3,
		},
		"... whose versions show the stale one": {
			[]checktest.Call{at(9, w("n1", 1, 0, 3)), at(24, w("n1", 2, 0, 3)), at(9, r("n3", "1", 4, 5)), at(24, r("n1", "2", 6, 7))}, checking.StaleRead, 2,
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := checktest.HistoryOf(t, c.calls...)
			result := linear{Options: checking.DefaultOptions()}.Check(t.Context(), h)
			require.Len(t, result.Findings, 1, result.Why)
			f := result.Findings[0]
			require.Equal(t, c.anomaly, f.Anomaly.Name, f.Anomaly.Why)
			require.Equal(t, "k", f.Key)
			culprit := f.Proof[slices.IndexFunc(f.Proof, func(e checking.Evidence) bool { return e.Culprit })]
			require.Equal(t, c.blamed, h.Event(culprit.Index).Process, f.Anomaly.Why)
			require.Equal(t, checktest.Millis(c.calls[c.blamed].End), f.At)
			require.Equal(t, culprit.Node, f.Nodes[0])
			line, err := checking.Decode[checking.Timeline](result.Attach[0].Data)
			require.NoError(t, err)
			require.True(t, line.Confirmed)
			require.Equal(t, culprit.Index, culpritOf(line).Index, "the picture blames the same operation")
		})
	}
}
