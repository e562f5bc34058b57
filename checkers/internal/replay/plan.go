package replay

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// plan is the state of one attempt to replay the calls.
type plan struct {
	*index
	conditions
	strategy
	reserved   map[int]bool            // see [plan.reservations]; only a beam uses it
	leases     map[int64]time.Duration // by ID: the earliest possible expiry
	minTTL     map[int64]int64         // by lease: the least TTL of its grants
	unrecorded markLimits              // from compactions that no client requested

	// The replay changes these as it goes.
	focus *focusing // nil unless the replay has one
	reads []int     // those of allReads that are still to be checked
	// tooManyOutcomes says that a guess has left out a call, because [outcomes] gave up. The true world may be lost.
	tooManyOutcomes bool
	ambiguous       map[int64]ambiguity
	mergedAt        int64 // the last revision at which worlds were merged or dropped untried
	wrongReads      findings
	right           rightAnswers
}

func newPlan(in *index, run conditions) *plan {
	in.build(run.shared)
	p := &plan{
		index: in, conditions: run, reads: in.allReads, right: rightAnswers{},
		leases: map[int64]time.Duration{}, minTTL: map[int64]int64{}, ambiguous: map[int64]ambiguity{},
	}
	for _, c := range in.calls {
		if c.Op.Grant == nil || c.Op.Grant.ID == 0 || c.Kind == history.Fail {
			continue
		}
		ttl := c.grantedTTL()
		if least, ok := p.minTTL[c.Op.Grant.ID]; !ok || ttl < least {
			p.minTTL[c.Op.Grant.ID] = ttl
		}
		over := run.expiry(c, ttl)
		if before, ok := p.leases[c.Op.Grant.ID]; !ok || over < before {
			p.leases[c.Op.Grant.ID] = over
		}
	}
	return p
}

// step advances each world to revision at. If no world can advance, it returns a finding. If ctx ends, it returns
// neither.
func (p *plan) step(ctx context.Context, at int64, worlds []*world) (next []*world, found *Finding) {
	if again, ok := p.madeAgain[at]; ok {
		a, b := *p.maker(at), p.calls[again]
		return nil, &Finding{Variant: revisionMadeTwice, Calls: proof(a, b), Why: fmt.Sprintf(
			"revision %d was created twice: by %s at %s, and by %s at %s", at, a.Op, a.Node, b.Op, b.Node)}
	}
	if p.acknowledged(at) {
		return p.applyAcknowledged(p.maker(at), worlds)
	}
	guess := p.guess
	if p.shared {
		guess = p.guessShared
	}
	for _, trusting := range []bool{true, false} { // the watches themselves may be wrong
		several := false
		for _, w := range worlds {
			if ctx.Err() != nil {
				return nil, nil
			}
			next = append(next, guess(at, w, trusting)...)
			several = several || len(next) > 1
			if len(next) > 2*maxWorlds { // many may be in the same state
				next = p.merged(at, next)
				if len(next) > maxWorlds {
					break // too many even after merging
				}
			}
		}
		if len(next) > 0 {
			for _, w := range next {
				w.last.Unsure = w.last.Unsure || several || hasUnknownValue(w.last.Events)
			}
			return next, nil
		}
	}
	return nil, p.unexplainedRevision(at)
}

// markUnsure marks the worlds' last change as unsure if its events differ between them. The call that made the change
// is then known, but the state that it was applied to is not.
func markUnsure(worlds []*world) {
	if len(worlds) < 2 || !slices.ContainsFunc(worlds[1:], func(w *world) bool {
		return !slices.EqualFunc(w.last.Events, worlds[0].last.Events, mvcc.Event.Equal)
	}) {
		return
	}
	agreed := slices.Clone(worlds[0].last.Events)
	for _, w := range worlds[1:] {
		agreed = slices.DeleteFunc(agreed, func(a mvcc.Event) bool {
			return !slices.ContainsFunc(w.last.Events, func(b mvcc.Event) bool {
				return a.Key == b.Key && a.Deleted == b.Deleted && a.Value == b.Value
			})
		})
	}
	for _, w := range worlds {
		w.last.Unsure, w.last.agreed = true, agreed
	}
}

