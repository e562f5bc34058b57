package consistency

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

func TestRestore(t *testing.T) {
	calls := []checktest.Call{ // the snapshot is saved from 100 to 110
		checktest.Write("k", 1, 0, 10), checktest.Indeterminate(checktest.Write("k", 2, 5, 15)), checktest.Write("k", 3, 20, 40), checktest.Write("k", 4, 30, 50),
		checktest.Failed(checktest.Write("k", 5, 60, 70)), checktest.Write("k", 6, 90, 105), checktest.Write("k", 7, 108, 130), checktest.Write("k", 8, 140, 150),
		checktest.Write("other", 9, 0, 10),
	}
	for value, want := range map[string]string{
		"null": checking.LostWrite, "1": checking.LostWrite, "2": "", "3": "", "4": "", "5": checking.DirtyRead, "6": "", "7": "", "8": checking.PhantomValue,
		"9": checking.PhantomValue, "10": checking.PhantomValue,
	} {
		t.Run(value, func(t *testing.T) {
			h := checktest.HistoryOf(t, calls...)
			checktest.AddNote(t, h, 200, history.Controller, history.FRestore, "", history.Restore{
				Node: "n1", Began: checktest.Millis(100), Ended: checktest.Millis(110),
				Values: map[string]map[string]json.RawMessage{"n1": {"k": []byte(value)}, "n2": {"k": []byte(value)}},
			})
			r := checktest.Check(t, "restore", h)
			if want == "" {
				require.Equal(t, checking.Valid, r.Verdict, r.Why)
				return
			}
			require.Equal(t, checking.Invalid, r.Verdict, r.Why)
			require.Equal(t, want, r.Findings[0].Anomaly.Name)
			require.Contains(t, r.Why, "n1")
		})
	}
}

func TestARestoreThatProvesNothing(t *testing.T) {
	for why, restore := range map[string]*history.Restore{
		"ended before":              nil,
		"disk full":                 {Err: "disk full"},
		"no write was acknowledged": {Node: "n1", Began: checktest.Millis(5), Ended: checktest.Millis(6), Values: map[string]map[string]json.RawMessage{"n1": {"k": nil}}},
	} {
		h := checktest.HistoryOf(t, checktest.Write("k", 1, 0, 10))
		if restore != nil {
			checktest.AddNote(t, h, 20, history.Controller, history.FRestore, "", restore)
		}
		r := checktest.Check(t, "restore", h)
		require.Equal(t, checking.Unknown, r.Verdict, why)
		require.Contains(t, r.Why, why)
	}
}

func TestRestoredMembersAgree(t *testing.T) {
	for name, c := range map[string]struct {
		n2   map[string]json.RawMessage
		want checking.Verdict
	}{
		"the same value":      {map[string]json.RawMessage{"k": []byte("4")}, checking.Valid},
		"another legal value": {map[string]json.RawMessage{"k": []byte("3")}, checking.Invalid},
		"not read":            {map[string]json.RawMessage{}, checking.Unknown},
	} {
		h := checktest.HistoryOf(t, checktest.Write("k", 3, 20, 40), checktest.Write("k", 4, 30, 50))
		checktest.AddNote(t, h, 200, history.Controller, history.FRestore, "", history.Restore{
			Node: "n1", Began: checktest.Millis(100), Ended: checktest.Millis(110), Values: map[string]map[string]json.RawMessage{"n1": {"k": []byte("4")}, "n2": c.n2},
		})
		require.Equal(t, c.want, checktest.Check(t, "restore", h).Verdict, name)
	}
}
