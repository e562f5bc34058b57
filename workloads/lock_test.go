package workloads

import (
	"bytes"
	"encoding/json"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
	"github.com/sunder-dev/sunder/workloads/holder"
)

func TestTenureOptions(t *testing.T) {
	for want, spoil := range map[string]func(*TenureOptions){
		"locks must be at least 1":         func(o *TenureOptions) { o.Names = 0 },
		"2 holder processes, got 1":        func(o *TenureOptions) { o.Holders = 1 },
		"writes must be at least 1, got 0": func(o *TenureOptions) { o.Writes = 0 },
		"a second, got 100ms":              func(o *TenureOptions) { o.TTL = 100 * time.Millisecond },
		`no recipe "magic"`:                func(o *TenureOptions) { o.Recipe = "magic" },
	} {
		o := DefaultTenures()
		spoil(&o)
		_, err := NewLock(o)
		require.ErrorContains(t, err, want)
	}
}

// A client acquires, writes a few times and releases, and starts over after any error.
func TestTenuresTakeTurns(t *testing.T) {
	for _, make := range []func(TenureOptions) (workload.Workload, error){NewLock, NewElection} {
		w, err := make(DefaultTenures())
		require.NoError(t, err)
		take, end := w.(*tenures).words.take, w.(*tenures).words.end
		r := rand.New(rand.NewPCG(1, 1))
		turn := workload.Turn{Worker: 3}
		writes, tenures, values := 0, 0, map[string]bool{}
		for turn.Seq = range 2000 {
			call := w.Next(r, turn)
			var last string
			if turn.Last != nil {
				last = turn.Last.Call.F
				require.Equal(t, turn.Last.Kind == history.OK && last != end, call.F != take)
			}
			switch call.F {
			case write:
				require.Equal(t, turn.Last.Call.Key, call.Key)
				require.False(t, values[string(call.Value)])
				values[string(call.Value)] = true
				writes++
			case end:
				require.Equal(t, write, last, "who takes it uses it")
				tenures++
			}
			turn.Last = &workload.Outcome{Call: call, Kind: []history.Kind{
				history.OK, history.OK, history.OK, history.OK, history.OK, history.OK, history.OK, history.Fail, history.Info,
			}[r.IntN(9)]}
		}
		require.Greater(t, tenures, 20)
		require.Greater(t, writes, 5*tenures)
		ops := w.(workload.OperationLister).Operations()
		require.Equal(t, []string{take, write, end}, []string{ops[0].F, ops[1].F, ops[2].F})
	}
}

func TestTenuresNeedAndAreJudged(t *testing.T) {
	o := DefaultTenures()
	w, err := NewLock(o)
	require.NoError(t, err)
	require.Equal(t, []capability.Name{capability.Lock}, w.Needs())
	require.Equal(t, []string{"fencing"}, w.(target.CheckerSelector).Checkers())
	o.Recipe, o.Fencing = holder.Lease, false
	w, err = NewLock(o)
	require.NoError(t, err)
	require.Equal(t, []capability.Name{capability.KV, capability.CAS}, w.Needs())
	require.Equal(t, []string{"mutex"}, w.(target.CheckerSelector).Checkers())
}

func TestCompanionsOfLocks(t *testing.T) {
	w, err := NewLock(DefaultTenures())
	require.NoError(t, err)
	all := w.(harness.CompanionStarter).Companions(&harness.Test{
		Target: harnesstest.New(harnesstest.Mistakes{}), About: history.Test{Target: "raft@v1"},
	})
	var names []string
	place := node.Placement{Members: []node.Member{{Name: "n1"}, {Name: "n2"}, {Name: "n3"}}}
	for _, c := range all {
		names = append(names, c.Name)
		place.Companions = append(place.Companions, node.Member{Name: c.Name, Addr: map[string]string{"peer": c.Name + ":1"}})
		require.Equal(t, c.Name == "guard", c.Dial == nil)
	}
	require.Equal(t, []string{"guard", "c1", "c2", "c3", "c4", "c5"}, names)
	place.Node = "c2"
	spec := all[2].Spec(place)
	require.True(t, spec.Self)
	require.Equal(t, "holderd", spec.Command[0])
	var c holder.Config
	require.NoError(t, json.Unmarshal([]byte(spec.Command[1]), &c))
	require.Equal(t, "c2:1", c.Listen)
	require.Equal(t, "guard:1", c.Guard)
	require.Equal(t, "raft@v1", c.Target)
	require.Equal(t, []string{"lock-1", "lock-2", "lock-3", "lock-4"}, c.Locks)
	require.Equal(t, "n2", c.Members[0].Name, "each calls another member first")
	require.False(t, c.Prepares)
}

func TestCompanionOutputBecomesNotes(t *testing.T) {
	w, err := NewLock(DefaultTenures())
	require.NoError(t, err)
	at := func(monotonic int64) time.Duration { return time.Duration(monotonic - 100) }
	parse := w.(harness.CompanionStarter).ParseOutput
	f, note, ok := parse([]byte(`{"lost":{"process":3,"lock":"lock-1","token":7,"monotonic_ns":350}}`), at)
	require.True(t, ok)
	require.Equal(t, history.FLost, f)
	require.JSONEq(t, `{"process":3,"lock":"lock-1","token":7,"at_ns":250}`, string(note))
	line := `{"guarded":{"seq":1,"process":3,"lock":"lock-1","token":7,"highest":0,"value":5,"accepted":true}}`
	f, note, ok = parse([]byte(line), at)
	require.True(t, ok)
	require.Equal(t, history.FGuarded, f)
	require.JSONEq(t, line, string(bytes.Join([][]byte{[]byte(`{"guarded":`), note, []byte(`}`)}, nil)))
	for _, other := range []string{"", "panic: oh dear", `{"level":"info"}`, `7`} {
		_, _, ok = parse([]byte(other), at)
		require.False(t, ok, other)
	}
}
