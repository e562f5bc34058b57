package control

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
)

// lateCounters is a fleet whose links count nothing before some time.
type lateCounters struct {
	node.Fleet
	from time.Time
}

func (lateCounters) Shape(context.Context, map[node.Link]node.Impairment) error { return nil }

func (f lateCounters) Traffic(_ context.Context, links []node.Link) (map[node.Link]node.Traffic, error) {
	traffic := map[node.Link]node.Traffic{}
	for _, l := range links {
		if time.Now().After(f.from) {
			traffic[l] = node.Traffic{Dropped: 1, Overtaken: 1, Duplicated: 1, Corrupted: 1}
		}
	}
	return traffic, nil
}

// A packet is reordered, duplicated or corrupted when it leaves its link, which another fault can delay by seconds.
func TestConfirmationWaitsForPacketsInTransit(t *testing.T) {
	const countedAfter = 3500 * time.Millisecond
	throttled := node.Impairment{Rate: 1000}
	for name, tt := range map[string]struct {
		fault, other node.Impairment
		wantErr      string
	}{
		"reordered behind a queue":  {node.Impairment{Reorder: 0.1}, throttled, ""},
		"duplicated behind a queue": {node.Impairment{Duplicate: 0.1}, throttled, ""},
		"corrupted after a delay":   {node.Impairment{Corrupt: 0.1}, node.Impairment{Delay: time.Second, Jitter: time.Second}, ""},
		"the delay is too short":    {node.Impairment{Reorder: 0.1}, node.Impairment{Delay: time.Second}, "within 3s"},
		"no other fault":            {node.Impairment{Reorder: 0.1}, node.Impairment{}, "within 2s"},
		"a loss precedes the queue": {node.Impairment{Loss: 0.1}, throttled, "within 2s"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				fleet := lateCounters{from: time.Now().Add(countedAfter)}
				m := linkMonitor{links: newLinkTable(fleet), nodes: &nodeSet{Fleet: fleet, members: newMemberList(nil, nil)}}
				links := []node.Link{{From: history.Clients, To: "n1"}}
				require.NoError(t, m.links.add(t.Context(), tt.other, links))

				_, err := m.await(t.Context(), &evidence{facts: map[string]any{}}, countersOf(tt.fault)[0], links, nil)
				if tt.wantErr == "" {
					require.NoError(t, err)
				} else {
					require.ErrorContains(t, err, tt.wantErr)
				}
			})
		})
	}
}
