package serial

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

var histories = flag.Uint64("serial.histories", 3_000, "number of mutated histories to compare with the oracle")

// simulate returns a history of a store with snapshot isolation, or of a strictly serializable one.
func simulate(r *rand.Rand, txns, clients int, snapshots bool) simHistory {
	h := simHistory{registers: r.IntN(2) == 0}
	type client struct {
		txn, process int
		phase        int // 0 idle, 1 invoked, 2 has a snapshot, 3 finished
		snapshot     simState
	}
	all := make([]client, clients)
	for i := range all {
		all[i].process = i
	}
	var state simState
	keys, value := 2+r.IntN(2), 0
	for now, open := 0, 0; len(h.txns) < txns || open > 0; now += r.IntN(2) {
		c := &all[r.IntN(clients)]
		if c.phase == 0 {
			if len(h.txns) == txns {
				continue
			}
			x := simTxn{process: c.process, begin: now, kind: history.OK}
			for range 1 + r.IntN(4) {
				o := simOp{write: r.IntN(2) == 0, key: r.IntN(keys)}
				if o.write {
					value++
					o.value = value
				}
				x.ops = append(x.ops, o)
			}
			c.txn, c.phase, h.txns = len(h.txns), 1, append(h.txns, x)
			now, open = now+1, open+1
			continue
		}
		switch x := &h.txns[c.txn]; c.phase {
		case 1:
			c.snapshot, c.phase = state, 2
		case 2:
			c.phase = 3
			if !snapshots {
				c.snapshot = state
			}
			h.commit(r, x, c.snapshot, &state)
		default:
			x.end, c.phase, open = now, 0, open-1
			if r.IntN(8) == 0 {
				x.kind, c.process = history.Info, c.process+clients
			}
		}
	}
	return h
}

// commit runs a transaction on its snapshot. It fails at random, or if a key that it writes has changed.
func (h simHistory) commit(r *rand.Rand, x *simTxn, snapshot simState, state *simState) {
	local, after, conflict := snapshot, *state, false
	for i, o := range x.ops {
		if o.write {
			conflict = conflict || !slices.Equal(snapshot[o.key], state[o.key])
			h.apply(&local, o)
			h.apply(&after, o)
		} else {
			x.ops[i].got = slices.Clone(local[o.key])
		}
	}
	if conflict || r.IntN(10) == 0 {
		x.kind = history.Fail
	} else {
		*state = after
	}
}

// mutate applies one random mutation.
func (h *simHistory) mutate(r *rand.Rand) {
	n := r.IntN(len(h.txns))
	x := &h.txns[n]
	o := &x.ops[r.IntN(len(x.ops))]
	values, results := []int{31}, [][]int{nil} // of the key; no transaction writes 31
	var reads []*simOp
	for _, other := range h.txns {
		for i, p := range other.ops {
			if !p.write && other.kind == history.OK {
				reads = append(reads, &other.ops[i])
			}
		}
	}
	choice := r.IntN(16)
	if choice >= 8 && len(reads) > 0 {
		o = reads[r.IntN(len(reads))]
	}
	for _, other := range h.txns {
		for _, p := range other.ops {
			if p.key == o.key && p.write {
				values = append(values, p.value, p.value, p.value)
			} else if p.key == o.key {
				results = append(results, p.got)
			}
		}
	}
	value := values[r.IntN(len(values))]
	switch choice {
	case 0:
		h.txns = slices.Delete(h.txns, n, n+1)
	case 1:
		x.kind = map[history.Kind]history.Kind{history.OK: history.Fail, history.Fail: history.OK, history.Info: history.OK}[x.kind]
	case 2:
		x.kind, x.process = history.Info, 100
	case 3:
		x.begin, x.process = r.IntN(h.txns[len(h.txns)-1].end+4), 100
		x.end = x.begin + r.IntN(4)
	case 4:
		o.key = (o.key + 1) % 2
	case 5:
		o.write, o.value, o.got = !o.write, 30, nil
	case 6:
		other := &x.ops[r.IntN(len(x.ops))]
		*o, *other = *other, *o
	case 7:
		o.value = value
	case 8, 9:
		o.got = results[r.IntN(len(results))]
	case 10, 11:
		o.got = o.got[:r.IntN(max(len(o.got), 1))]
	default:
		at := r.IntN(len(o.got) + 1)
		switch {
		case h.registers:
			o.got = []int{value}
		case choice == 12 && at < len(o.got):
			o.got = slices.Delete(o.got, at, at+1)
		case choice == 13 && at+1 < len(o.got):
			o.got[at], o.got[at+1] = o.got[at+1], o.got[at]
		case choice == 14:
			o.got = slices.Insert(o.got, at, value)
		default:
			o.got = append(o.got, value)
		}
	}
}

