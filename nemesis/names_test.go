package nemesis

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/cluster"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/node"
)

// metadataFleet has nodes that lose twenty names, which show the seed.
type metadataFleet struct{ *harnesstest.Fake }

func (f metadataFleet) Launch(ctx context.Context, s node.Spec, log io.Writer) (node.Node, error) {
	n, err := f.Fake.Launch(ctx, s, log)
	return metadataNode{n, n.(node.FaultyDisk)}, err
}

type metadataNode struct {
	node.Node
	node.FaultyDisk
}

func (metadataNode) LoseMetadata(seed uint64) (paths []string, err error) {
	for i := range 20 {
		paths = append(paths, fmt.Sprintf("%d/%d", seed, i))
	}
	return paths, nil
}

func TestLostMetadataIsInTheEvidence(t *testing.T) {
	fake := harnesstest.New(harnesstest.Mistakes{})
	c := cluster.New(fake, metadataFleet{fake}, node.Names(3), func(string) {})
	require.NoError(t, c.Launch(t.Context(), 1, func(string) io.Writer { return io.Discard }))
	in := c.NewInjection()
	require.NoError(t, power.Deeds["lose-power"].Do(t.Context(), in, fault.Action{
		Kind: "lose-power", Nodes: []string{"n1", "n2"}, With: []byte(`{"metadata":7}`),
	}))
	evidence, err := in.Evidence()
	require.NoError(t, err)
	var seen struct {
		Data  map[string]node.DiskLoss `json:"not_synced"`
		Names map[string]int           `json:"names_lost"`
		Paths map[string][]string      `json:"paths_lost"`
	}
	require.NoError(t, json.Unmarshal(evidence, &seen))
	require.Len(t, seen.Data, 2)
	require.Equal(t, map[string]int{"n1": 20, "n2": 20}, seen.Names)
	require.Len(t, seen.Paths["n1"], 8)
	require.Equal(t, "7/0", seen.Paths["n1"][0])
	require.Equal(t, "8/0", seen.Paths["n2"][0])
}

func TestMetadataIsLostOnlyByName(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	v := fault.View{Nodes: node.Names(3), Up: node.Names(3)}
	for _, family := range []Family{power, failpointPower} {
		require.False(t, family.Unsafe)
		require.Contains(t, string(family.New(metadataVariant, "one").Next(r, v).Deeds[0].With), `"metadata":`)
		for range 100 {
			require.NotContains(t, string(family.New("", "one").Next(r, v).Deeds[0].With), "metadata")
		}
	}
}
