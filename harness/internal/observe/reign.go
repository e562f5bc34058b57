package observe

import (
	"slices"
	"time"
)

// A Reign is the term of a leader, as its statuses show it.
type Reign struct {
	Leader string
	// Since is when it was first seen to lead in this term, which is after its election.
	Since time.Time
	// Applied is the last index that it was seen to have applied.
	Applied uint64
}

// Is reports whether two views are of the same reign.
func (r Reign) Is(other Reign) bool { return r.Leader == other.Leader && r.Since.Equal(other.Since) }

// Reign returns the reign of the member that leads some members. ok is false if it may have been deposed.
func (o *Observer) Reign(members []string) (r Reign, ok bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	var highest uint64
	for _, name := range members {
		if n := o.nodes[name]; n != nil {
			highest = max(highest, n.last.Term)
		}
	}
	for _, name := range members {
		n := o.nodes[name]
		if n != nil && n.last.Role == "leader" && n.last.Term >= max(highest, o.topTerm) {
			return Reign{Leader: name, Since: n.changed, Applied: n.last.Applied}, true
		}
	}
	return r, false
}

// Behind reports whether a member was not seen to apply an index, and how far it has come. A member that the server has
// taken out of its voters is not behind, because it may have been removed altogether.
func (o *Observer) Behind(member string, index uint64) (applied uint64, behind bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if n := o.nodes[member]; n != nil {
		applied = n.last.Applied
	}
	votes := o.voters == nil || slices.Contains(o.voters, member)
	return applied, votes && applied < index
}
