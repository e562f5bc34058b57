package nemesis

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/cluster"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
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

func (metadataNode) LoseMetadata(seed uint64, keep []string) (paths []string, err error) {
	if slices.Contains(keep, "no-hard-links") {
		return nil, capability.ErrUnsupported
	}
	for i := range 40 {
		paths = append(paths, fmt.Sprintf("%d%s/%d", seed, keep, i))
	}
	return paths, nil
}

type powerEvidence struct {
	Data  map[string]node.DiskLoss `json:"not_synced"`
	Names map[string]int           `json:"names_lost"`
	Paths map[string][]string      `json:"paths_lost"`
}

// failPower cuts the power of n1 and n2.
func failPower(t *testing.T, fake *harnesstest.Fake, fleet node.Fleet, settings string) (seen powerEvidence) {
	c := cluster.New(fake, fleet, node.Names(3), func(string) {})
	require.NoError(t, c.Launch(t.Context(), 1, func(string) io.Writer { return io.Discard }))
	in := c.NewInjection()
	require.NoError(t, power.Deeds["lose-power"].Do(t.Context(), in, fault.Action{
		Kind: "lose-power", Nodes: []string{"n1", "n2"}, With: []byte(settings),
	}))
	evidence, err := in.Evidence()
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(evidence, &seen))
	require.Len(t, seen.Data, 2)
	return seen
}

func TestLostMetadataIsInTheEvidence(t *testing.T) {
	for settings, want := range map[string][2]string{
		`{"metadata":true}`:                          {"0[]/0", "0[]/0"},
		`{"metadata":true,"torn":7,"keep":["*.db"]}`: {"7[*.db]/0", "14[*.db]/0"},
	} {
		fake := harnesstest.New(harnesstest.Mistakes{})
		seen := failPower(t, fake, metadataFleet{fake}, settings)
		require.Equal(t, map[string]int{"n1": 40, "n2": 40}, seen.Names)
		require.Len(t, seen.Paths["n1"], 32)
		require.Equal(t, want, [2]string{seen.Paths["n1"][0], seen.Paths["n2"][0]})
	}
}

func TestADiskThatKeepsItsNamesStillLosesData(t *testing.T) {
	fake := harnesstest.New(harnesstest.Mistakes{})
	seen := failPower(t, fake, fake, `{"metadata":true}`)
	require.Empty(t, seen.Names, "a user's fleet works as it did")

	fake = harnesstest.New(harnesstest.Mistakes{})
	seen = failPower(t, fake, metadataFleet{fake}, `{"metadata":true,"keep":["no-hard-links"]}`)
	require.Equal(t, map[string]int{"n1": 0, "n2": 0}, seen.Names)
}

func TestPowerFailuresLoseNamesWhereTheyCan(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	able := []capability.Name{capability.NodeFileNames}
	for _, c := range []struct {
		variant string
		can     []capability.Name
		want    []string
	}{
		{"", able, []string{metadataVariant, tornMetadataVariant}},
		{"", nil, []string{lostVariant, tornVariant}},
		{lostVariant, able, []string{lostVariant}},
		{tornVariant, able, []string{tornVariant}},
	} {
		v := fault.View{
			Nodes: node.Names(3), Up: node.Names(3), Can: c.can,
			Avoid: []string{target.LateAnswers, target.LostName + "*.db"},
		}
		for _, family := range []Family{power, failpointPower} {
			require.False(t, family.Unsafe)
			chosen := map[string]bool{}
			for range 50 {
				f := family.New(c.variant, "one").Next(r, v)
				chosen[f.Variant] = true
				var got, want powerSettings
				require.NoError(t, json.Unmarshal(f.Deeds[0].With, &got))
				if strings.HasSuffix(f.Variant, metadataVariant) {
					want = powerSettings{Metadata: true, Keep: []string{"*.db"}}
				}
				require.Equal(t, strings.HasPrefix(f.Variant, tornVariant), got.Torn != 0, f.Variant)
				got.Torn = 0
				require.Equal(t, want, got)
			}
			require.ElementsMatch(t, c.want, slices.Collect(maps.Keys(chosen)))
		}
	}
}

func TestMalformedPatternsToKeepAreRefused(t *testing.T) {
	for kind, family := range map[string]Family{"lose-power": power, "lose-power-at": failpointPower} {
		for _, pattern := range []string{"[", "snap/*.db"} {
			_, err := family.Deeds[kind].Impact(fault.Action{
				Kind: kind, Nodes: []string{"n1"}, With: fmt.Appendf(nil, `{"metadata":true,"keep":[%q]}`, pattern),
			})
			require.ErrorContains(t, err, `"keep"`)
		}
	}
}