func (h simHistory) text(x simTxn, answered bool) json.RawMessage {
	var ops []string
	for _, o := range x.ops {
		f, value := "r", strings.ReplaceAll(fmt.Sprint(o.got), " ", ",")
		switch {
		case o.write:
			f, value = map[bool]string{true: "w", false: "append"}[h.registers], fmt.Sprint(o.value)
		case !answered || h.registers && len(o.got) == 0:
			value = "null"
		case h.registers:
			value = fmt.Sprintf("%d.0", o.got[0])
		}
		ops = append(ops, fmt.Sprintf(`[%q,%d,%s]`, f, o.key, value))
	}
	return json.RawMessage("[" + strings.Join(ops, ",") + "]")
}

func (h simHistory) history(t testing.TB) *history.History {
	var events []history.Event
	for _, x := range h.txns {
		events = append(events,
			history.Event{At: time.Duration(x.begin), Process: x.process, Kind: history.Invoke, F: "txn", Value: h.text(x, false)},
			history.Event{At: time.Duration(x.end), Process: x.process, Kind: x.kind, F: "txn", Value: h.text(x, x.kind == history.OK)})
	}
	slices.SortStableFunc(events, func(a, b history.Event) int { return cmp.Compare(a.At, b.At) })
	out := &history.History{}
	for _, e := range events {
		require.NoError(t, out.Append(e))
	}
	return out
}

// For every model, the checker finds an anomaly exactly if no execution explains the history, and the history violates
// all models that the finding names.
func TestMutationsAgreeWithOracle(t *testing.T) {
	outcomes, anomalies := map[string]int{}, map[Anomaly]int{}
	for seed := range *histories {
		r := rand.New(rand.NewPCG(seed, 37))
		sim := simulate(r, 3+r.IntN(4), 2+r.IntN(4), r.IntN(2) == 0)
		require.True(t, sim.legal(oracleRules[StrongSnapshotIsolation]), "seed %d", seed)
		sim.mutate(r)
		h := sim.history(t)
		if sim.ambiguous() {
			_, err := loadDefault(h)
			require.ErrorContains(t, err, "write unique values", "seed %d", seed)
			outcomes["unknown"]++
			continue
		}
		legal := map[Model]bool{}
		for model, rules := range oracleRules {
			legal[model] = sim.legal(rules)
		}
		for _, model := range Models() {
			txns, err := Load(t.Context(), h, Options{Model: model})
			if err != nil && model == ReadUncommitted { // a value of a failed transaction was written again
				require.ErrorContains(t, err, "write unique values", "seed %d", seed)
				continue
			}
			require.NoError(t, err, "seed %d", seed)
			f, err := Check(t.Context(), txns)
			require.NoError(t, err, "seed %d", seed)
			// Read uncommitted has no oracle of its own: it allows at least what read committed does.
			if f == nil && (txns.Loose() > 0 || !legal[model] && model != ReadUncommitted) ||
				f != nil && (!slices.Contains(f.Violates, model) ||
					slices.ContainsFunc(f.Violates, func(m Model) bool { return legal[m] })) {
				t.Fatalf("seed %d, %s: the oracle says %v, the checker %+v, of %+v", seed, model, legal, f, sim)
			}
			outcomes[fmt.Sprint(f == nil)]++
			if f != nil {
				anomalies[f.Anomaly]++
			}
		}
	}
	t.Log(outcomes, anomalies)
	require.Greater(t, outcomes["true"], int(*histories))
	require.Greater(t, outcomes["false"], int(*histories))
	require.Positive(t, outcomes["unknown"])
}
