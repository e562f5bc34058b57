package checkers

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

func TestRestore(t *testing.T) {
	calls := []call{ // the snapshot is saved from 100 to 110
		wrote("k", 1, 0, 10), inDoubt(wrote("k", 2, 5, 15)), wrote("k", 3, 20, 40), wrote("k", 4, 30, 50),
		failed(wrote("k", 5, 60, 70)), wrote("k", 6, 90, 105), wrote("k", 7, 108, 130), wrote("k", 8, 140, 150),
		wrote("other", 9, 0, 10),
	}
	for value, want := range map[string]string{
		"null": LostWrite, "1": LostWrite, "2": "", "3": "", "4": "", "5": DirtyRead, "6": "", "7": "", "8": PhantomValue,
		"9": PhantomValue, "10": PhantomValue,
	} {
		t.Run(value, func(t *testing.T) {
			h := historyOf(t, calls...)
			note(t, h, 200, history.Controller, history.FRestore, "", history.Restore{
				Node: "n1", Began: ms(100), Ended: ms(110),
				Values: map[string]map[string]json.RawMessage{"n1": {"k": []byte(value)}, "n2": {"k": []byte(value)}},
			})
			r := check(t, "restore", h)
			if want == "" {
				require.Equal(t, Valid, r.Verdict, r.Why)
				return
			}
			require.Equal(t, Invalid, r.Verdict, r.Why)
			require.Equal(t, want, r.Findings[0].Anomaly.Name)
			require.Contains(t, r.Why, "n1")
		})
	}
}

func TestARestoreThatProvesNothing(t *testing.T) {
	for why, restore := range map[string]*history.Restore{
		"ended before":              nil,
		"disk full":                 {Err: "disk full"},
		"no write was acknowledged": {Node: "n1", Began: ms(5), Ended: ms(6), Values: map[string]map[string]json.RawMessage{"n1": {"k": nil}}},
	} {
		h := historyOf(t, wrote("k", 1, 0, 10))
		if restore != nil {
			note(t, h, 20, history.Controller, history.FRestore, "", restore)
		}
		r := check(t, "restore", h)
		require.Equal(t, Unknown, r.Verdict, why)
		require.Contains(t, r.Why, why)
	}
}

func TestRestoredMembersAgree(t *testing.T) {
	for name, c := range map[string]struct {
		n2   map[string]json.RawMessage
		want Verdict
	}{
		"the same value":      {map[string]json.RawMessage{"k": []byte("4")}, Valid},
		"another legal value": {map[string]json.RawMessage{"k": []byte("3")}, Invalid},
		"not read":            {map[string]json.RawMessage{}, Unknown},
	} {
		h := historyOf(t, wrote("k", 3, 20, 40), wrote("k", 4, 30, 50))
		note(t, h, 200, history.Controller, history.FRestore, "", history.Restore{
			Node: "n1", Began: ms(100), Ended: ms(110), Values: map[string]map[string]json.RawMessage{"n1": {"k": []byte("4")}, "n2": c.n2},
		})
		require.Equal(t, c.want, check(t, "restore", h).Verdict, name)
	}
}
