package history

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
	// OnlyOutages says that the setting can make a cluster unavailable, but cannot make its answers wrong.
	OnlyOutages bool `json:"only_outages,omitempty"`
}

// String describes the hazard for a sentence.
func (h Hazard) String() string { return h.Setting + "=" + h.Value + ": " + h.Reason }
