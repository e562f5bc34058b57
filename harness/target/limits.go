package target

import (
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/internal/lists"
)

// FleetRequirer is a target that needs capabilities of its fleet.
type FleetRequirer interface{ Needs() []capability.Name }

// FaultExcluder is a target whose members must not be exposed to certain faults, because they do not promise to survive
// them. Spare returns the capabilities that these faults need: a target that stores nothing on its disk
// returns [capability.NodeKill].
type FaultExcluder interface{ Spare() []capability.Name }

// CapabilitiesOn returns the capabilities that are available if a target runs on a fleet with the given capabilities:
// those of the fleet and of the target, without those that the target must be spared; see [FaultExcluder].
func CapabilitiesOn(fleet []capability.Name, t Target) []capability.Name {
	return lists.Without(slices.Concat(fleet, t.Can()), excluded(t)...)
}

// CheckExcluded returns an error if needs includes a capability that the target must be spared; see [FaultExcluder].
func CheckExcluded(who string, needs []capability.Name, name string, t Target) error {
	for _, c := range excluded(t) {
		if slices.Contains(needs, c) {
			return fmt.Errorf("%s needs %s, which %s is not meant to survive", who, c, name)
		}
	}
	return nil
}

func excluded(t Target) []capability.Name {
	if s, ok := t.(FaultExcluder); ok {
		return s.Spare()
	}
	return nil
}

// Adviser is a target that can explain why it lacks a capability, or why it must be spared a fault; see
// [FaultExcluder].
type Adviser interface {
	// Advice returns the explanation for a capability, or "". It is appended to an error message.
	Advice(c capability.Name) string
}

// SizeChecker is a target that supports only some cluster sizes.
type SizeChecker interface {
	// Fits returns an error if the target cannot run with this number of nodes. It must be pure.
	Fits(nodes int) error
}
