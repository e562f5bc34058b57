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
}

// String describes the hazard for a sentence.
func (h Hazard) String() string { return h.Setting + "=" + h.Value + ": " + h.Reason }
