package harness_test

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
	"github.com/sunder-dev/sunder/nemesis"
)

// withCompanions is a workload whose clients call through two companions, each a holder from its first call on. A third
// companion is never called.
type withCompanions struct{ fake *harnesstest.Fake }

func (withCompanions) Needs() []capability.Name { return nil }
func (withCompanions) Lease() time.Duration     { return time.Second }

func (withCompanions) Holds(o workload.Outcome) bool {
	return o.Kind == history.OK && o.Call.F == "hold"
}

func (withCompanions) Next(_ *rand.Rand, t workload.Turn) workload.Call {
	return workload.Call{F: []string{"hold", "drop"}[t.Seq%2], Key: "k"}
}

func (b withCompanions) Invoke(ctx context.Context, c target.Client, call workload.Call) (workload.Answer, error) {
	name := c.(calls).name
	if call.F == "hold" {
		b.fake.Print(name, fmt.Sprintf("lost %d", call.Process))
	}
	select {
	case <-ctx.Done():
	case <-time.After(50 * time.Millisecond):
	}
	return workload.Answer{}, nil
}

// calls is a client that calls through a companion.
type calls struct{ name string }

func (calls) Close() error { return nil }

func (b withCompanions) Companions(*harness.Test) (all []workload.Companion) {
	for _, name := range []string{"c1", "c2", "guard"} {
		c := workload.Companion{
			Name: name,
			Spec: func(p node.Placement) node.Spec {
				if len(p.Members) != 5 || len(p.Companions) != 3 {
					panic(fmt.Sprint("it is told of ", p.Members, p.Companions))
				}
				return node.Spec{Name: name, Self: true}
			},
			Ready: func(context.Context, node.Node) error { return nil },
		}
		if name != "guard" {
			c.Dial = func(_ context.Context, n node.Node) (target.Client, error) { return calls{n.Name()}, nil }
		}
		all = append(all, c)
	}
	return all
}

func (withCompanions) ParseOutput(line []byte, at func(int64) time.Duration) (string, json.RawMessage, bool) {
	process, ok := strings.CutPrefix(string(line), "lost ")
	note := fmt.Sprintf(`{"process":%s,"lock":"k","token":1,"at_ns":%d}`, process, max(0, at(node.Monotonic())-time.Hour))
	return history.FLost, json.RawMessage(note), ok
}

// Clients call through companions, faults can target the holder, companions' output is recorded in the history, and
// cluster members do not know of companions.
func TestCompanions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{})
		test := newTest(t, fake, "pause@holder=1s/500ms+kill@n1=1s/1s")
		test.Workload = withCompanions{fake}
		test.About.Checkers = checkers.Always()
		h, results, err := run(t, t.Context(), test)
		require.NoError(t, err)
		require.Equal(t, checking.Valid, results["recovery"].Verdict, results["recovery"].Why)
		require.Equal(t, checking.Valid, results["progress"].Verdict, "nothing is read at the end: %s", results["progress"].Why)
		notes := h.Notes()
		require.NoError(t, notes.Err())
		require.Equal(t, []string{"c1", "c2", "guard"}, notes.Test.Companions)
		require.Equal(t, node.Names(5), notes.Test.Nodes)
		require.NotEmpty(t, notes.Lost)
		require.True(t, notes.Last.Nothing)
		for op := range h.Ops() {
			require.Contains(t, []string{"c1", "c2"}, op.Call.Node)
		}
		selected := map[string]bool{}
		for _, f := range notes.Faults {
			require.True(t, f.Confirmed, f.Err)
			if f.F == "pause" {
				selected[f.Impact.Down[0]] = true
			}
		}
		require.Subset(t, []string{"c1", "c2"}, keys(selected))
		require.NotEmpty(t, selected)
		require.Empty(t, notes.Exits)
	})
}

func keys(m map[string]bool) (all []string) {
	for k := range m {
		all = append(all, k)
	}
	return all
}

// A schedule may name companions, but only existing ones.
func TestASchedulesCompanions(t *testing.T) {
	fake := harnesstest.New(harnesstest.Mistakes{})
	test := newTest(t, fake, "none")
	test.Deeds = nemesis.Default().Deeds()
	test.Schedule = &fault.Schedule{Version: fault.ScheduleVersion, Nodes: node.Names(5), Faults: []fault.Scheduled{{
		For: fault.Duration(time.Second), Fault: &fault.Fault{
			Family: "pause", Nodes: []string{"c1"}, Deeds: []fault.Action{{Kind: "pause", Nodes: []string{"c1"}}},
		},
	}}}
	require.ErrorContains(t, test.Validate(), `"c1" is not a node of this cluster`)
	test.Workload = withCompanions{fake}
	require.NoError(t, test.Validate())
}
