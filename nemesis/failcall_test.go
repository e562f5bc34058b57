package nemesis

import (
	"io"
	"math/rand/v2"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/cluster"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// A single error hits one node, which is killed only if its target stays read-only after an error.
func TestImpactOfSingleErrors(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	v := fault.View{Nodes: node.Names(3), Up: node.Names(3)}
	readOnly := v
	readOnly.Can = []capability.Name{capability.ReadOnlyAfterError}
	for variant, full := range map[string]bool{"one-sync": false, "one-write": false, "one-full": true, "short-write": true} {
		impact, err := diskError.Deeds.Impact(*diskError.New(variant, selector.All).Next(r, v), v.Nodes)
		require.NoError(t, err)
		require.Len(t, impact.Erring, 1)
		require.Empty(t, impact.Down)
		require.Equal(t, full, len(impact.Full) > 0)

		impact, err = diskError.Deeds.Impact(*diskError.New(variant, selector.One).Next(r, readOnly), v.Nodes)
		require.NoError(t, err)
		require.Len(t, impact.Killed, 1)
	}
	for _, with := range []string{`{}`, `{"error":"sync"}`, `{"error":"one-sync","spare":-1}`} {
		_, err := failCall.Impact(fault.Action{Kind: "fail-call", Nodes: []string{"n1"}, With: []byte(with)})
		require.Error(t, err, with)
	}
}

func TestSingleError(t *testing.T) {
	for _, does := range []string{"goes on", "exits", "never writes"} {
		t.Run(does, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				fleet := harnesstest.New(harnesstest.Mistakes{})
				exits := make(chan string, 1)
				c := cluster.New(fleet, fleet, node.Names(3), func(node string) { exits <- node })
				require.NoError(t, c.Launch(t.Context(), 1, func(string) io.Writer { return io.Discard }))
				if does == "never writes" {
					require.NoError(t, c.Node("n2").Pause(t.Context()))
				}
				in := c.NewInjection()
				err := failCall.Do(t.Context(), in, fault.Action{
					Kind: "fail-call", Nodes: []string{"n2"}, With: []byte(`{"error":"one-sync","spare":1}`),
				})
				require.Equal(t, does == "never writes", err != nil)
				require.Equal(t, does == "never writes", in.DidNothing())
				require.Empty(t, fleet.Slow(), "the error is disarmed")

				process := c.Node("n2").Exited()
				if does == "exits" {
					require.NoError(t, c.Node("n2").Kill(t.Context()))
					require.Equal(t, "n2", <-exits, "the checkers judge the exit")
				}
				require.NoError(t, in.Heal(t.Context()))
				require.Equal(t, node.Names(3), c.View(t.Context()).Up)
				require.Equal(t, does == "exits", process != c.Node("n2").Exited(), "a new process")
				require.NoError(t, c.Close())
			})
		})
	}
}
