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
)

// Has reports whether some member of a run may have a trait. The test may be nil.
func (t *Test) Has(trait Trait) bool {
	switch {
	case t == nil:
		return false
	case t.Traits == nil:
		return t.inferred(trait)
	}
	return t.Traits[trait]
}
