package docker

import (
	"context"
	"fmt"
	randv2 "math/rand/v2"
	"net"
	"net/netip"
	"strings"

	"github.com/moby/moby/api/types/network"
	"github.com/testcontainers/testcontainers-go"
)

// makeNetwork creates a network with a random subnet in a rarely used part of 10/8. The engine accepts fixed addresses
// only in a network with an explicit subnet.
func (f *Fleet) makeNetwork(ctx context.Context) (netip.Prefix, error) {
	provider, err := f.engine.provider(ctx)
	if err != nil {
		return netip.Prefix{}, err
	}
	var refused error
	for range 20 {
		subnet := netip.PrefixFrom(netip.AddrFrom4([4]byte{10, byte(200 + randv2.IntN(50)), byte(randv2.IntN(256)), 0}), 24)
		if inUse(subnet) {
			continue
		}
		making, cancel := uncancelled(ctx)
		ipam := network.IPAMConfig{Subnet: subnet, Gateway: subnet.Addr().Next()}
		request := testcontainers.NetworkRequest{ //nolint:staticcheck // the successor cannot name a network
			Name: f.networkName(), Driver: "bridge", Labels: f.labels(),
			// No route leads out of an internal network. But it cannot publish ports, and Podman may give it no gateway.
			Internal: f.engine.direct() && !f.engine.podman,
			IPAM:     &network.IPAM{Config: []network.IPAMConfig{ipam}},
		}
		n, err := retried(making, func() (any, error) {
			return provider.CreateNetwork(making, request) //nolint:staticcheck // the successor cannot name a network
		})
		cancel()
		if err == nil {
			f.network = n.(*testcontainers.DockerNetwork).ID
			return subnet, nil
		}
		if ctx.Err() != nil || !subnetTaken(err) {
			return netip.Prefix{}, fmt.Errorf("make a network: %w", err)
		}
		refused = err
	}
	return netip.Prefix{}, fmt.Errorf("no free subnet in 10.200.0.0-10.249.255.0: %w", refused)
}

func (f *Fleet) networkName() string { return "sunder-" + f.id }

// subnetTaken recognizes Docker's and Podman's errors for a subnet that is in use. Neither has a code of its own.
func subnetTaken(err error) bool {
	return strings.Contains(err.Error(), "overlap") || strings.Contains(err.Error(), "is already used")
}

// inUse reports whether an interface of this machine has an address in a subnet.
func inUse(subnet netip.Prefix) bool {
	addrs, _ := net.InterfaceAddrs() // the engine checks too
	for _, a := range addrs {
		if p, err := netip.ParsePrefix(a.String()); err == nil && p.Overlaps(subnet) {
			return true
		}
	}
	return false
}
