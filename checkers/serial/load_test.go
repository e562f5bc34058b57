package serial

import (
	"encoding/json"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

// sequential makes a history of one client from pairs of an invocation and its completion.
func sequential(t *testing.T, values ...string) *history.History {
	h := &history.History{}
	for i, value := range values {
		kind := []history.Kind{history.Invoke, history.OK}[i%2]
		require.NoError(t, h.Append(history.Event{At: time.Duration(i), Kind: kind, F: "txn", Value: json.RawMessage(value)}))
	}
	return h
}

func TestHistoriesThatCannotBeJudged(t *testing.T) {
	const w, a = `[["w",1,2]]`, `[["append",1,2]]`
	for _, c := range []struct {
		want, initial string
		values        []string
	}{
		{"event 1, which completes event 0: the completion lacks an operation", "", []string{a, `[]`}},
		{"has 2 operations, but its invocation has 1", "", []string{a, `[["append",1,2],["r",1,[2]]]`}},
		{"is not the one invoked, append 2 to 1", "", []string{a, `[["append",1,3]]`}},
		{"is not the one invoked", "", []string{a, `[["append",4,2]]`}},
		{"is not the one invoked", "", []string{a, w}},
		{"is not the one invoked, read 1", "", []string{`[["r",1,null]]`, a}},
		{"the completion is not a transaction", "", []string{a, ``}},
		{"the read of key 1 has no result", "", []string{`[["r",1]]`, `[["r",1]]`}},
		{"key 1 is a list", "", []string{a, a, `[["r",1]]`, `[["r",1,2]]`}},
		{"event 2: the test writes 2 to key 1 again (first at event 0)", "", []string{a, a, a}},
		{"writes 2 to key 1 again", "", []string{`[["w",1,2],["w",1,2.0]]`}},
		{"writes the initial value null", "", []string{`[["w",1,null]]`}},
		{"writes the initial value 2", "2", []string{w}},
		{"--initial applies to registers", "0", []string{a}},
		{"cannot be compared", "", []string{`[["w",1,1e9999999]]`}},
	} {
		_, err := Load(t.Context(), sequential(t, c.values...), Options{Initial: json.RawMessage(c.initial)})
		require.ErrorContains(t, err, c.want, c.values)
	}
}

func TestValuesOfRegisters(t *testing.T) {
	const read = `[["r","x"]]`
	for _, c := range []struct {
		initial string
		values  []string
		want    Anomaly
	}{
		{"0", []string{read, `[["r","x",0.0]]`}, ""},
		{"[1]", []string{read, `[["r","x",[1]]]`}, ""},
		{"0", []string{read, `[["r","x",null]]`}, Garbage},
		{"0", []string{`[["w","x",1]]`, `[["w","x",1]]`, read, `[["r","x",0]]`}, Session},
		{"", []string{`[["w","x",[1,{"a":"]"}]]]`, `[["w","x",[1,{"a":"]"}]]]`, read, `[ ["r", "\u0078", [1, {"a": "]"}] ] ]`}, ""},
	} {
		txns, err := Load(t.Context(), sequential(t, c.values...), Options{Initial: json.RawMessage(c.initial)})
		require.NoError(t, err)
		f, err := Check(t.Context(), txns)
		require.NoError(t, err)
		if c.want == "" {
			require.Nil(t, f, c.values)
		} else {
			require.Equal(t, c.want, f.Anomaly, c.values)
		}
	}
}

func TestReadUncommitted(t *testing.T) {
	aborted, open := done("a 1 1, a 1 3", 0, 9), done("a 1 1, a 1 3", 0, 9)
	aborted.kind, open.kind = history.Fail, history.Info
	for name, c := range map[string]struct {
		writer txnSpec
		legal  bool
	}{
		"a write cycle":               {done("a 1 1, a 1 3", 0, 9), false},
		"the writer aborted":          {aborted, true},
		"the writer may have aborted": {open, true},
	} {
		h := historyOf(t, c.writer, done("a 1 2", 0, 9), done("r 1 1 2 3", 0, 9))
		txns, err := Load(t.Context(), h, Options{Model: ReadUncommitted})
		require.NoError(t, err)
		f, err := Check(t.Context(), txns)
		require.NoError(t, err)
		require.Equal(t, c.legal, f == nil, name)
	}
}

// The search orders the blind writes of histories that are too long for the oracle.
func TestLongLegalHistoriesAreProved(t *testing.T) {
	for seed := range uint64(8) {
		snapshots := seed%2 == 0
		h := simulate(rand.New(rand.NewPCG(seed, 1)), 300, 12, snapshots).history(t)
		for _, model := range Models() {
			if snapshots && model.definition().level.isolation == serial {
				continue
			}
			txns, err := Load(t.Context(), h, Options{Model: model})
			require.NoError(t, err)
			f, err := Check(t.Context(), txns)
			require.NoError(t, err)
			require.Nil(t, f, "seed %d, %s", seed, model)
			require.Zero(t, txns.Loose(), "seed %d, %s", seed, model)
		}
	}
}
