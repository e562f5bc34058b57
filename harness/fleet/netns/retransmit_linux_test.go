//go:build integration

package netns

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/vishvananda/netlink"

	"github.com/sunder-dev/sunder/harness/internal/nodehost"
)

func TestTheRetransmissionTimeoutSurvivesUnplugging(t *testing.T) {
	f, l, _ := twoNodes(t)
	p := f.places[l.From]
	end := nodehost.Interface{Namespace: p.namespace}
	check := func() {
		var routes []netlink.Route
		require.NoError(t, p.thread.Do(func() (err error) { routes, err = netlink.RouteList(nil, netlink.FAMILY_V4); return err }))
		require.Len(t, routes, 1)
		require.Equal(t, 50, routes[0].RtoMin)
		require.True(t, routes[0].RtoMinLock)
	}
	check()
	require.NoError(t, end.Unplug(t.Context()))
	for range 2 { // a heal may be repeated
		require.NoError(t, end.Plug(t.Context()))
		check()
	}
}
