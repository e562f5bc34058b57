package replay

import (
	"fmt"
	"iter"
	"slices"
	"sort"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

func (c call) refused(reasons ...string) bool {
	return c.Kind == history.Fail && slices.Contains(reasons, c.Err)
}

// leaves yields the operations of both branches of a transaction, at any depth, or else the operation itself.
func leaves(op mvcc.Op) iter.Seq[mvcc.Op] {
	return func(yield func(mvcc.Op) bool) {
		hasLeaf(op, func(leaf mvcc.Op) bool { return !yield(leaf) })
	}
}

// hasLeaf reports whether one of the [leaves] of an operation satisfies f.
func hasLeaf(op mvcc.Op, f func(mvcc.Op) bool) bool {
	if op.Txn == nil {
		return f(op)
	}
	for _, ops := range [...][]mvcc.Op{op.Txn.Then, op.Txn.Else} {
		for _, inner := range ops {
			if hasLeaf(inner, f) {
				return true
			}
		}
	}
	return false
}

// leasesNeeded returns the leases whose absence can make the store refuse an operation.
func leasesNeeded(op mvcc.Op) (ids []int64) {
	for op := range leaves(op) {
		switch {
		case op.Put != nil && op.Put.Lease != 0:
			ids = append(ids, op.Put.Lease)
		case op.KeepAlive != nil:
			ids = append(ids, op.KeepAlive.ID)
		case op.TimeToLive != nil:
			ids = append(ids, op.TimeToLive.ID)
		case op.Revoke != nil:
			ids = append(ids, op.Revoke.ID)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// keysNeeded returns the keys whose absence can make the store refuse an operation.
func keysNeeded(op mvcc.Op) (keys []string) {
	for op := range leaves(op) {
		if op.Put != nil && (op.Put.KeepValue || op.Put.KeepLease) {
			keys = append(keys, op.Put.Key)
		}
	}
	return keys
}

// revisionsNeeded returns the revisions that an operation names.
func revisionsNeeded(op mvcc.Op) (revisions []int64) {
	for op := range leaves(op) {
		switch {
		case op.Range != nil && op.Range.Revision > 0:
			revisions = append(revisions, op.Range.Revision)
		case op.Compact > 0:
			revisions = append(revisions, op.Compact)
		case op.Watch != nil && op.Watch.From > 0:
			revisions = append(revisions, op.Watch.From)
		}
	}
	return revisions
}

// readsNegativeRevision reports whether a transaction has a range of a negative revision, which means the newest.
func readsNegativeRevision(op mvcc.Op) bool {
	return op.Txn != nil && hasLeaf(op, func(op mvcc.Op) bool {
		return op.Range != nil && op.Range.Revision < 0
	})
}

// checkReasons looks for refusals whose reason does not apply, such as "future revision" for a past one.
func (s *past) checkReasons() (found findings) {
	for _, c := range s.calls {
		if c.Kind != history.Fail {
			continue
		}
		op, why := c.attempted(), ""
		switch {
		case c.refused(history.NoLease, history.Gone) && len(leasesNeeded(op)) == 0:
			why = "the request needs no lease"
		case c.refused(history.Taken) && op.Grant == nil:
			why = "the request is not a grant"
		case c.refused(history.NoKey) && len(keysNeeded(op)) == 0:
			why = "the request needs no existing key"
		case c.refused(history.Compacted) && len(revisionsNeeded(op)) == 0 && readsNegativeRevision(op):
			f := wrongRefusal(c, "a negative revision means the newest")
			f.Variant, f.Mild = negativeRevisionRefused, true
			found = found.counting(f)
		case c.refused(history.Compacted, history.FutureRevision) && len(revisionsNeeded(op)) == 0:
			why = "the request names no revision"
		case c.refused(history.FutureRevision) && !c.serializable() && op.Watch == nil:
			if reached := s.during(c).first.slot.revision(); slices.Max(revisionsNeeded(op)) <= reached {
				why = fmt.Sprintf("the store had reached revision %d before the call", reached)
			}
		}
		if why != "" && c.reached != nil {
			why += " in the branches that its comparisons select"
		}
		if why != "" {
			found = found.counting(wrongRefusal(c, why))
		}
	}
	return found
}

// lifetime is a run of revisions in all of which a key certainly existed.
type lifetime struct {
	from, to int64
	by       *call   // made revision from
	last     mvcc.KV // at revision to
}

// lifetimes returns the lifetimes of each key, in order.
func (s *past) lifetimes() map[string][]lifetime {
	all, open := map[string][]lifetime{}, map[string]lifetime{}
	end := func(key string, revision int64) {
		if l, ok := open[key]; ok {
			l.to = revision
			all[key] = append(all[key], l)
			delete(open, key)
		}
	}
	for _, c := range s.changes {
		if a, ambiguous := s.ambiguityOf(c); ambiguous {
			for key := range open {
				if a.all || slices.Contains(a.keys, key) {
					end(key, c.Revision-1)
				}
			}
			continue
		}
		for _, e := range c.Events {
			if e.Deleted {
				end(e.Key, c.Revision-1)
				continue
			}
			l, ok := open[e.Key]
			if !ok {
				l = lifetime{from: c.Revision, by: c.By}
			}
			l.last = e.KV
			open[e.Key] = l
		}
	}
	for key := range open {
		end(key, s.last)
	}
	return all
}

// checkMissingKeys looks for a call that was refused with "key not found" although the key existed throughout the call.
func (s *past) checkMissingKeys() *Finding {
	lifetimes := s.lifetimes()
	for _, c := range s.calls {
		if !c.refused(history.NoKey) {
			continue
		}
		w, keys := s.during(c), keysNeeded(c.attempted())
		from, to := min(w.first.slot.revision(), s.last), w.last.slot.revision()
		var l lifetime
		if len(keys) == 0 || slices.ContainsFunc(keys, func(key string) bool {
			all := lifetimes[key]
			i := sort.Search(len(all), func(i int) bool { return all[i].to >= min(to, s.last) })
			if i == len(all) || all[i].from > from {
				return true
			}
			l = all[i]
			return to > s.last && s.mayVanish(l.last, c.End)
		}) {
			continue
		}
		f := wrongRefusal(c, fmt.Sprintf("key %s existed from revision %d until after the call", l.last.Key, l.from))
		f.Calls = proof(*l.by, c)
		return f
	}
	return nil
}

// mayVanish reports whether a key that exists at the last known revision can be gone by the given time, through changes
// that no answer has shown.
func (s *past) mayVanish(kv mvcc.KV, by time.Duration) bool {
	if expiry, ok := s.leases[kv.Lease]; ok && expiry <= by {
		return true
	}
	return slices.ContainsFunc(s.indeterminate, func(i int) bool {
		c := s.calls[i]
		return c.Begin <= by && hasLeaf(*c.Op, func(op mvcc.Op) bool {
			return (op.Delete != nil || op.Revoke != nil || op.Put != nil && op.Put.Lease != 0) &&
				touches(op, mvcc.Events{{KV: kv}})
		})
	})
}
