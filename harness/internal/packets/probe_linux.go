package packets

import (
	"errors"
	"net/netip"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/node"
)

// Probe tries each capability in the network namespace of the calling thread. Use a throw-away namespace, because the
// rules stay behind.
func Probe() (probed []Capability) {
	for _, c := range []struct {
		name capability.Name
		with node.Impairment
	}{
		{capability.LinkCut, node.Impairment{Drop: true}},
		{capability.LinkRefuse, node.Impairment{Drop: true, Refuse: true}},
		{capability.LinkLoss, node.Impairment{Loss: 0.5}},
		{capability.LinkDelay, node.Impairment{Delay: time.Second}},
		{capability.LinkRate, node.Impairment{Rate: 1000}},
		{capability.LinkReorder, node.Impairment{Reorder: 0.5}},
		{capability.LinkDuplicate, node.Impairment{Duplicate: 0.5}},
		{capability.LinkCorrupt, node.Impairment{Corrupt: 0.5}},
		{capability.LinkHold, node.Impairment{Hold: true}},
		{capability.LinkHoldConnection, node.Impairment{HoldConnection: 1}},
		{capability.LinkReset, node.Impairment{ResetConnection: 1}},
	} {
		tried := Capability{Name: c.name}
		if err := tryRules(c.with); err != nil {
			tried.Lack = err.Error()
		}
		probed = append(probed, tried)
	}
	return probed
}

// tryRules sets real rules for a peer with a documentation address, which does not exist.
func tryRules(i node.Impairment) (err error) {
	peer := netip.MustParseAddr("192.0.2.1")
	rules, err := NewRules([]netip.Addr{peer})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, rules.Close()) }()
	if err := rules.Set(map[netip.Addr]node.Impairment{peer: i}); err != nil {
		return err
	}
	_, err = rules.Traffic()
	return err
}
