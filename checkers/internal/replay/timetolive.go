package replay

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// checkTimesToLive looks for an answer with a TTL that no grant gave the lease, with more time left than that, or with
// the wrong keys. Whether the lease exists is left to [past.checkLeases].
func (s *past) checkTimesToLive() (found findings) {
	grants := map[int64][]*call{}
	for i, c := range s.calls {
		if c.Op.Grant != nil && c.Kind != history.Fail {
			grants[c.Op.Grant.ID] = append(grants[c.Op.Grant.ID], &s.calls[i])
		}
	}
	for _, c := range s.calls {
		asked := c.Op.TimeToLive
		if asked == nil || c.Kind != history.OK {
			continue
		}
		if len(grants[asked.ID]) > 0 && !slices.ContainsFunc(grants[asked.ID], func(g *call) bool {
			return g.Kind == history.Info || g.grantedTTL() == c.Result.Granted // the store chooses the TTL
		}) {
			found = found.counting(&Finding{Variant: wrongTTL, Passed: true, Calls: proof(c), Why: fmt.Sprintf(
				"%s and reported a granted TTL of %d s, which matches no grant", answered(c), c.Result.Granted)})
		}
		var granted time.Duration // the grants are in the order of their starts
		if all := grants[asked.ID]; len(all) > 0 {
			granted = all[0].Begin
		}
		if most := c.Result.Granted + s.longestExtension(len(grants)); c.Result.TTL > most &&
			!s.excuses.Excuses(c.Index, c.Node, granted, c.End, excuse.ClockFault) {
			found = found.counting(&Finding{Variant: remainingTooLong, Passed: true, Calls: proof(c), Why: fmt.Sprintf(
				"%s and reported %d s left of a granted TTL of %d s", answered(c), c.Result.TTL, c.Result.Granted)})
		}
		if !asked.Keys {
			continue
		}
		read, _ := s.asStaleRead(c)
		if why := wrongKeys(asked.ID, c.Result.Keys, s.statesDuring(read)); why != "" {
			found = found.counting(&Finding{Variant: wrongLeaseKeys, Passed: true, Calls: proof(c), Why: answered(c) + why})
		}
	}
	return found
}

// longestExtension returns by how many seconds, on the members' clocks, a new leader may extend one of some leases. It
// adds an election timeout, and spreads them out so that at most 750 expire in a second (etcd's lessor.Promote).
func (c conditions) longestExtension(leases int) int64 {
	const unknown, expiriesPerSecond = 3600, 750
	t := c.test
	if t == nil || t.Timing == nil || t.Attached { // an attached cluster has other leases too
		return unknown
	}
	election := t.Timing.Election * time.Duration(max(1, t.Speed))
	return int64(math.Ceil(election.Seconds())) + int64(1+leases/expiriesPerSecond)
}

// wrongKeys describes an error in the list of a lease's keys, or returns "". It is lenient because etcd does not read
// the list at one revision, and briefly detaches a key that is being written.
func wrongKeys(lease int64, listed []string, states []*mvcc.Store) string {
	if states == nil {
		return ""
	}
	for _, key := range listed {
		if !slices.ContainsFunc(states, func(s *mvcc.Store) bool { return slices.Contains(s.Under(lease), key) }) {
			return fmt.Sprintf(" and listed key %s, which was not attached to the lease", key)
		}
	}
	for _, kv := range states[len(states)-1].All() {
		if kv.Lease == lease && kv.Mod <= states[0].Revision && !slices.Contains(listed, kv.Key) {
			return fmt.Sprintf(" and did not list %s, which was attached to the lease", kv)
		}
	}
	return ""
}
