package nemesis

import (
	"io"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/cluster"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
	"github.com/sunder-dev/sunder/nemesis/internal/trap"
)

// A failpoint fault targets only running nodes, and varies its failpoints.
func TestFailpointFaults(t *testing.T) {
	v := fault.View{Nodes: node.Names(5), Up: []string{"n2"}}
	r := rand.New(rand.NewPCG(1, 1))
	seen := make(map[string]bool)
	for range 100 {
		f := Default()["failpoint"].New("", selector.All).Next(r, v)
		require.Equal(t, []string{"n2"}, f.Nodes)
		seen[string(f.Deeds[0].With)] = true
		_, err := Default().Deeds()[f.Deeds[0].Kind].Impact(f.Deeds[0])
		require.NoError(t, err)
		require.NotEqual(t, errorVariant, f.Variant)
		require.NotContains(t, string(f.Deeds[0].With), "during", "this target has no operations")
	}
	require.Greater(t, len(seen), 90)
}

func TestFailpointsByName(t *testing.T) {
	v := fault.View{Nodes: node.Names(3), Up: node.Names(3), Can: []capability.Name{capability.Compact}}
	for spec, action := range map[string]string{
		"failpoint:crash": "crash-at", "failpoint:stall": "stall-at", "failpoint:error": "fail-at", "failpoint-power:lost": "lose-power-at",
	} {
		streams, err := Default().Parse(spec+":beforeSave:300ms@n1:n3", time.Second, time.Second)
		require.NoError(t, err)
		f := streams[0].Nemesis.Next(rand.New(rand.NewPCG(1, 1)), v)
		require.Equal(t, spec, f.Name())
		require.Equal(t, []string{"n1", "n3"}, f.Nodes)
		require.Equal(t, action, f.Deeds[0].Kind)
		require.JSONEq(t, `{"point":"beforeSave","during":["store.compact"],"for":"300ms"}`, string(f.Deeds[0].With))
		impact, err := streams[0].Deeds[action].Impact(f.Deeds[0])
		require.NoError(t, err)
		require.True(t, impact.Past, "checkers must know of the compaction")
	}
	for spec, say := range map[string]string{
		"failpoint:crash:":       "the name of a failpoint is missing",
		"failpoint:stall:a:soon": `must be above 0s and at most 4s, got "soon"`,
		"failpoint:stall:a:1m":   `at most 4s, got "1m"`,
		"failpoint:beforeSave":   "choose from crash, stall, error",
		"power:lost:beforeSave":  `power has no variant "lost:beforeSave"`,
	} {
		_, err := Default().Parse(spec, time.Second, time.Second)
		require.ErrorContains(t, err, say, spec)
	}
}

// inCluster runs a test with three nodes in memory.
func inCluster(t *testing.T, test func(*testing.T, *cluster.Cluster)) {
	synctest.Test(t, func(t *testing.T) {
		fleet := harnesstest.New(harnesstest.Mistakes{})
		c := cluster.New(fleet, fleet, node.Names(3), func(string) {})
		require.NoError(t, c.Launch(t.Context(), 1, func(string) io.Writer { return io.Discard }))
		test(t, c)
		require.NoError(t, c.Close())
	})
}

func TestAMisspeltFailpointIsNeverConfirmed(t *testing.T) {
	for _, kind := range []string{"crash-at", "stall-at", "fail-at", "lose-power-at"} {
		inCluster(t, func(t *testing.T, c *cluster.Cluster) {
			action := fault.Action{Kind: kind, Nodes: []string{"n2"}, With: []byte(`{"point":"typo","for":"1s"}`)}
			require.ErrorContains(t, Default().Deeds()[kind].Do(t.Context(), c.NewInjection(), action), `named "typo"`, kind)
		})
	}
}

// A node that is held at a failpoint counts as crashed there, whichever fault kills it.
func TestAnotherFaultKillsAtTheFailpoint(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster.Cluster) {
		done := make(chan error)
		go func() {
			done <- trap.CrashAt(t.Context(), c.NewInjection(), []string{"n2"}, trap.StopSettings{For: fault.Duration(time.Second)})
		}()
		synctest.Wait()
		require.NoError(t, c.NewInjection().Hold(t.Context(), killed, "n2"))
		require.NoError(t, <-done)
	})
}

func TestAStallDeclaresThatItHoldsAGoroutine(t *testing.T) {
	action := fault.Action{Kind: "stall-at", Nodes: []string{"n2"}, With: []byte(`{"for":"1s"}`)}
	impact, err := Default().Deeds()[action.Kind].Impact(action)
	require.NoError(t, err)
	require.Equal(t, fault.Impact{Held: true}, impact)
}

func TestHalfOfRandomTrapsWaitForAnAppliedEntry(t *testing.T) {
	r, applying := aRand(), 0
	for range 900 {
		if randomPoint(r, fault.View{}, crashVariant, "").Applying {
			applying++
		}
	}
	require.InDelta(t, 450, applying, 50)
}

func TestMostCrashesOfAServiceWaitForASync(t *testing.T) {
	for name, c := range map[string]struct {
		view    fault.View
		variant string
		want    int
	}{
		"a service":         {fault.View{Adapt: true}, crashVariant, 750},
		"a stall":           {fault.View{Adapt: true}, stallVariant, 0},
		"a built-in server": {fault.View{}, crashVariant, 0},
	} {
		r := aRand()
		syncs := 0
		for range 1000 {
			if s := randomPoint(r, c.view, c.variant, ""); s.Syncs {
				require.False(t, s.Applying, name)
				syncs++
			}
		}
		require.InDelta(t, c.want, syncs, float64(c.want)/10, name)
	}
}
