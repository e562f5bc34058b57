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
	var (
		none    node.Impairment
		short   = node.Impairment{Delay: 50 * time.Millisecond}
		long    = node.Impairment{Delay: time.Second}
		jittery = node.Impairment{Delay: 50 * time.Millisecond, Jitter: 200 * time.Millisecond}
	)
	for _, tt := range []struct {
		name         string
		delay, other node.Impairment
		probes       scriptedProbes
		confirmed    bool
	}{
		{"every probe is late", short, none, "L", true},
		{"a lossy link", short, node.Impairment{Loss: 0.5}, "--L-", true},
		{"no probe arrives", short, none, "-", false},
		{"a stall at the start", short, none, "LLp", false},
		{"a stall later", short, none, "ppppLLLLp", false},
		{"within the error of the baseline", node.Impairment{Delay: 5 * time.Millisecond}, none, "ppLp", true},
		{"a long delay", long, none, "L", true},
		{"a long stall later", long, none, "ppLp", false},
		{"its own jitter", jittery, none, "ppLp", false},
		{"another fault's jitter", short, jittery, "ppLp", true},
		{"another fault's rate limit", short, node.Impairment{Rate: 1000}, "ppLp", true},
		{"no late probe despite jitter", short, jittery, "p", false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				g := delayGauge{
					timer:      &tt.probes,
					blocked:    func([]node.Link) []node.Link { return nil },
					impairment: func(node.Link) node.Impairment { return tt.delay.And(tt.other) },
				}
				baseline := map[node.Link]time.Duration{{From: "n1", To: "n2"}: 0}
				err := g.await(t.Context(), &evidence{facts: map[string]any{}}, tt.delay, baseline)
				if tt.confirmed {
					require.NoError(t, err)
				} else {
					require.ErrorIs(t, err, errNotObserved)
				}
			})
		})
	}
}
