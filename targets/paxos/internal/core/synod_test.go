package core

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/targets/internal/member"
)

func newSynods(t *testing.T, seed uint64, names []string) *member.Network {
	return member.NewNetwork(seed, names, func(id string, remembered json.RawMessage) member.Core {
		s, err := NewSynod(id, names, seed, remembered)
		require.NoError(t, err)
		return s
	})
}

// register is the porcupine model of an initially empty register. An indeterminate write may or may not take effect.
var register = porcupine.Model{
	Init: func() any { return "" },
	Step: func(state, input, output any) (bool, any) {
		held, in, out := state.(string), input.(member.Request), output.(member.Answer)
		found := ""
		if out.Value != nil {
			found = *out.Value
		}
		switch {
		case in.Op == member.Get:
			return found == held, held
		case out.Outcome == member.Mismatch:
			return found == held && held != in.Old, held
		case in.Op == member.CAS && held != in.Old:
			return out.Outcome == member.Indeterminate, held
		}
		return true, in.Value
	},
}

// Each key is linearizable under loss, delays, partitions and restarts, and a healed cluster serves.
func TestSynodIsARegister(t *testing.T) {
	answered := 0
	for seed := range uint64(60) {
		r := rand.New(rand.NewPCG(seed, 5))
		names := nodes(3 + 2*r.IntN(2))
		n := newSynods(t, seed, names)
		n.Loss, n.Slow = []float64{0, 0.05, 0.2}[r.IntN(3)], []int{1, 3, 12}[r.IntN(3)]
		calls := map[uint64]porcupine.Operation{}
		var open []uint64
		collect := func() {
			open = slices.DeleteFunc(open, func(id uint64) bool {
				a, ok := n.Answers[id]
				if o := calls[id]; ok && a.Outcome == member.Refused {
					delete(calls, id)
				} else if ok && a.Outcome != member.Indeterminate {
					o.Output, o.Return = a, int64(2*n.Now()+1)
					calls[id] = o
					answered++
				}
				return ok
			})
		}
		for id := uint64(1); id <= 60; id++ {
			switch r.IntN(12) {
			case 0:
				n.Stop(names[r.IntN(len(names))])
			case 1, 2:
				n.Cut(names[:1+r.IntN(len(names)-1)], names[len(names)-1:])
			case 3, 4, 5:
				n.Heal()
			}
			q := member.Request{
				ID: id, Op: []member.Op{member.Get, member.Put, member.CAS}[r.IntN(3)], Key: "x",
				Value: fmt.Sprint(id), Old: fmt.Sprint(id - uint64(1+r.IntN(3))),
			}
			calls[id] = porcupine.Operation{ClientId: int(id), Input: q, Call: int64(2 * n.Now())}
			open = append(open, id)
			n.Request(names[r.IntN(len(names))], q)
			for range r.IntN(30) {
				n.Run(1)
				collect()
			}
		}
		n.Heal()
		n.Loss, n.Slow = 0, 2
		n.Run(2 * patience)
		collect()
		n.Request(names[0], member.Request{ID: 99, Op: member.Get, Key: "x"})
		n.Run(patience)
		require.Equal(t, member.OK, n.Answers[99].Outcome, "seed %d", seed)
		var all []porcupine.Operation
		for _, o := range calls {
			if o.Output == nil { // unanswered or indeterminate
				if o.Input.(member.Request).Op == member.Get {
					continue
				}
				o.Output, o.Return = member.Answer{Outcome: member.Indeterminate}, 1<<40
			}
			all = append(all, o)
		}
		require.True(t, porcupine.CheckOperations(register, all), "seed %d", seed)
	}
	require.Greater(t, answered, 1000)
}

func TestSynodBadInputAndNoQuorum(t *testing.T) {
	names := nodes(3)
	n := newSynods(t, 1, names)
	n.Run(1)
	for _, text := range []string{"7", `{"kind":"took","key":"x","ballot":9}`} {
		require.Equal(t, member.Effects{}, n.Core("n1").Receive("n2", json.RawMessage(text)), text)
	}
	n.Stop("n2")
	n.Stop("n3")
	n.Request("n1", member.Request{ID: 1, Op: member.Put, Key: "x", Value: "a"})
	n.Request("n1", member.Request{ID: 2, Op: member.Get, Key: "x"})
	n.Run(2 * patience)
	require.Equal(t, member.Refused, n.Answers[1].Outcome, "it was never sent")
	require.Equal(t, member.Refused, n.Answers[2].Outcome)
	_, err := NewSynod("n1", names, 1, json.RawMessage("nonsense"))
	require.Error(t, err)
}
