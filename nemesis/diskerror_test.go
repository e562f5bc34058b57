package nemesis

import (
	"encoding/json"
	"io"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/cluster"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// Each variant fails the system calls that it names. Invalid settings are rejected.
func TestDiskErrors(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	v := fault.View{Nodes: node.Names(3), Up: node.Names(3)}
	impact := diskError.Deeds["fail-disk"].Impact
	for range 100 {
		for _, variant := range diskErrorVariants {
			f := diskError.New(variant, selector.One).Next(r, v)
			s, err := fault.Settings[diskErrorSettings](f.Deeds[0])
			require.NoError(t, err)
			require.EqualValues(t, variant, s.Error)
			declared, err := impact(f.Deeds[0])
			require.NoError(t, err)
			require.Equal(t, f.Nodes, declared.Down)
		}
	}
	for _, with := range []string{`{}`, `{"error":"smoke"}`, `{"error":"sync","for":"-1s"}`, `{"error":"sync","for":"1m"}`} {
		_, err := impact(fault.Action{Kind: "fail-disk", Nodes: []string{"n1"}, With: []byte(with)})
		require.Error(t, err, with)
	}
}

func TestDiskErrorsOfFollowersCanBeAvoided(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	v := fault.View{Nodes: node.Names(3), Up: node.Names(3), Avoid: []string{history.FollowerDiskErrors}}
	for _, variant := range allDiskErrors {
		for _, sel := range []string{"", selector.All, "n3"} {
			v.Leaders = []string{"n2"}
			require.Equal(t, v.Leaders, diskError.New(variant, sel).Next(r, v).Nodes)
			v.Leaders = nil
			require.Nil(t, diskError.New(variant, sel).Next(r, v))
		}
	}
}

// A node with a failing disk runs for a while, is killed, loses its unsynced data, and restarts. It is killed even if
// it never uses the disk.
func TestDiskErrorRestartsTheNode(t *testing.T) {
	for name, inert := range map[string]bool{"it notices": false, "it never writes": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				fleet := harnesstest.New(harnesstest.Mistakes{})
				var exits []string
				c := cluster.New(fleet, fleet, node.Names(3), func(node string) { exits = append(exits, node) })
				require.NoError(t, c.Launch(t.Context(), 1, func(string) io.Writer { return io.Discard }))
				if inert {
					require.NoError(t, c.Node("n2").Pause(t.Context()))
				}
				in := c.NewInjection()
				began := time.Now()
				require.NoError(t, diskError.Deeds["fail-disk"].Do(t.Context(), in, fault.Action{
					Kind: "fail-disk", Nodes: []string{"n2"}, With: []byte(`{"error":"sync","for":"300ms"}`),
				}))
				evidence, err := in.Evidence()
				require.NoError(t, err)
				var seen struct {
					Failed []string                 `json:"disk_failed"`
					Lost   map[string]node.DiskLoss `json:"not_synced"`
				}
				require.NoError(t, json.Unmarshal(evidence, &seen))
				require.Contains(t, seen.Lost, "n2")
				if inert {
					require.Empty(t, seen.Failed)
					require.Equal(t, diskErrorWait, time.Since(began))
				} else {
					require.Equal(t, []string{"n2"}, seen.Failed)
					require.Equal(t, 300*time.Millisecond, time.Since(began))
				}
				require.Equal(t, []string{"n1", "n3"}, c.View(t.Context()).Up)
				require.NoError(t, in.Heal(t.Context()))
				require.Equal(t, node.Names(3), c.View(t.Context()).Up)
				require.Empty(t, exits, "it ended because it was to")
				require.NoError(t, c.Close())
			})
		})
	}
}
