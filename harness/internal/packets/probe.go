// Package packets impairs the incoming links of one node with the kernel's packet rules, in the node's network
// namespace, and counts their traffic.
package packets

import "github.com/sunder-dev/sunder/harness/capability"

// Capability is the result of probing the kernel for one link capability.
type Capability struct {
	Name capability.Name `json:"name"`
	Lack string          `json:"lack,omitempty"` // why it is unsupported; empty if it works
}

// Can returns the capabilities of packet rules, if the kernel has all features.
func Can() []capability.Name {
	return []capability.Name{
		capability.LinkCut, capability.LinkLoss, capability.LinkDelay, capability.LinkRate, capability.LinkReorder,
		capability.LinkDuplicate, capability.LinkRefuse,
		capability.LinkCorrupt, capability.LinkHold, capability.LinkHoldConnection, capability.LinkReset,
	}
}

// Lacks returns the names of the unsupported capabilities.
func Lacks(probed []Capability) (lacks []capability.Name) {
	for _, c := range probed {
		if c.Lack != "" {
			lacks = append(lacks, c.Name)
		}
	}
	return lacks
}
