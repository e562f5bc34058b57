package observe

import "time"

// catchUp follows the applied index of one process, to tell a slow member from a stuck one. A correct member can be
// slow: an idle leader of hashicorp/raft sends it only one batch for each commit timeout.
type catchUp struct {
	seen     bool
	highest  uint64
	advanced time.Time
}

// seeing returns c after the member has reported an index. Only a new highest index is an advance, so a member that
// keeps starting over is stuck.
func (c catchUp) seeing(applied uint64) catchUp {
	if c.seen && applied > c.highest {
		c.advanced = time.Now()
	}
	c.seen = true
	c.highest = max(c.highest, applied)
	return c
}

// advancing reports whether the member has advanced within the last quarter of a wait.
func (c catchUp) advancing(patience time.Duration) bool {
	return time.Since(c.advanced) <= patience/4
}

// CatchingUp reports whether a node lacks an index, but has applied entries within the last quarter of a wait.
func (o *Observer) CatchingUp(node string, index uint64, patience time.Duration) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	n := o.nodes[node]
	return n != nil && n.last.Applied < index && n.catchUp.advancing(patience)
}

// HighestApplied returns the highest of the indexes that the nodes have last reported.
func (o *Observer) HighestApplied() (index uint64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, n := range o.nodes {
		index = max(index, n.last.Applied)
	}
	return index
}
