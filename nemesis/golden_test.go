package nemesis

import (
	"crypto/sha256"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
)

var update = flag.Bool("update", false, "rewrite testdata/seeds.txt")

// TestPinnedSeeds pins the faults of a few seeds, because users repeat a run from its seed. Each line of the golden
// file has a digest of all decisions, and the first faults for orientation.
func TestPinnedSeeds(t *testing.T) {
	if testing.Short() {
		t.Skip("slow under the race detector")
	}
	var got strings.Builder
	pin := func(name string, seed uint64, moves []fault.Move) {
		text, err := json.Marshal(moves)
		require.NoError(t, err)
		var faults []string
		for _, m := range moves {
			if m.Start != nil {
				faults = append(faults, m.Start.Name()+"@"+m.Start.Selector)
			}
		}
		fmt.Fprintf(&got, "%s seed=%d %.8x faults=%d %v\n", name, seed, sha256.Sum256(text), len(faults), faults[:min(4, len(faults))])
	}
	all := []capability.Name{capability.Leader, capability.MVCC, capability.TimeOfDay}
	for _, f := range Default() {
		all = append(all, f.Needs()...)
	}
	five := node.Names(5)
	clusters := []struct {
		name string
		view fault.View
	}{
		{"plain", fault.View{
			Nodes: node.Names(3),
			Can:   []capability.Name{capability.Leader, capability.NodeKill, capability.NodePause, capability.LinkCut},
		}},
		{"full", fault.View{
			Nodes: five, Can: all, Timing: &history.Timing{Election: 150 * time.Millisecond}, LogKept: 100,
			Lease: time.Second, Companions: []string{"c1", "c2"}, Holders: []string{"c2"},
			Sites: [][]string{five[:2], five[2:]}, OtherVersions: []string{"v1", "v2"},
		}},
		{"slow", fault.View{Nodes: node.Names(4), Can: all, Timing: &history.Timing{Election: time.Second}}},
	}
	for _, c := range clusters {
		for _, spec := range []string{"swarm", "watch", "mix"} {
			for seed := range uint64(4) {
				pin(c.name+" "+spec, seed, simulate(t, spec, seed, c.view, 2*time.Minute))
			}
		}
	}
	for _, name := range Default().Names() {
		specs := []string{name, name + "@leader", name + "@n2:n3"}
		if name == "upgrade" || name == "idle" { // they take no selector
			specs = specs[:1]
		}
		for _, variant := range Default()[name].Variants {
			if !strings.HasSuffix(variant, metadataVariant) { // see below
				specs = append(specs, name+":"+variant)
			}
		}
		spec := strings.Join(specs, ",")
		pin("full "+name, 1, simulate(t, spec, 1, clusters[1].view, 2*time.Minute))
	}
	pin("full metadata", 1, simulate(t, "power:metadata,failpoint-power:torn-metadata", 1, clusters[1].view, 2*time.Minute))
	searched := clusters[1].view
	searched.Can = append(slices.Clip(all), capability.LinkTap, capability.RaftMessages)
	searched.MajorityServes = true
	searched.Functions = map[string][]string{"defragment": {"defrag"}, "election": {"campaign"}}
	for searched.Seed = range uint64(SearchTurns) {
		pin("full search", searched.Seed, simulate(t, "search", searched.Seed, searched, 30*time.Second))
	}
	const golden = "testdata/seeds.txt"
	if *update {
		require.NoError(t, os.WriteFile(golden, []byte(got.String()), 0o644))
	}
	want, err := os.ReadFile(golden)
	require.NoError(t, err)
	require.Equal(t, string(want), got.String())
}

// simulate runs a fault stream against a cluster that exists only as a view, and returns the stream's decisions.
func simulate(t *testing.T, spec string, seed uint64, v fault.View, length time.Duration) (moves []fault.Move) {
	streams, err := Default().Parse(spec, time.Second, time.Second)
	require.NoError(t, err)
	r, world := rand.New(rand.NewPCG(seed, 1)), rand.New(rand.NewPCG(seed, 2))
	next := func(r *rand.Rand, v fault.View) fault.Move {
		m := fault.Move{Start: streams[0].Nemesis.Next(r, v), Wait: time.Second}
		for _, f := range v.Active {
			m.Heal = append(m.Heal, f.ID)
		}
		return m
	}
	if streams[0].Direct != nil {
		next = streams[0].Direct().Next
	}
	effective := map[int]time.Duration{}
	for term := uint64(0); v.Elapsed < length; {
		v.Up = slices.DeleteFunc(slices.Clone(v.Nodes), func(n string) bool {
			return slices.ContainsFunc(v.Active, func(f fault.Active) bool {
				kind, ok := streams[0].Deeds[f.Fault.Deeds[0].Kind]
				if !ok {
					return false
				}
				impact, err := kind.Impact(f.Fault.Deeds[0])
				return err == nil && slices.Contains(impact.Down, n)
			})
		})
		if len(v.Up) <= len(v.Nodes)/2 {
			v.Leaders = nil
		} else if len(v.Leaders) == 0 || !slices.Contains(v.Up, v.Leaders[0]) || world.IntN(4) == 0 {
			v.Leaders, term = []string{v.Up[world.IntN(len(v.Up))]}, term+1
		}
		v.Statuses = map[string]history.Status{}
		for _, n := range v.Up {
			v.Statuses[n] = history.Status{Term: term, Applied: world.Uint64N(1500)}
		}
		v.Events = map[fault.Trigger]uint64{{Event: fault.WriteAcknowledged}: uint64(len(moves))}
		if spec == "search" {
			v.Left = length - v.Elapsed
		}
		m := next(r, v)
		moves = append(moves, m)
		v.Active = slices.DeleteFunc(slices.Clone(v.Active), func(f fault.Active) bool { return slices.Contains(m.Heal, f.ID) })
		if m.Start != nil {
			v.Active = append(v.Active, fault.Active{ID: len(moves), Fault: *m.Start, Changing: true})
			effective[len(moves)] = v.Elapsed + time.Duration(world.IntN(300))*time.Millisecond
		}
		v.Elapsed += min(m.Wait, 400*time.Millisecond)
		for i, f := range v.Active {
			if f.Changing && effective[f.ID] <= v.Elapsed {
				v.Active[i].Changing, v.Active[i].Since = false, v.Elapsed
			}
		}
	}
	return moves
}
