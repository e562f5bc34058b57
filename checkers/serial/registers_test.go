package serial

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

func TestAnomaliesOfRegisters(t *testing.T) {
	failed := func(m txnSpec) txnSpec { m.kind = history.Fail; return m }
	doubt := func(m txnSpec) txnSpec { m.kind = history.Info; return m }
	at := func(revision int, m txnSpec) txnSpec { m.revision = revision; return m }
	for _, c := range []struct {
		name string
		txns []txnSpec
		want Anomaly
		why  string
	}{
		{"one after the other", []txnSpec{done("g 1, w 1 1", 0, 1), done("g 1 1, w 1 2", 2, 3), done("g 1 2", 4, 5)}, "", ""},
		{"at once", []txnSpec{done("g 1, w 1 1, g 2, w 2 1", 0, 9), done("g 1, g 2", 1, 8)}, "", ""},
		{"in doubt, and seen", []txnSpec{doubt(done("g 1, w 1 1", 0, 0)), done("g 1 1", 5, 6)}, "", ""},
		{"in doubt, and not seen", []txnSpec{doubt(done("g 1, w 1 1", 0, 0)), done("g 1", 5, 6)}, "", ""},
		{"its own", []txnSpec{done("g 1, w 1 1, g 1 1, w 1 2, g 1 2", 0, 1)}, "", ""},
		{"nobody wrote it", []txnSpec{done("w 1 1", 0, 1), done("g 1 9", 2, 3)}, Garbage, "9 was read in key 1, but no transaction wrote it"},
		{"half of each writer", []txnSpec{done("w 1 1, w 2 1", 0, 9), done("w 1 2, w 2 2", 0, 9), done("g 1 1, g 2 2", 0, 9)}, NoVersionOrder, "1 precedes 2, because a transaction that wrote or read 2 also read key 1 from the writer of 1"},
		{"an unanswered read before a write", []txnSpec{doubt(done("g 1, w 1 1", 3, 0)), done("w 1 2", 0, 1), done("g 1 1", 0, 4), done("g 1 2", 5, 6)}, RealTime, "was there by"},
		{"write skew of blind writes", []txnSpec{done("w 1 1, w 2 1", 0, 1), done("g 1 1, w 2 2", 2, 9), done("g 2 1, w 1 2", 2, 9)}, G2, "as it was before"},
		{
			"no single cycle", []txnSpec{
				done("w 1 1, w 3 1", 0, 9), done("w 1 2, w 4 1", 0, 9), done("w 2 1, w 5 1", 0, 9), done("w 2 2, w 6 1", 0, 9),
				done("g 1 1, g 5 1, g 6 1", 0, 9), done("g 1 2, g 5 1, g 6 1", 0, 9), done("g 2 1, g 3 1, g 4 1", 0, 9), done("g 2 2, g 3 1, g 4 1", 0, 9),
			},
			NoVersionOrder, "every order of these writes creates a dependency cycle: 1 to key 1, 2 to key 1, 1 to key 2, 2 to key 2",
		},
		{"of one that failed", []txnSpec{failed(done("w 1 1", 0, 1)), done("g 1 1", 2, 3)}, G1a, "had failed"},
		{"half done", []txnSpec{done("g 1, w 1 1, w 1 2", 0, 9), done("g 1 1", 1, 8)}, G1b, "in the middle of a transaction"},
		{"not its own", []txnSpec{done("w 1 1, g 1", 0, 1)}, Internal, "read key 1 as nothing, but after its own earlier operations it must have read 1"},
		{"before it did it", []txnSpec{done("g 1 1, w 1 1", 0, 1)}, FutureRead, "before it wrote that value itself"},
		{"reads in a circle", []txnSpec{done("g 1, w 1 1, g 2 1", 0, 9), done("g 2, w 2 1, g 1 1", 0, 9)}, G1c, "which T"},
		{"values in a circle", []txnSpec{done("g 1 2, w 1 1", 0, 9), done("g 1 1, w 1 2", 0, 9)}, G1c, "T2 read 1 in key 1, which T1 wrote"},
		{"lost", []txnSpec{done("g 1, w 1 1", 0, 9), done("g 1, w 1 2", 0, 9)}, LostUpdate, "both wrote to it"},
		{"a skewed read", []txnSpec{done("g 1, w 1 1, g 2, w 2 1", 0, 9), done("g 1 1, g 2", 0, 9)}, GSingle, "as it was before"},
		{"a skewed write", []txnSpec{done("g 1, g 2, w 2 1", 0, 9), done("g 2, g 1, w 1 1", 0, 9)}, G2, "as it was before"},
		{"stale", []txnSpec{done("g 1, w 1 1", 0, 1), done("g 1 1, w 1 2", 2, 3), done("g 1 1", 4, 5)}, RealTime, "had ended at"},
		{"stale, after one in doubt", []txnSpec{doubt(done("g 1, w 1 1", 0, 0)), done("g 1 1", 2, 3), done("g 1", 4, 5)}, RealTime, "had ended at"},
		{"stale, of writes that read nothing", []txnSpec{done("w 1 1", 0, 1), done("w 1 2", 2, 3), done("g 1 1", 4, 5)}, RealTime, "had ended at"},
		{
			"two in doubt, in turn", []txnSpec{
				doubt(done("g 1, w 1 1", 0, 0)), doubt(done("g 1, w 1 2", 0, 0)), done("g 1 2", 3, 4), done("g 1 1", 5, 6), done("g 1 2", 7, 8),
			},
			RealTime, "2 was there by",
		},
		{"at the same time, and in either order", []txnSpec{done("w 1 1", 0, 9), done("w 1 2", 0, 9), done("g 1 1", 1, 8), done("g 1 2", 1, 8)}, "", ""},
		{ // the order of the two indeterminate writes is unknown, but both follow the first value
			"stale, with two in doubt", []txnSpec{
				done("g 1, w 1 9", 0, 1), doubt(done("g 1, w 1 1", 2, 0)), doubt(done("g 1, w 1 2", 2, 0)), done("g 1 2", 3, 4), done("g 1 1", 5, 6),
				done("g 1 9", 7, 8),
			},
			RealTime, "had ended at",
		},
		{
			"stale, after two in doubt",
			[]txnSpec{
				doubt(done("g 1, w 1 1", 0, 0)), doubt(done("g 1, w 1 2", 0, 0)), at(5, done("g 1 2", 2, 3)), at(7, done("g 1 1", 4, 5)),
				at(8, done("g 1 2", 6, 7)),
			},
			RealTime, "2 was there by",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := find(t, c.txns...)
			if c.want == "" {
				require.Nil(t, f)
				return
			}
			require.NotNil(t, f)
			require.Equal(t, c.want, f.Anomaly, f.Why)
			require.Contains(t, f.Why, c.why)
			require.NotEmpty(t, f.Txns)
			if len(f.Edges) > 0 {
				require.Len(t, f.Edges, len(f.Txns))
			}
		})
	}
}

func TestListsAndRegistersAreNotMixed(t *testing.T) {
	h := &history.History{}
	require.NoError(t, h.Append(history.Event{Kind: history.Invoke, F: "txn", Value: json.RawMessage(`[["w",1,2],["append",2,3]]`)}))
	_, err := loadDefault(h)
	require.ErrorContains(t, err, "must have only one of the two")
}
