package observe

import "time"

// CatchUp follows the applied indexes of members that are behind their leader, to tell a slow member from a stuck one.
// A correct member can be slow: an idle leader of hashicorp/raft sends it only one batch for each commit timeout.
type CatchUp struct {
	// recent is how long ago a member may have advanced, and still count as advancing.
	recent   time.Duration
	highest  map[string]uint64
	advanced map[string]time.Time
}

// NewCatchUp returns a CatchUp for a wait of the given length.
func NewCatchUp(patience time.Duration) *CatchUp {
	return &CatchUp{recent: patience / 4, highest: map[string]uint64{}, advanced: map[string]time.Time{}}
}

// See notes the index that a member has applied. Only a new highest index is an advance, so a member that keeps
// starting over is stuck.
func (c *CatchUp) See(member string, applied uint64) {
	highest, seen := c.highest[member]
	if seen && applied > highest {
		c.advanced[member] = time.Now()
	}
	c.highest[member] = max(highest, applied)
}

// Advancing reports whether a member has advanced within the last quarter of the wait.
func (c *CatchUp) Advancing(member string) bool {
	at, ok := c.advanced[member]
	return ok && time.Since(at) <= c.recent
}
