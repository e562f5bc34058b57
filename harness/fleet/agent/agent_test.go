package agent

import (
	"errors"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/internal/nodehost"
	"github.com/sunder-dev/sunder/harness/node"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// memory is a fake firewall that only records its rules.
type memory struct {
	links map[netip.Addr]node.Impairment
	err   error
}

func (m *memory) Set(links map[netip.Addr]node.Impairment) error {
	m.links = links
	return m.err
}

func (m *memory) Traffic() (map[netip.Addr]node.Traffic, error) {
	return map[netip.Addr]node.Traffic{peer: {Passed: 1, Dropped: 2}}, m.err
}

var (
	peer     = netip.MustParseAddr("127.0.0.1")
	stranger = netip.MustParseAddr("127.0.0.2")
)

// anAgent serves the API on loopback, as an agent whose only peer is itself.
func anAgent(t *testing.T) (*memory, *Client) {
	c := Config{Listen: netip.AddrPortFrom(peer, 0), Peers: []netip.Addr{peer}, Token: "secret", Lacks: []capability.Name{capability.LinkDelay}}
	probes, err := nodehost.ListenProbes(c.Listen, c.Peers)
	require.NoError(t, err)
	fw := &memory{}
	server := httptest.NewServer(handler(c, fw, probes))
	client := NewClient(strings.TrimPrefix(server.URL, "http://"), "secret")
	t.Cleanup(func() { client.Close(); server.Close(); probes.Close() })
	return fw, client
}

func TestTheAgent(t *testing.T) {
	fw, c := anAgent(t)
	said, err := c.Set(t.Context(), map[netip.Addr]node.Impairment{peer: {Loss: 0.5}})
	require.NoError(t, err)
	require.Positive(t, said.InForce)
	require.Equal(t, map[netip.Addr]node.Impairment{peer: {Loss: 0.5}}, fw.links)
	traffic, err := c.Traffic(t.Context())
	require.NoError(t, err)
	require.Equal(t, node.Traffic{Passed: 1, Dropped: 2}, traffic[peer])
	sent, err := c.Probe(t.Context(), map[netip.Addr]uint64{peer: 17})
	require.NoError(t, err)
	var at map[uint64]int64
	require.Eventually(t, func() bool {
		at, err = c.Arrived(t.Context(), []uint64{17, 18})
		return err == nil && len(at) == 1
	}, 10*time.Second, time.Millisecond)
	require.Less(t, sent[peer], at[17])
	lacks, err := c.Lacks(t.Context())
	require.NoError(t, err)
	require.Equal(t, []capability.Name{capability.LinkDelay}, lacks)
}

// An abandoned request that arrives late does not override a newer one.
func TestStaleRequestsAreRefused(t *testing.T) {
	fw, c := anAgent(t)
	_, err := c.Set(t.Context(), map[netip.Addr]node.Impairment{peer: {Drop: true}})
	require.NoError(t, err)
	_, err = c.Set(t.Context(), nil)
	require.NoError(t, err)
	c.requests.Store(0)
	_, err = c.Set(t.Context(), map[netip.Addr]node.Impairment{peer: {Drop: true}})
	require.ErrorContains(t, err, "request 1 arrived after request 2")
	require.Empty(t, fw.links)
}

func TestTheAgentRefuses(t *testing.T) {
	fw, c := anAgent(t)
	for want, links := range map[string]map[netip.Addr]node.Impairment{
		"127.0.0.2 is not a peer": {stranger: {Drop: true}},
		"from 0 to 1":             {peer: {Loss: 1.5}},
		"must not be negative":    {peer: {Delay: -1}},
	} {
		_, err := c.Set(t.Context(), links)
		require.ErrorContains(t, err, want)
	}
	_, err := c.Probe(t.Context(), map[netip.Addr]uint64{stranger: 1})
	require.ErrorContains(t, err, "is not a peer")
	require.Nil(t, fw.links)
	fw.err = errors.New("the kernel is cross")
	_, err = c.Set(t.Context(), nil)
	require.ErrorContains(t, err, fw.err.Error())
	_, err = c.Traffic(t.Context())
	require.ErrorContains(t, err, fw.err.Error())
	c.token = "guessed"
	_, err = c.Set(t.Context(), nil)
	require.ErrorContains(t, err, "401")
	_, err = c.Probe(t.Context(), nil)
	require.ErrorContains(t, err, "401")
	_, err = c.Arrived(t.Context(), nil)
	require.ErrorContains(t, err, "401")
	_, err = c.Traffic(t.Context())
	require.ErrorContains(t, err, "401")
}

func TestConfigsAreValidated(t *testing.T) {
	require.ErrorContains(t, Config{}.Validate(), "an address to listen on")
	require.ErrorContains(t, Config{}.Validate(), "needs a token")
	bad := Config{Listen: netip.MustParseAddrPort("127.0.0.1:1"), Token: "t", Peers: []netip.Addr{netip.MustParseAddr("::1")}}
	require.ErrorContains(t, bad.Validate(), "peer ::1 has no IPv4 address")
}
