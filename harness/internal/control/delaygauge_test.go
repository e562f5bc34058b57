package control

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/node"
)

// scriptedProbes has a character for each probe of a link: L is late, p is punctual, and - is lost. The last repeats.
type scriptedProbes string

func (s *scriptedProbes) Delays(_ context.Context, links []node.Link) (map[node.Link]time.Duration, error) {
	probe := (*s)[0]
	if len(*s) > 1 {
		*s = (*s)[1:]
	}
	latency := make(map[node.Link]time.Duration)
	switch probe {
	case 'L':
		latency[links[0]] = time.Second
	case 'p':
		latency[links[0]] = 0
	}
	return latency, nil
}

func TestMostProbesMustShowADelay(t *testing.T) {
	const short, long = 50 * time.Millisecond, time.Second
	for _, tt := range []struct {
		name      string
		delay     time.Duration
		probes    scriptedProbes
		confirmed bool
	}{
		{"every probe is late", short, "L", true},
		{"another fault's jitter", short, "pLLpL", true},
		{"a lossy link", short, "--L-", true},
		{"no probe arrives", short, "-", false},
		{"a stall at the start", short, "LLp", false},
		{"a stall later", short, "ppppLLLLp", false},
		{"a long delay", long, "L", true},
		{"a long stall", long, "ppLp", false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				g := delayGauge{timer: &tt.probes, blocked: func([]node.Link) []node.Link { return nil }}
				baseline := map[node.Link]time.Duration{{From: "n1", To: "n2"}: 0}
				err := g.await(t.Context(), &evidence{facts: map[string]any{}}, node.Impairment{Delay: tt.delay}, baseline)
				if tt.confirmed {
					require.NoError(t, err)
				} else {
					require.ErrorIs(t, err, errNotObserved)
				}
			})
		})
	}
}
