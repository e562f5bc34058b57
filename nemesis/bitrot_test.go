package nemesis

import (
	"io"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/cluster"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/node"
)

// Each variant applies its kind of damage, never to a majority. Invalid settings are rejected.
func TestBitrot(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	v := fault.View{Nodes: node.Names(5), Up: node.Names(5), Leaders: []string{"n2"}}
	for range 100 {
		for _, variant := range damages {
			f := bitrot.New(variant, "").Next(r, v)
			s, err := fault.Settings[damageSettings](f.Deeds[0])
			require.NoError(t, err)
			require.EqualValues(t, variant, s.How)
			require.LessOrEqual(t, len(f.Nodes), 2)
		}
	}
	_, err := bitrot.Deeds["damage-files"].Impact(fault.Action{Nodes: []string{"n1"}, With: []byte(`{"how":"fire"}`)})
	require.ErrorContains(t, err, `unknown damage "fire"; choose from flip, zero, truncate`)
}

// If a server refuses to start on damaged files, they are restored and the exit is not reported. A server that
// tolerates the damage keeps it. Both are up after the heal.
func TestRestartOnDamagedFiles(t *testing.T) {
	for _, how := range damages {
		t.Run(how, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				fake := harnesstest.New(harnesstest.Mistakes{})
				var exits []string
				c := cluster.New(fake, fake, node.Names(3), func(node string) { exits = append(exits, node) })
				require.NoError(t, c.Launch(t.Context(), 1, func(string) io.Writer { return io.Discard }))
				in := c.NewInjection()
				require.NoError(t, bitrot.Deeds["damage-files"].Do(t.Context(), in, fault.Action{
					Kind: "damage-files", Nodes: []string{"n2"}, With: []byte(`{"how":"` + how + `","draw":1}`),
				}))
				evidence, err := in.Evidence()
				require.NoError(t, err)
				require.JSONEq(t, `{"rotten":["n2"],"damage":{"n2":"`+how+`"}}`, string(evidence))
				require.Equal(t, []string{"n2"}, fake.Slow())
				require.NoError(t, in.Heal(t.Context()))
				require.True(t, slices.Contains(c.View(t.Context()).Up, "n2"))
				require.NoError(t, c.Close())
				synctest.Wait()
				require.Empty(t, exits)
				require.Equal(t, how == string(node.BitFlipped), slices.Equal([]string{"n2"}, fake.Restored()))
			})
		})
	}
}