func hasUnknownValue(events mvcc.Events) bool {
	return slices.ContainsFunc(events, func(e mvcc.Event) bool { return e.Value == mvcc.UnknownValue })
}

// applyAcknowledged applies an acknowledged change to each world, and keeps the worlds that match its answer. If no
// world matches, it keeps those in which only the results of ranges are wrong.
func (p *plan) applyAcknowledged(c *call, worlds []*world) (next []*world, found *Finding) {
	var misread []*world
	var read, write mismatch
	for _, w := range worlds {
		switch why, wrote := w.apply(c); {
		case why == "":
			next = append(next, w)
		case wrote:
			misread = append(misread, w)
			read = cmp.Or(read, mismatch{w, why})
		default:
			write = cmp.Or(write, mismatch{w, why})
		}
	}
	if len(next) == 0 {
		if misread == nil {
			found = p.contradiction(*c, write.in, write.why)
			found.Variant = wrongWrite
			return nil, found
		}
		p.passRead(p.contradiction(*c, read.in, read.why))
		next = misread
	}
	markUnsure(next)
	return next, nil
}

// A mismatch says why an answer does not fit a world. It becomes a finding only if the answer fits no other world.
type mismatch struct {
	in  *world
	why string
}

// apply applies an acknowledged change. It describes any mismatch with the answer, and reports whether the writes
// match.
func (w *world) apply(c *call) (why string, wrote bool) {
	before := *w.store // a shallow copy suffices: the store is copy-on-write
	want, err := w.store.ApplyAs(*c.Op, *c.Result)
	switch {
	case err != nil:
		return "it cannot have been done: " + err.Error(), false
	case w.store.Revision != c.Revision:
		return "it changes nothing, but claims to have created that revision", false
	}
	w.recordChange(&before, c)
	why = w.compare(*c, want)
	if why == "" {
		return "", true
	}
	writes := mapRanges(*c.Op, *c.Result, want, func(_ mvcc.Op, _, want mvcc.Result) mvcc.Result { return want })
	return why, want.Differs(*c.Op, writes) == ""
}

// unexplainedRevision returns the finding for a revision that nothing explains.
func (p *plan) unexplainedRevision(at int64) *Finding {
	f := &Finding{Variant: revisionUnexplained, Why: fmt.Sprintf("nothing explains revision %d: no change requested by "+
		"then, and no expired lease, can have created it", at)}
	// A revocation does not say whether it deleted keys, so it is the likeliest maker among the calls of that revision.
	revoked := slices.IndexFunc(p.calls, func(c call) bool {
		return c.ordered() && c.Op.Revoke != nil && c.Revision == at
	})
	reached := slices.IndexFunc(p.calls, func(c call) bool { return c.ordered() && c.Revision >= at })
	switch {
	case revoked >= 0:
		c := p.calls[revoked]
		f.Calls = proof(c)
		f.Why += fmt.Sprintf("; %s answered \"%s\" with that revision, so it may have deleted a key that did not have "+
			"that lease", c.Node, c.Op)
	case reached >= 0:
		f.Calls = proof(p.calls[reached])
	}
	for _, kv := range p.hints[at] {
		f.Why += fmt.Sprintf("; since then, %s", kv)
		break
	}
	return f
}

// checkReads checks the reads of revision at, and returns the worlds that match them.
func (p *plan) checkReads(at int64, worlds []*world) ([]*world, *Finding) {
	if at == firstRevision && p.acknowledged(at) {
		c := *p.maker(at)
		return worlds, &Finding{Variant: revisionWentBack, Calls: proof(c), Why: fmt.Sprintf(
			"%s claims to have created revision %d, which is the revision of an empty store (%s)", c.Node, at, c.Op)}
	}
	fit, lasting := p.checkEndedLeases(at, worlds)
	if lasting != nil {
		return worlds, lasting
	}
	worlds = fit
	for len(p.reads) > 0 && p.calls[p.reads[0]].readRevision() <= at {
		c := p.calls[p.reads[0]]
		p.reads = p.reads[1:]
		var first mismatch
		changing := false // in the first world that does not fit, the call should have changed something
		left := slices.DeleteFunc(slices.Clone(worlds), func(w *world) bool {
			store := *w.store // a shallow copy suffices: the store is copy-on-write
			want, err := store.ApplyAs(*c.Op, *c.Result)
			why := ""
			if err != nil {
				why = err.Error()
			} else {
				why = w.compare(c, want)
			}
			if why == "" && len(worlds) == 1 && want.Differs(*c.Op, *c.Result) == "" {
				p.right.addRange(*c.Op, *c.Result, want)
			}
			if why != "" && first.in == nil {
				first = mismatch{w, why}
				changing = err != nil || store.Revision != w.store.Revision
			}
			return why != ""
		})
		if len(left) > 0 {
			worlds = left
			continue
		}
		found := p.contradiction(c, first.in, first.why)
		if changing {
			found.Variant = wrongWrite
			return worlds, found
		}
		p.passRead(found)
	}
	return worlds, nil
}

