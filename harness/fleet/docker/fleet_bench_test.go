//go:build unix && integration

package docker

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/node"
)

// BenchmarkShape measures partitioning five nodes. Its time also bounds that from the first rule to the last.
func BenchmarkShape(b *testing.B) {
	p := newPods(b, 5, nil)
	cut, heal := map[node.Link]node.Impairment{}, map[node.Link]node.Impairment{}
	for _, minority := range []string{"n1", "n2"} {
		for _, other := range []string{"n3", "n4", "n5"} {
			for _, l := range (node.Link{From: minority, To: other}).Both() {
				cut[l], heal[l] = node.Impairment{Drop: true}, node.Impairment{}
			}
		}
	}
	var slowest time.Duration
	for b.Loop() {
		decided := time.Now()
		require.NoError(b, p.Shape(b.Context(), cut))
		slowest = max(slowest, time.Since(decided))
		b.StopTimer()
		require.NoError(b, p.Shape(b.Context(), heal))
		b.StartTimer()
	}
	b.ReportMetric(float64(slowest.Microseconds())/1000, "slowest-ms")
}
