package serial

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

func TestAnomaliesOfRegisters(t *testing.T) {
	failed := func(m made) made { m.kind = history.Fail; return m }
	doubt := func(m made) made { m.kind = history.Info; return m }
	at := func(revision int, m made) made { m.revision = revision; return m }
	for _, c := range []struct {
		name string
		txns []made
		want Anomaly
		why  string
	}{
		{"one after the other", []made{done("g 1, w 1 1", 0, 1), done("g 1 1, w 1 2", 2, 3), done("g 1 2", 4, 5)}, "", ""},
		{"at once", []made{done("g 1, w 1 1, g 2, w 2 1", 0, 9), done("g 1, g 2", 1, 8)}, "", ""},
		{"in doubt, and seen", []made{doubt(done("g 1, w 1 1", 0, 0)), done("g 1 1", 5, 6)}, "", ""},
		{"in doubt, and not seen", []made{doubt(done("g 1, w 1 1", 0, 0)), done("g 1", 5, 6)}, "", ""},
		{"its own", []made{done("g 1, w 1 1, g 1 1, w 1 2, g 1 2", 0, 1)}, "", ""},
		{"nobody wrote it", []made{done("w 1 1", 0, 1), done("g 1 9", 2, 3)}, Garbage, "9 was read in key 1, but no transaction wrote it"},
		{"half of each writer", []made{done("w 1 1, w 2 1", 0, 9), done("w 1 2, w 2 2", 0, 9), done("g 1 1, g 2 2", 0, 9)}, NoVersionOrder, "1 precedes 2, because a transaction that wrote or read 2 also read key 1 from the writer of 1"},
		{"an unanswered read before a write", []made{doubt(done("g 1, w 1 1", 3, 0)), done("w 1 2", 0, 1), done("g 1 1", 0, 4), done("g 1 2", 5, 6)}, RealTime, "was there by"},
		{"write skew of blind writes", []made{done("w 1 1, w 2 1", 0, 1), done("g 1 1, w 2 2", 2, 9), done("g 2 1, w 1 2", 2, 9)}, G2, "as it was before"},
		{
			"no single cycle", []made{
				done("w 1 1, w 3 1", 0, 9), done("w 1 2, w 4 1", 0, 9), done("w 2 1, w 5 1", 0, 9), done("w 2 2, w 6 1", 0, 9),
				done("g 1 1, g 5 1, g 6 1", 0, 9), done("g 1 2, g 5 1, g 6 1", 0, 9), done("g 2 1, g 3 1, g 4 1", 0, 9), done("g 2 2, g 3 1, g 4 1", 0, 9),
			},
			NoVersionOrder, "every order of these writes creates a dependency cycle: 1 to key 1, 2 to key 1, 1 to key 2, 2 to key 2",
		},
		{"of one that failed", []made{failed(done("w 1 1", 0, 1)), done("g 1 1", 2, 3)}, G1a, "had failed"},
		{"half done", []made{done("g 1, w 1 1, w 1 2", 0, 9), done("g 1 1", 1, 8)}, G1b, "in the middle of a transaction"},
		{"not its own", []made{done("w 1 1, g 1", 0, 1)}, Internal, "read key 1 as nothing, but after its own earlier operations it must have read 1"},
		{"before it did it", []made{done("g 1 1, w 1 1", 0, 1)}, FutureRead, "before it wrote that value itself"},
		{"reads in a circle", []made{done("g 1, w 1 1, g 2 1", 0, 9), done("g 2, w 2 1, g 1 1", 0, 9)}, G1c, "which T"},
		{"values in a circle", []made{done("g 1 2, w 1 1", 0, 9), done("g 1 1, w 1 2", 0, 9)}, G1c, "T2 read 1 in key 1, which T1 wrote"},
		{"lost", []made{done("g 1, w 1 1", 0, 9), done("g 1, w 1 2", 0, 9)}, LostUpdate, "both wrote to it"},
		{"a skewed read", []made{done("g 1, w 1 1, g 2, w 2 1", 0, 9), done("g 1 1, g 2", 0, 9)}, GSingle, "as it was before"},
		{"a skewed write", []made{done("g 1, g 2, w 2 1", 0, 9), done("g 2, g 1, w 1 1", 0, 9)}, G2, "as it was before"},
		{"stale", []made{done("g 1, w 1 1", 0, 1), done("g 1 1, w 1 2", 2, 3), done("g 1 1", 4, 5)}, RealTime, "had ended at"},
		{"stale, after one in doubt", []made{doubt(done("g 1, w 1 1", 0, 0)), done("g 1 1", 2, 3), done("g 1", 4, 5)}, RealTime, "had ended at"},
		{"stale, of writes that read nothing", []made{done("w 1 1", 0, 1), done("w 1 2", 2, 3), done("g 1 1", 4, 5)}, RealTime, "had ended at"},
		{
			"two in doubt, in turn", []made{
				doubt(done("g 1, w 1 1", 0, 0)), doubt(done("g 1, w 1 2", 0, 0)), done("g 1 2", 3, 4), done("g 1 1", 5, 6), done("g 1 2", 7, 8),
			},
			RealTime, "2 was there by",
		},
		{"at the same time, and in either order", []made{done("w 1 1", 0, 9), done("w 1 2", 0, 9), done("g 1 1", 1, 8), done("g 1 2", 1, 8)}, "", ""},
		{ // the order of the two indeterminate writes is unknown, but both follow the first value
			"stale, with two in doubt", []made{
				done("g 1, w 1 9", 0, 1), doubt(done("g 1, w 1 1", 2, 0)), doubt(done("g 1, w 1 2", 2, 0)), done("g 1 2", 3, 4), done("g 1 1", 5, 6),
				done("g 1 9", 7, 8),
			},
			RealTime, "had ended at",
		},
		{
			"stale, after two in doubt",
			[]made{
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
	_, err := Read(h)
	require.ErrorContains(t, err, "must have only one of the two")
}
