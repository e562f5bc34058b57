package history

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
	// ImpliedClaims means that claims are read as the server's Raft library logs them, which its logger may not allow.
	// ImpliedTransport means that the tap expects that library's transport, which the server may have replaced.
	ImpliedClaims    Trait = "implied-claims"
	ImpliedTransport Trait = "implied-transport"
	// JoinsAtLaunch means that the cluster may begin with fewer voters than it has nodes.
	JoinsAtLaunch Trait = "joins-at-launch"
	// OffersReplacement means that the user has described how to change the members, and so expects a test of that.
	OffersReplacement Trait = "offers-replacement"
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
