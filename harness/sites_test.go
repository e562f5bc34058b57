package harness_test

import (
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/cluster"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/node"
)

// Links between sites are delayed from launch. A cut applies on top, and healing it keeps the delay.
func TestSites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{})
		c := cluster.New(fake, fake, node.Names(5), func(string) {})
		defer c.Close()
		c.Sites = node.Sites{Sizes: []int{3, 2}, Apart: 20 * time.Millisecond}
		require.NoError(t, c.Launch(t.Context(), 1, func(string) io.Writer { return io.Discard }))
		apart := node.Impairment{Delay: 20 * time.Millisecond}
		within, between := node.Link{From: "n1", To: "n3"}, node.Link{From: "n4", To: "n3"}
		require.Zero(t, fake.State(within))
		require.Equal(t, apart, fake.State(between))
		in := c.NewInjection()
		require.NoError(t, doCut(t.Context(), in, within, between))
		require.Equal(t, node.Impairment{Drop: true, Delay: 20 * time.Millisecond}, fake.State(between))
		require.NoError(t, in.Heal(t.Context()))
		require.Equal(t, apart, fake.State(between))
		require.Equal(t, [][]string{{"n1", "n2", "n3"}, {"n4", "n5"}}, c.View(t.Context()).Sites)
	})
}

func TestInvalidSites(t *testing.T) {
	for want, sites := range map[string]node.Sites{
		"":                                      {Sizes: []int{3, 1, 1}, Apart: time.Second},
		"a site needs at least one node, got 0": {Sizes: []int{5, 0}},
		"two or more sites with 5 nodes in total, got [5]":   {Sizes: []int{5}},
		"two or more sites with 5 nodes in total, got [2 2]": {Sizes: []int{2, 2}},
		"must not be negative, got -1s":                      {Sizes: []int{3, 2}, Apart: -time.Second},
	} {
		test := newTest(t, harnesstest.New(harnesstest.Mistakes{}), "none")
		test.Sites = sites
		if err := test.Validate(); want == "" {
			require.NoError(t, err)
		} else {
			require.ErrorContains(t, err, want)
		}
	}
}
