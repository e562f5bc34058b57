//go:build integration

package netns

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/node"
)

// A link's delay is at least the requested one, and exceeds it by at most 20% plus 10 ms. Healing it delivers
// in-flight packets immediately.
func TestDelaysAreMeasured(t *testing.T) {
	_, f := launch(t, 3)
	l := node.Link{From: "n1", To: "n2"}
	for _, by := range []time.Duration{5 * time.Millisecond, 50 * time.Millisecond, 400 * time.Millisecond} {
		require.NoError(t, f.Shape(t.Context(), map[node.Link]node.Impairment{l: {Delay: by}}))
		back := node.Link{From: "n2", To: "n1"}
		for began := time.Now(); ; { // retry, since a busy machine delays some probes
			durations, err := f.Delays(t.Context(), []node.Link{l, back})
			require.NoError(t, err)
			require.Contains(t, durations, l)
			require.GreaterOrEqual(t, durations[l], by)
			if durations[l] < by+by/5+10*time.Millisecond && durations[back] < 10*time.Millisecond { // the reverse direction is unaffected
				break
			}
			require.Less(t, time.Since(began), 20*time.Second, "%v", durations)
		}
	}
	require.NoError(t, f.Shape(t.Context(), map[node.Link]node.Impairment{l: {Delay: time.Hour}}))
	arrived := make(chan time.Time, 1)
	f.probes.send(f.places["n1"], f.places["n2"], func(at time.Time) { arrived <- at })
	require.NoError(t, f.Shape(t.Context(), map[node.Link]node.Impairment{l: {}}))
	<-arrived
}

// A delay is confirmed even on a link that loses most packets.
func TestADelayOfALossyLink(t *testing.T) {
	c, _ := launch(t, 3)
	links := append(node.Link{From: "n1", To: "n2"}.Both(), node.Link{From: "n1", To: "n3"}.Both()...)
	lossy, late := c.NewInjection(), c.NewInjection()
	require.NoError(t, lossy.Impair(t.Context(), node.Impairment{Loss: 0.8}, links...))
	require.NoError(t, late.Impair(t.Context(), node.Impairment{Delay: 30 * time.Millisecond}, links...))
	require.NoError(t, late.Heal(t.Context()))
	require.NoError(t, lossy.Heal(t.Context()))
}
