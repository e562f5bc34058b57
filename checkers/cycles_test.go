package checkers

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/serial"
	"github.com/sunder-dev/sunder/harness/history"
)

func txn(ask, tell string, start, end int) call {
	return call{f: "txn", ask: ask, tell: tell, start: start, end: end, kind: history.OK}
}

func TestCycles(t *testing.T) {
	first := txn(`[["append",1,7]]`, `[["append",1,7]]`, 0, 1)
	for _, c := range []struct {
		name  string
		calls []call
		want  Verdict
		why   string
	}{
		{"one after the other", []call{first, txn(`[["r",1,null]]`, `[["r",1,[7]]]`, 2, 3)}, Valid, "2 transactions are strictly serializable"},
		{"nothing read", []call{first}, Unknown, "read another transaction's append"},
		{"no transactions", []call{wrote("k", 1, 0, 1)}, Unknown, ""},
		{
			"a stale read", []call{first, txn(`[["r",1,null]]`, `[["r",1,[7]]]`, 2, 3), txn(`[["r",1,null]]`, `[["r",1,[]]]`, 4, 5)},
			Invalid, "(G-single-realtime); strong snapshot isolation is violated",
		},
		{
			"write skew", []call{
				txn(`[["r",1,null],["append",2,8]]`, `[["r",1,[]],["append",2,8]]`, 0, 9),
				txn(`[["r",2,null],["append",1,7]]`, `[["r",2,[]],["append",1,7]]`, 0, 9),
				txn(`[["r",1,null],["r",2,null]]`, `[["r",1,[7]],["r",2,[8]]]`, 10, 11),
			},
			Invalid, "G2",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := check(t, "cycles", historyOf(t, c.calls...))
			require.Equal(t, c.want, r.Verdict, r.Why)
			require.Contains(t, r.Why, c.why)
			if c.want == Invalid {
				require.NotEmpty(t, r.Ops)
				require.Equal(t, KindCycle, r.Attach[0].Kind)
			}
		})
	}
}

func checkWith(t *testing.T, name string, h *history.History, o Options) Result {
	results, err := Default().Run(t.Context(), h, []string{name}, o)
	require.NoError(t, err)
	return results[len(results)-1]
}

// The model is the one in the options, or else the one that the history records.
func TestConsistencyModel(t *testing.T) {
	skew := historyOf(t,
		txn(`[["r",1,null],["append",2,8]]`, `[["r",1,[]],["append",2,8]]`, 1, 9),
		txn(`[["r",2,null],["append",1,7]]`, `[["r",2,[]],["append",1,7]]`, 1, 9),
		txn(`[["r",1,null]]`, `[["r",1,[7]]]`, 10, 11))
	h := &history.History{}
	note(t, h, 0, history.Controller, history.FTest, "", history.Test{Version: 1, ConsistencyModel: "snapshot-isolation"})
	for e := range skew.Events() {
		require.NoError(t, h.Append(e))
	}
	r := checkWith(t, "cycles", h, Options{})
	require.Equal(t, Valid, r.Verdict)
	require.Equal(t, "snapshot isolation holds for 3 transactions", r.Why)

	r = checkWith(t, "cycles", h, Options{ConsistencyModel: serial.Serializable})
	require.Equal(t, Invalid, r.Verdict)
	line, err := Decode[Timeline](r.Attach[1].Data)
	require.NoError(t, err)
	require.Equal(t, "G2", line.Anomaly.Name)
	require.Equal(t, []serial.Model{
		serial.RepeatableRead, serial.Serializable, serial.StrongSessionSerializable, serial.StrictSerializable,
	}, line.Anomaly.Violates)

	r = checkWith(t, "cycles", h, Options{ConsistencyModel: "eventual"})
	require.Equal(t, Unknown, r.Verdict)
	require.Contains(t, r.Why, "unknown consistency model")
}

func TestCyclesAndSetKeepTheirLimits(t *testing.T) {
	var txns, adds []call
	for i := range 3000 {
		write := fmt.Sprintf(`[["w",1,%d]]`, i)
		txns, adds = append(txns, txn(write, write, i, i+5)), append(adds, added(fmt.Sprint(i), i, 4000))
	}
	for name, h := range map[string]*history.History{
		"cycles": historyOf(t, append(txns, txn(`[["r",1,null]]`, `[["r",1,2998]]`, 4000, 4001))...),
		"set":    historyOf(t, append(adds, all("[7]", 3000, 3001))...),
	} {
		for why, o := range map[string]Options{"--check-memory": {Memory: 100 << 10}, "--check-timeout": {Time: -time.Second}} {
			r := checkWith(t, name, h, o)
			require.Equal(t, Unknown, r.Verdict, name)
			require.Contains(t, r.Why, why)
		}
		r := checkWith(t, name, h, Options{Memory: 4 << 20}) // far less than an edge for each pair of writes
		require.Equal(t, Valid, r.Verdict, r.Why)
	}
}

func TestCheckerIsChosenFromAllOperations(t *testing.T) {
	write := txn(`[["w",1,2]]`, `[["w",1,2]]`, 2, 3)
	renamed := write
	renamed.f = "write"
	for name, c := range map[string]struct {
		calls []call
		want  string
	}{
		"an empty transaction first": {[]call{txn(`[]`, `[]`, 0, 1), write}, "cycles"},
		"a transaction as a write":   {[]call{read("k", "1", 0, 1), renamed}, "cycles"},
		"a read before the adds":     {[]call{all("[]", 0, 1), added("1", 2, 3)}, "set"},
		"lists in a register":        {[]call{{f: "write", ask: `[["a",1,2]]`, kind: ok}}, "linear"},
	} {
		require.Equal(t, []string{c.want}, ForHistory(historyOf(t, c.calls...)), name)
	}
}
