package coordination

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// tenancy is a period in which a key was provably in one state: held by a lease, or empty. The state began no later
// than from, and ended no earlier than to. A key is in one state at a time, so two tenancies conflict if each began
// before the other ended (Gibbons and Korach's zones).
type tenancy struct {
	from, to time.Duration
	lease    *grantedLease // nil if the key was empty
}

func (a tenancy) conflicts(b tenancy) bool { return a.from < b.to && b.from < a.to }

// tenancy returns the lease's tenancy, and the call that proves its end. A lease lasts until its TTL is over or a
// revoke is called, and at least until the last call that found it.
func (l *grantedLease) tenancy() (tenancy, history.Op) {
	t, shown := tenancy{l.there, l.grant.Call.At, l}, l.grant
	lasts := func(to time.Duration, op history.Op) {
		if to > t.to {
			t.to, shown = to, op
		}
	}
	revoked := history.Never
	if len(l.revokes) > 0 {
		revoked = l.revokes[0].Call.At
	}
	for _, e := range l.extends {
		lasts(max(e.Call.At, min(e.until(), revoked)), e.Op)
	}
	for _, r := range l.revokes {
		if r.Return.Kind == history.OK {
			lasts(r.Call.At, r)
		}
	}
	if l.once {
		lasts(l.last.Call.At, l.last)
	}
	return t, shown
}

// endedDuring returns a call that proves that the lease ended within t: a successful revoke, or a call that was refused
// because the lease was gone.
func (l *grantedLease) endedDuring(t tenancy) (history.Op, bool) {
	for _, op := range l.revokes {
		if op.Return.Kind == history.OK && op.Return.At < t.to {
			return op, true
		}
	}
	for _, op := range l.refusals {
		if t.conflicts(tenancy{from: op.Return.At, to: op.Call.At}) {
			return op, true
		}
	}
	return history.Op{}, false
}

// tenancies indexes the tenancies of one key.
type tenancies struct {
	budget *budget.Budget
	leases []*grantedLease // whose grants were not refused, in the order of their calls
	all    []tenancy       // sorted by from
	// longest[i] are the two of all[:i+1] that end last.
	longest [][2]tenancy
}

func tenanciesOf(b *budget.Budget, h *history.History, leases []*grantedLease) map[string]*tenancies {
	byKey := map[string]*tenancies{}
	for _, l := range leases {
		if byKey[l.key] == nil {
			byKey[l.key] = &tenancies{budget: b}
		}
		if k := byKey[l.key]; l.grant.Return.Kind != history.Fail {
			t, _ := l.tenancy()
			k.leases, k.all = append(k.leases, l), append(k.all, t)
		}
	}
	for op := range checkutil.Budgeted(b, checkutil.CallBytes, h.Ops()) {
		if k := byKey[op.Call.Key]; k != nil && op.Call.F == "read" && op.Return.Kind == history.OK &&
			string(op.Return.Value) == "null" {
			k.all = append(k.all, tenancy{from: op.Return.At, to: op.Call.At})
		}
	}
	for _, k := range byKey {
		slices.SortStableFunc(k.all, func(a, b tenancy) int { return cmp.Compare(a.from, b.from) })
		var two [2]tenancy
		for _, t := range k.all {
			if t.to > two[0].to {
				two = [2]tenancy{t, two[0]}
			} else if t.to > two[1].to {
				two[1] = t
			}
			k.longest = append(k.longest, two)
		}
	}
	return byKey
}

// rival returns a tenancy that conflicts with a lease's tenancy t.
func (k *tenancies) rival(t tenancy) (tenancy, bool) {
	if n := sort.Search(len(k.all), func(i int) bool { return k.all[i].from >= t.to }); n > 0 {
		for _, other := range k.longest[n-1] {
			if other.lease != t.lease && other.conflicts(t) {
				return other, true
			}
		}
	}
	return tenancy{}, false
}

// contradicted looks for a grant, keep-alive or revoke of a lease whose answer does not fit the other answers.
func (k *tenancies) contradicted(l *grantedLease) *leaseViolation {
	t, shown := l.tenancy()
	if l.grant.Return.Kind == history.Fail {
		if l.there != history.Never {
			return &leaseViolation{variant: "refused-grant-applied", why: fmt.Sprintf(
				"was refused its lease at %s, but the %s of %s succeeded",
				prose.Seconds(l.grant.Return.At), l.first.Call.F, prose.Seconds(l.first.Call.At)),
				ops: []history.Op{l.grant, l.first}}
		}
		if l.grant.Return.Err == history.Taken && !k.mayBeHeld(l.grant) {
			return &leaseViolation{variant: "wrongly-taken", why: fmt.Sprintf(
				"was refused at %s as already held, but no lease can have held the key then",
				prose.Seconds(l.grant.Return.At)), ops: []history.Op{l.grant}}
		}
		return nil
	}
	if op, ok := l.endedDuring(t); ok {
		switch {
		case op.Return.Kind == history.OK:
			return &leaseViolation{variant: "outlived-revoke", why: fmt.Sprintf(
				"outlived its lease, which was revoked at %s: the %s of %s found the lease",
				prose.Seconds(op.Return.At), shown.Call.F, prose.Seconds(shown.Call.At)), ops: []history.Op{op, shown}}
		case shown.Call.At > op.Return.At:
			return wronglyGone(op, shown)
		}
		return &leaseViolation{variant: "early-expiry", why: fmt.Sprintf(
			"was reported gone before its lease had expired: the %s of %s made it last until %s, and the %s "+
				"at %s was refused", shown.Call.F, prose.Seconds(shown.Call.At), prose.Seconds(t.to), op.Call.F,
			prose.Seconds(op.Return.At)), ops: []history.Op{shown, op}, early: true}
	}
	other, ok := k.rival(t)
	switch {
	case !ok || other.lease != nil && other.from < t.from: // reported when the earlier lease is checked
		return nil
	case other.lease == nil:
		for _, op := range l.gone {
			if op.Return.At < t.to {
				return &leaseViolation{variant: "came-back", why: fmt.Sprintf(
					"was gone at %s, and the %s of %s found its lease", prose.Seconds(op.Return.At),
					shown.Call.F, prose.Seconds(shown.Call.At)), ops: []history.Op{op, shown}}
			}
		}
		return nil
	}
	first := other.lease.first
	return &leaseViolation{variant: "two-leases", why: fmt.Sprintf(
		"was held by two leases at once: by the %s of %s its lease lasted until %s, and the "+
			"%s at %s shows value %d", shown.Call.F, prose.Seconds(shown.Call.At), prose.Seconds(t.to), first.Call.F,
		prose.Seconds(first.Return.At), other.lease.value), ops: []history.Op{shown, first},
		early: shown.Call.At < first.Return.At}
}

// mayBeHeld reports whether any lease may have held the key at some time during a call.
func (k *tenancies) mayBeHeld(op history.Op) bool {
	asked := sort.Search(len(k.leases), func(i int) bool { return k.leases[i].grant.Call.At > op.Return.At })
	for _, l := range slices.Backward(k.leases[:asked]) {
		k.budget.Step(1)
		t, _ := l.tenancy()
		t.from, t.to = min(t.from, op.Return.At), max(t.to, op.Call.At)
		_, ended := l.endedDuring(t)
		if _, displaced := k.rival(t); !ended && !displaced {
			return true
		}
	}
	return false
}
