package replay

import (
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// checkTimesToLive looks for an answer with a TTL that no grant gave the lease, or with the wrong keys. Whether the
// lease exists is left to [past.checkLeases].
func (s *past) checkTimesToLive() (found findings) {
	grants := map[int64][]*Call{}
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
		if len(grants[asked.ID]) > 0 && !slices.ContainsFunc(grants[asked.ID], func(g *Call) bool {
			return g.Kind == history.Info || g.grantedTTL() == c.Result.Granted // the store chooses the TTL
		}) {
			found = found.with(&Finding{Variant: wrongTTL, Passed: true, Calls: []Call{c}, Why: fmt.Sprintf(
				"%s and reported a granted TTL of %d s, which matches no grant", answered(c), c.Result.Granted)})
		}
		if !asked.Keys || s.excuses.Excuses(c.Index, c.Node, c.Begin, c.End, excuse.Handover) {
			continue
		}
		if why := wrongKeys(asked.ID, c.Result.Keys, s.statesDuring(c)); why != "" {
			found = found.with(&Finding{Variant: wrongLeaseKeys, Passed: true, Calls: []Call{c}, Why: answered(c) + why})
		}
	}
	return found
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
