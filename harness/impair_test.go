package harness_test

import (
	"encoding/json"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/node"
)

// A cut is confirmed by the bytes that it drops, which requires a live sender.
func TestCutsAreConfirmed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := launched(t, harnesstest.Mistakes{})
		defer c.Close()
		l := node.Link{From: "n1", To: "n2"}
		in := c.NewInjection()
		require.NoError(t, doCut(t.Context(), in, l))
		evidence, err := in.Evidence()
		require.NoError(t, err)
		var seen struct {
			Lost map[string]int `json:"dropped_bytes"`
		}
		require.NoError(t, json.Unmarshal(evidence, &seen))
		require.Positive(t, seen.Lost["n1>n2"])
		require.NoError(t, in.Heal(t.Context()))

		require.NoError(t, doKill(t.Context(), c.NewInjection(), "n1"))
		require.ErrorContains(t, doCut(t.Context(), c.NewInjection(), l), "no node sends on these links: [n1>n2]")
	})
	synctest.Test(t, func(t *testing.T) {
		c, _ := launched(t, harnesstest.Mistakes{BlindCuts: true})
		defer c.Close()
		require.ErrorContains(t, doCut(t.Context(), c.NewInjection(), node.Link{From: "n1", To: "n2"}), "nothing was lost on [n1>n2]")
	})
}

// Impairments of one link combine, and each is removed independently.
func TestImpairmentsAddUp(t *testing.T) {
	require.Equal(t, node.Impairment{Drop: true, Loss: 0.75}, node.Impairment{Loss: 0.5}.And(node.Impairment{Drop: true, Loss: 0.5}))
	synctest.Test(t, func(t *testing.T) {
		c, fake := launched(t, harnesstest.Mistakes{})
		defer c.Close()
		l := node.Link{From: "n1", To: "n2"}
		cut, lossy := c.NewInjection(), c.NewInjection()
		require.NoError(t, doCut(t.Context(), cut, l))
		require.NoError(t, lossy.Impair(t.Context(), node.Impairment{Loss: 0.5}, l))
		require.Equal(t, node.Impairment{Drop: true, Loss: 0.5}, fake.State(l))
		require.NoError(t, cut.Heal(t.Context()))
		require.Equal(t, node.Impairment{Loss: 0.5}, fake.State(l))
		require.NoError(t, lossy.Heal(t.Context()))
		require.Equal(t, node.Impairment{}, fake.State(l))
	})
}

// Each kind of packet fault is confirmed by its own link counter. Cut links do not count.
func TestPacketFaultsAreConfirmed(t *testing.T) {
	for evidence, i := range map[string]node.Impairment{
		"dropped_bytes": {Loss: 0.5}, "queued_packets": {Rate: 1000}, "overtaken_packets": {Reorder: 0.5},
		"duplicated_packets": {Duplicate: 0.5}, "corrupted_packets": {Corrupt: 0.5},
	} {
		l, cut := node.Link{From: "n1", To: "n2"}, node.Link{From: "n1", To: "n3"}
		synctest.Test(t, func(t *testing.T) {
			c, fake := launched(t, harnesstest.Mistakes{})
			defer c.Close()
			require.NoError(t, doCut(t.Context(), c.NewInjection(), cut))
			in := c.NewInjection()
			require.NoError(t, in.Impair(t.Context(), i, l, cut))
			seen, err := in.Evidence()
			require.NoError(t, err)
			var counts map[string]json.RawMessage
			require.NoError(t, json.Unmarshal(seen, &counts))
			var links map[string]int
			require.NoError(t, json.Unmarshal(counts[evidence], &links), evidence)
			require.Positive(t, links["n1>n2"])
			require.NoError(t, in.Heal(t.Context()))
			require.Zero(t, fake.State(l))
		})
		synctest.Test(t, func(t *testing.T) {
			c, _ := launched(t, harnesstest.Mistakes{Inert: true})
			defer c.Close()
			require.ErrorContains(t, c.NewInjection().Impair(t.Context(), i, l), "on [n1>n2] within 2s")
		})
	}
}