// checkEndedLeases keeps the worlds in which no key is attached to a lease that was revoked, or granted anew, at this
// revision.
func (p *plan) checkEndedLeases(at int64, worlds []*world) ([]*world, *Finding) {
	for _, i := range slices.Concat(p.revokes[at], p.grants[at]) {
		c := p.calls[i]
		lease, did := c.Op.Revoke, "revoked"
		if lease == nil {
			lease, did = c.Op.Grant, "granted a new"
		}
		var found *Finding
		left := slices.DeleteFunc(slices.Clone(worlds), func(w *world) bool {
			kvs := w.store.Leased()
			kept := slices.IndexFunc(kvs, func(kv mvcc.KV) bool { return kv.Lease == lease.ID })
			if kept >= 0 && found == nil {
				found = p.contradiction(c, w, "")
				found.Variant = keyOutlivedLease
				found.Why = fmt.Sprintf("%s %s lease %d by %s, but a key that was attached to it still exists: %s",
					c.Node, did, lease.ID, seconds(c.End), kvs[kept])
			}
			return kept >= 0
		})
		if len(left) == 0 {
			return nil, found
		}
		worlds = left
	}
	return worlds, nil
}

// passRead records a read that is wrong in every world. It changes no state, so the replay continues.
func (p *plan) passRead(f *Finding) {
	f.Passed = true
	p.wrongReads = p.wrongReads.with(f)
}

// maxContext limits how many changes are searched for context after the first wrong read, because many more may follow.
const maxContext = 100

// contradiction returns the finding for an answer that does not match the state, with the last relevant changes.
func (p *plan) contradiction(c call, w *world, why string) *Finding {
	f := &Finding{
		Variant: wrongRead, Why: fmt.Sprintf("%s answered \"%s\" wrongly at %s: %s", c.Node, c.Op, seconds(c.End), why),
	}
	for m, n := w.last, 0; m != nil && len(f.Calls) < 2 && (p.wrongReads == nil || n < maxContext); m, n = m.before, n+1 {
		if m.By.Index >= 0 && m.By.Index != c.Index && touches(*c.Op, m.Events) {
			f.Calls = append(f.Calls, m.By.expanded())
		}
	}
	slices.Reverse(f.Calls)
	f.Calls = append(f.Calls, c.expanded())
	return f
}

// touches reports whether an operation involves a key or lease of the events.
func touches(op mvcc.Op, events mvcc.Events) bool {
	has := func(s mvcc.Span) bool {
		return slices.ContainsFunc(events, func(e mvcc.Event) bool { return s.Has(e.Key) })
	}
	switch {
	case op.Put != nil:
		return has(mvcc.Span{Key: op.Put.Key})
	case op.Delete != nil:
		return has(op.Delete.Span)
	case op.Range != nil:
		return has(op.Range.Span)
	case op.Revoke != nil:
		return slices.ContainsFunc(events, func(e mvcc.Event) bool { return e.Lease == op.Revoke.ID })
	case op.Grant != nil:
		return slices.ContainsFunc(events, func(e mvcc.Event) bool { return e.Lease == op.Grant.ID })
	case op.Txn != nil:
		return slices.ContainsFunc(op.Txn.If, func(c mvcc.Compare) bool { return has(c.Span) }) ||
			slices.ContainsFunc(slices.Concat(op.Txn.Then, op.Txn.Else), func(op mvcc.Op) bool { return touches(op, events) })
	}
	return false
}
