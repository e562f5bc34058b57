package consistency

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/checkers/serial"
	"github.com/sunder-dev/sunder/harness/history"
)

func TestCycles(t *testing.T) {
	first := checktest.Txn(`[["append",1,7]]`, `[["append",1,7]]`, 0, 1)
	for _, c := range []struct {
		name   string
		calls  []checktest.Call
		want   checking.Verdict
		detail string
	}{
		{"one after the other", []checktest.Call{first, checktest.Txn(`[["r",1,null]]`, `[["r",1,[7]]]`, 2, 3)}, checking.Valid, "2 transactions are strictly serializable"},
		{"nothing read", []checktest.Call{first}, checking.Unknown, "read another transaction's append"},
		{"no transactions", []checktest.Call{checktest.Write("k", 1, 0, 1)}, checking.Unknown, ""},
		{
			"a stale read", []checktest.Call{first, checktest.Txn(`[["r",1,null]]`, `[["r",1,[7]]]`, 2, 3), checktest.Txn(`[["r",1,null]]`, `[["r",1,[]]]`, 4, 5)},
			checking.Invalid, "stale-read n1@1 !n1@5; G-single-realtime",
		},
		{
			"a stale read around a correct one", []checktest.Call{
				checktest.Txn(`[["w",7,4]]`, `[["w",7,4]]`, 1, 2), checktest.Txn(`[["w",7,6]]`, `[["w",7,6]]`, 3, 4),
				checktest.Txn(`[["r",7,null]]`, `[["r",7,4]]`, 5, 8), checktest.Txn(`[["r",7,null]]`, `[["r",7,6]]`, 6, 7),
			},
			checking.Invalid, "stale-read n1@2 n1@4 !n1@8",
		},
		{
			"write skew", []checktest.Call{
				checktest.Txn(`[["r",1,null],["append",2,8]]`, `[["r",1,[]],["append",2,8]]`, 0, 9),
				checktest.Txn(`[["r",2,null],["append",1,7]]`, `[["r",2,[]],["append",1,7]]`, 0, 9),
				checktest.Txn(`[["r",1,null],["r",2,null]]`, `[["r",1,[7]],["r",2,[8]]]`, 10, 11),
			},
			checking.Invalid, "g2 !n1@9 n1@9",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := checktest.Check(t, "cycles", checktest.HistoryOf(t, c.calls...))
			checktest.RequireResult(t, r, c.want, c.detail)
			if c.want == checking.Invalid {
				require.NotEmpty(t, r.Ops)
				require.Equal(t, KindCycle, r.Attach[0].Kind)
			}
		})
	}
}

func checkWith(t *testing.T, name string, h *history.History, o checking.Options) checking.Result {
	results, err := checktest.BuiltIn().Run(t.Context(), h, []string{name}, o)
	require.NoError(t, err)
	return results[len(results)-1]
}

// The model is the one in the options, or else the one that the history records.
func TestConsistencyModel(t *testing.T) {
	skew := checktest.HistoryOf(t,
		checktest.Txn(`[["r",1,null],["append",2,8]]`, `[["r",1,[]],["append",2,8]]`, 1, 9),
		checktest.Txn(`[["r",2,null],["append",1,7]]`, `[["r",2,[]],["append",1,7]]`, 1, 9),
		checktest.Txn(`[["r",1,null]]`, `[["r",1,[7]]]`, 10, 11))
	h := &history.History{}
	checktest.AddNote(t, h, 0, history.Controller, history.FTest, "", history.Test{Version: 1, ConsistencyModel: "snapshot-isolation"})
	for e := range skew.Events() {
		require.NoError(t, h.Append(e))
	}
	r := checkWith(t, "cycles", h, checking.Options{})
	require.Equal(t, checking.Valid, r.Verdict)
	require.Equal(t, "snapshot isolation holds for 3 transactions", r.Why)

	r = checkWith(t, "cycles", h, checking.Options{ConsistencyModel: serial.Serializable})
	require.Equal(t, checking.Invalid, r.Verdict)
	line, err := checking.Decode[checking.Timeline](r.Attach[1].Data)
	require.NoError(t, err)
	require.Equal(t, "G2", line.Anomaly.Name)
	require.Equal(t, []serial.Model{
		serial.RepeatableRead, serial.Serializable, serial.StrongSessionSerializable, serial.StrictSerializable,
	}, line.Anomaly.Violates)

	r = checkWith(t, "cycles", h, checking.Options{ConsistencyModel: "eventual"})
	require.Equal(t, checking.Unknown, r.Verdict)
	require.Contains(t, r.Why, "unknown consistency model")
}

func TestCyclesAndSetKeepTheirLimits(t *testing.T) {
	var txns, adds []checktest.Call
	var elements []int
	for i := range 3000 {
		write := fmt.Sprintf(`[["w",1,%d]]`, i)
		txns, adds = append(txns, checktest.Txn(write, write, i, i+5)), append(adds, checktest.AddToSet(fmt.Sprint(i), i, 4000))
		elements = append(elements, i)
	}
	for name, h := range map[string]*history.History{
		"cycles": checktest.HistoryOf(t, append(txns, checktest.Txn(`[["r",1,null]]`, `[["r",1,2998]]`, 4000, 4001))...),
		"set":    checktest.HistoryOf(t, append(adds, checktest.ReadSet("[7]", 3000, 3001), checktest.ReadSet(string(checktest.JSON(elements)), 4001, 4002))...),
	} {
		for why, o := range map[string]checking.Options{"--check-memory": {Memory: 100 << 10}, "--check-timeout": {Time: -time.Second}} {
			r := checkWith(t, name, h, o)
			require.Equal(t, checking.Unknown, r.Verdict, name)
			require.Contains(t, r.Why, why)
		}
		r := checkWith(t, name, h, checking.Options{Memory: 4 << 20}) // far less than an edge for each pair of writes
		require.Equal(t, checking.Valid, r.Verdict, r.Why)
	}
}
