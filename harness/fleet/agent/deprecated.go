package agent

import (
	"net/netip"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fleet/packets"
)

// The names of kernel features. [Probe] no longer reports Netem, which sunder does not use.
//
// Deprecated: Use [capability.LinkCut], [capability.LinkLoss] and [capability.LinkDelay].
const (
	NFTables = "nftables"
	Loss     = "loss"
	NFQueue  = "nfqueue"
	Netem    = "netem"
)

// Capability is a kernel feature. Lack says why it is unavailable, and is empty if it works.
//
// Deprecated: Use [packets.Capability].
type Capability struct {
	Name string `json:"name"`
	Lack string `json:"lack,omitempty"`
}

// Probe tries the kernel features in the current network namespace.
//
// Deprecated: Use [packets.Probe].
func Probe() (probed []Capability) {
	names := map[capability.Name]string{
		capability.LinkCut: NFTables, capability.LinkLoss: Loss, capability.LinkDelay: NFQueue,
	}
	for _, c := range packets.Probe() {
		if name, ok := names[c.Name]; ok {
			probed = append(probed, Capability{Name: name, Lack: c.Lack})
		}
	}
	return probed
}

// NewFirewall creates packet rules for the links from peers.
//
// Deprecated: Use [packets.NewRules].
func NewFirewall(peers []netip.Addr) (Firewall, error) {
	rules, err := packets.NewRules(peers)
	if err != nil {
		return nil, err
	}
	return rules, nil
}
