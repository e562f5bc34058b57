package history

import (
	"slices"
	"strings"
)

// Trait is a behaviour that a server has only in some versions or with some settings, and that decides how its
// answers are judged.
type Trait string

// The traits.
const (
	// FastKeepAlive means that a leader renews a lease without first applying what it has committed.
	FastKeepAlive Trait = "fast-keepalive"
	// ChangesVoters means that the server may add or remove voters by itself.
	ChangesVoters Trait = "changes-voters"
	// ShortTimeouts means that sunder has shortened the timeouts that decide the failover time.
	ShortTimeouts Trait = "short-timeouts"
	// SessionTimers means that leases are Consul's sessions, which end at twice their TTL.
	SessionTimers Trait = "session-timers"
	// AutoCompaction means that the server compacts its revisions by itself.
	AutoCompaction Trait = "auto-compaction"
	// CustomLimits means that the limits on the size of a request are not the defaults.
	CustomLimits Trait = "custom-limits"
	// KnownSettings means that the target has seen all settings that decide AutoCompaction and CustomLimits.
	KnownSettings Trait = "known-settings"
)

// Has reports whether some member of a run may have a trait. The test may be nil.
func (t *Test) Has(trait Trait) bool {
	if t == nil {
		return false
	}
	if has, recorded := t.Traits[trait]; recorded {
		return has
	}
	return t.inferred(trait)
}

// A Hazard is a setting with which a server gives up a guarantee.
type Hazard struct {
	// Setting and Value are spelled as in a configuration file or a flag.
	Setting string `json:"setting"`
	Value   string `json:"value"`
	// Reason says what can go wrong.
	Reason string `json:"reason"`
	// NeedsPowerLoss says that the setting does no harm until a node loses the data that it has not synced.
	NeedsPowerLoss bool `json:"needs_power_loss,omitempty"`
	// NeedsRemoval says that the setting does no harm until the servers remove a voter.
	NeedsRemoval bool `json:"needs_removal,omitempty"`
	// NeedsMemberChange says that the setting does no harm until a member is added or removed on request.
	NeedsMemberChange bool `json:"needs_member_change,omitempty"`
	// OnlyOutages says that the setting can make a cluster unavailable, but cannot make its answers wrong.
	OnlyOutages bool `json:"only_outages,omitempty"`
}

// String describes the hazard for a sentence.
func (h Hazard) String() string { return h.Setting + "=" + h.Value + ": " + h.Reason }

// KnownBug is a bug that the system under test was known to have before the run.
type KnownBug struct {
	// Ref names the bug in its project's tracker, such as "etcd#22209". It is empty for a finding that the user accepted.
	Ref string `json:"ref,omitempty"`
	// About describes the bug in a few words, or is the user's reason for accepting it.
	About string `json:"about"`
	// Signatures are the signatures of the findings that it causes.
	Signatures []string `json:"signatures"`
	// FixedIn is the first release of the same series that has a fix; empty if there is none.
	FixedIn string `json:"fixed_in,omitempty"`
	// Tolerated says that its findings do not make the run invalid.
	Tolerated bool `json:"tolerated,omitempty"`
	// Avoided names the trigger that the workloads left out, because the bug would wreck the rest of the run.
	Avoided string `json:"avoided,omitempty"`
}

// anyRace is the signature of a data race whose functions are unknown. Those of other races begin with it.
const anyRace = "log/panic/warning-data-race"

// Causes reports whether the bug has a signature. The signature of an unknown data race stands for all races.
func (b KnownBug) Causes(signature string) bool {
	return slices.Contains(b.Signatures, signature) ||
		strings.HasPrefix(signature, anyRace+"/") && slices.Contains(b.Signatures, anyRace)
}

// String names the bug for a sentence.
func (b KnownBug) String() string {
	if b.Ref == "" {
		return "an accepted finding (" + b.About + ")"
	}
	return b.Ref + " (" + b.About + ")"
}