// Jitter without a delay is rejected, because its effect could not be confirmed.
func TestJitterNeedsADelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, fake := launched(t, harnesstest.Mistakes{})
		defer c.Close()
		l := node.Link{From: "n1", To: "n2"}
		require.ErrorContains(t, c.NewInjection().Impair(t.Context(), node.Impairment{Jitter: time.Second}, l), "jitter needs a delay")
		require.Zero(t, fake.State(l))
	})
}

// A machine stall inflates the baseline and hides a delay, so the link is measured again.
func TestADelayAfterAStall(t *testing.T) {
	late := node.Impairment{Delay: 50 * time.Millisecond}
	l := node.Link{From: "n1", To: "n2"}
	for stalls, confirmed := range map[int]bool{0: true, 5: true, 10_000: false} {
		synctest.Test(t, func(t *testing.T) {
			c, fake := launched(t, harnesstest.Mistakes{Stalls: stalls, Inert: !confirmed})
			defer c.Close()
			in := c.NewInjection()
			err := in.Impair(t.Context(), late, l)
			if confirmed {
				require.NoError(t, err)
				require.Equal(t, late, fake.State(l), "once")
			} else {
				require.ErrorContains(t, err, "the latency of [n1>n2] did not rise by 50ms")
			}
			require.NoError(t, in.Heal(t.Context()))
			require.Zero(t, fake.State(l))
		})
	}
}

// If a link's cut is healed during measurement, the link gets a fresh deadline, however long the lost probes took.
func TestADelayOfALinkThatIsHealedMeanwhile(t *testing.T) {
	for healAt := 500 * time.Millisecond; healAt < 5*time.Second; healAt += time.Second {
		synctest.Test(t, func(t *testing.T) {
			c, _ := launched(t, harnesstest.Mistakes{SlowProbes: time.Second})
			defer c.Close()
			l := node.Link{From: "n1", To: "n2"}
			cut, healed := c.NewInjection(), make(chan error, 1)
			require.NoError(t, doCut(t.Context(), cut, l))
			time.AfterFunc(healAt, func() { healed <- cut.Heal(t.Context()) })
			require.NoError(t, c.NewInjection().Impair(t.Context(), node.Impairment{Delay: time.Second}, l), healAt)
			require.NoError(t, <-healed)
		})
	}
}

// Healing a cut that never began changes nothing, and leaves another fault's cut in place.
func TestACutThatNeverBegan(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, fake := launched(t, harnesstest.Mistakes{})
		defer c.Close()
		l := node.Link{From: "n1", To: "n2"}
		first, second := c.NewInjection(), c.NewInjection()
		require.NoError(t, doCut(t.Context(), first, l))
		fake.Mistakes.NoCounters = true
		require.ErrorContains(t, doCut(t.Context(), second, l), "the counters are gone")
		fake.Mistakes.NoCounters = false
		require.NoError(t, second.Heal(t.Context()))
		require.True(t, fake.Cut(l))
		require.NoError(t, first.Heal(t.Context()))
		require.False(t, fake.Cut(l))
	})
}

// Traffic across a confirmed cut is a harness error.
func TestACutThatLeaks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, fake := launched(t, harnesstest.Mistakes{LeakyCuts: true})
		defer c.Close()
		in := c.NewInjection()
		l := node.Link{From: "n1", To: "n2"}
		require.NoError(t, doCut(t.Context(), in, l))
		require.ErrorContains(t, in.Heal(t.Context()), "link n1>n2 was cut, but 1 bytes passed it")
		require.False(t, fake.Cut(l), "it is mended all the same")
	})
}

// A counter reset is not mistaken for traffic across a cut.
func TestCounterReset(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := launched(t, harnesstest.Mistakes{NewCounters: true})
		defer c.Close()
		in := c.NewInjection()
		require.NoError(t, doCut(t.Context(), in, node.Link{From: "n1", To: "n2"}))
		err := in.Heal(t.Context())
		require.ErrorContains(t, err, "the counters of link n1>n2 were reset while it was cut")
		require.NotContains(t, err.Error(), "bytes have passed")
	})
}
