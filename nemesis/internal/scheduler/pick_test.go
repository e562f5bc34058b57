package scheduler

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// Some delay faults affect only one direction.
func TestSlowOneWay(t *testing.T) {
	s := newSwarm(builtIn())
	s.episode.delay = minDelay
	v := fault.View{Nodes: node.Names(3), Up: node.Names(3), Leaders: []string{"n1"}}
	sizes := map[int]int{}
	r := aRand()
	for range 100 {
		f := s.make(r, v, "delay", selector.Leader)
		sizes[len(f.Deeds[0].Links)]++
		to := map[bool]int{}
		for _, l := range f.Deeds[0].Links {
			to[l.To == "n1"]++
		}
		sizes[-1-to[true]]++ // links to n1: none, two, or two of four
	}
	require.Len(t, sizes, 4, "%v", sizes) // -1, -3; 2, 4
	require.Positive(t, sizes[2])
	require.Positive(t, sizes[4])
	require.Positive(t, sizes[-1])
}
