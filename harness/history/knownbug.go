package history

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

// String names the bug for a sentence.
func (b KnownBug) String() string {
	if b.Ref == "" {
		return "an accepted finding (" + b.About + ")"
	}
	return b.Ref + " (" + b.About + ")"
}
