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

// plan indexes the calls by revision, before the replay.
type plan struct {
	conditions
	strategy
	calls []Call
	last  int64           // the highest revision in any answer
	made  map[int64][]int // by revision: the acknowledged calls that made it, normally one
	reads []int           // read-only calls, sorted by the revision that they read
	// revokes are the acknowledged revokes, by the revision that they returned. A revoke made that revision if its
	// lease had keys.
	revokes map[int64][]int
	// grants are the acknowledged grants, by the revision that they returned. No key had that lease ID at that
	// revision.
	grants        map[int64][]int
	indeterminate []int    // indeterminate writes
	shapes        []string // the shapeOf each indeterminate write
	// writers indexes the indeterminate writes by the key and value that they may put. A put that keeps the value is
	// listed under [mvcc.UnknownValue].
	writers  map[[2]string][]int
	reserved map[int]bool // see [plan.reservations]; only a beam uses it
	byKey    *evidence    // see [plan.evidence]
	// hints and watchEvents describe revisions that no acknowledged call made. hints holds the keys that, according to
	// answers, were last modified at such a revision. watchEvents holds the events that watches received for it.
	hints       map[int64][]mvcc.KV
	watchEvents map[int64]map[string]mvcc.Event
	// firstShown holds, for each revision, the time at which an answer first showed that revision or a later one.
	firstShown []time.Duration
	// tooManyOutcomes says that a guess has left out a call, because [outcomes] gave up. The true world may be lost.
	tooManyOutcomes bool
	leases          map[int64]time.Duration // by ID: the earliest possible expiry
	keys            []string                // all keys that any call puts
	minTTL          map[int64]int64         // by lease: the least TTL of its grants
	unrecorded      markLimits              // from compactions that no client requested
	foreign         *foreign                // nil unless the store is shared

	// The replay adds these as it goes. mergedAt is the last revision at which worlds were merged or dropped untried.
	ambiguous  map[int64]ambiguity
	mergedAt   int64
	wrongReads findings
}

func newPlan(calls []Call, run conditions) *plan {
	p := &plan{
		conditions: run, last: firstRevision, minTTL: map[int64]int64{}, ambiguous: map[int64]ambiguity{},
		calls: calls, made: map[int64][]int{}, revokes: map[int64][]int{}, grants: map[int64][]int{},
		hints: map[int64][]mvcc.KV{}, watchEvents: map[int64]map[string]mvcc.Event{}, leases: map[int64]time.Duration{},
	}
	for i, c := range calls {
		p.keys = append(p.keys, keysOf(c.Op)...)
		switch {
		case c.Op.Grant != nil && c.Op.Grant.ID == 0: // no client has learned its ID
		case c.Op.Grant != nil && c.Kind != history.Fail:
			if c.Kind == history.OK && c.Revision > 0 {
				p.grants[c.Revision] = append(p.grants[c.Revision], i)
				p.last = max(p.last, c.Revision)
			}
			ttl := c.grantedTTL()
			if least, ok := p.minTTL[c.Op.Grant.ID]; !ok || ttl < least {
				p.minTTL[c.Op.Grant.ID] = ttl
			}
			over := run.expiry(c, ttl)
			if before, ok := p.leases[c.Op.Grant.ID]; !ok || over < before {
				p.leases[c.Op.Grant.ID] = over
			}
		case c.Kind == history.Info && !c.Op.ReadOnly():
			if c.Op.Put != nil || c.Op.Delete != nil || c.Op.Txn != nil || c.Op.Revoke != nil {
				p.indeterminate, p.shapes = append(p.indeterminate, i), append(p.shapes, shapeOf(c.Op))
			}
		case !c.ordered():
		case c.Op.Changes(c.Result):
			p.made[c.Revision] = append(p.made[c.Revision], i)
			p.last = max(p.last, c.Revision)
		case c.Op.Compact > 0:
			p.last = max(p.last, c.Revision)
		case c.Op.Revoke != nil:
			p.revokes[c.Revision] = append(p.revokes[c.Revision], i)
			p.last = max(p.last, c.Revision)
		default:
			p.reads = append(p.reads, i)
			p.last = max(p.last, c.Revision)
		}
	}
	p.indexWriters()
	p.keys = slices.Compact(slices.Sorted(slices.Values(p.keys)))
	slices.SortStableFunc(p.reads, func(a, b int) int {
		return cmp.Compare(calls[a].readRevision(), calls[b].readRevision())
	})
	for _, c := range calls {
		p.collect(c)
	}
	p.firstShown = make([]time.Duration, p.last+2)
	for i := range p.firstShown {
		p.firstShown[i] = history.Never
	}
	for _, c := range calls {
		if c.ordered() {
			p.firstShown[c.Revision] = min(p.firstShown[c.Revision], c.End)
		}
	}
	suffixMinima(p.firstShown)
	if run.shared {
		p.foreign = newForeign(p)
	}
	return p
}

// suffixMinima replaces each time by the minimum of itself and all later entries.
func suffixMinima(times []time.Duration) {
	for i := len(times) - 2; i >= 0; i-- {
		times[i] = min(times[i], times[i+1])
	}
}

// collect collects an answer's evidence about revisions that no acknowledged call made.
func (p *plan) collect(c Call) {
	if c.Kind != history.OK {
		return
	}
	p.collectResult(c.Op, c.Result)
	if c.Result.Watched == nil {
		return
	}
	for _, b := range c.Result.Watched.Batches {
		for _, e := range b.Events {
			if len(p.made[e.Mod]) > 0 {
				continue
			}
			if p.watchEvents[e.Mod] == nil {
				p.watchEvents[e.Mod] = map[string]mvcc.Event{}
			}
			p.watchEvents[e.Mod][e.Key] = e
			p.last = max(p.last, e.Mod)
		}
	}
}

func (p *plan) collectResult(op mvcc.Op, r mvcc.Result) {
	if op.Range == nil || !op.Range.KeysOnly {
		for _, kv := range r.KVs {
			if len(p.made[kv.Mod]) == 0 && len(p.hints[kv.Mod]) < 8 {
				p.hints[kv.Mod] = append(p.hints[kv.Mod], kv)
			}
		}
	}
	if op.Txn == nil {
		return
	}
	ops := branch(op.Txn, r)
	for i, inner := range ops[:min(len(ops), len(r.All))] {
		p.collectResult(inner, r.All[i])
	}
}

// step advances each world to revision at. If no world can advance, it returns a finding. If ctx ends, it returns
// neither.
func (p *plan) step(ctx context.Context, at int64, worlds []*world) (next []*world, found *Finding) {
	if by := p.made[at]; len(by) > 1 {
		a, b := p.calls[by[0]], p.calls[by[1]]
		return nil, &Finding{Variant: revisionMadeTwice, Calls: []Call{a, b}, Why: fmt.Sprintf(
			"revision %d was created twice: by %s at %s, and by %s at %s", at, a.Op, a.Node, b.Op, b.Node)}
	} else if len(by) == 1 {
		return p.applyAcknowledged(p.calls[by[0]], worlds)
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
func (p *plan) applyAcknowledged(c Call, worlds []*world) (next []*world, found *Finding) {
	var misread []*world
	var read *Finding
	for _, w := range worlds {
		switch why, wrote := w.apply(c); {
		case why == "":
			next = append(next, w)
		case wrote:
			misread = append(misread, w)
			if read == nil {
				read = p.contradiction(c, w, why)
			}
		case found == nil:
			found = p.contradiction(c, w, why)
			found.Variant = wrongWrite
		}
	}
	if len(next) == 0 {
		if read == nil {
			return nil, found
		}
		p.passRead(read)
		next = misread
	}
	markUnsure(next)
	return next, nil
}

// apply applies an acknowledged change. It describes any mismatch with the answer, and reports whether the writes
// match.
func (w *world) apply(c Call) (why string, wrote bool) {
	before := w.store.Clone()
	want, err := w.store.ApplyAs(c.Op, c.Result)
	switch {
	case err != nil:
		return "it cannot have been done: " + err.Error(), false
	case w.store.Revision != c.Revision:
		return "it changes nothing, but claims to have created that revision", false
	}
	w.recordChange(before, c)
	why = w.compare(c, want)
	if why == "" {
		return "", true
	}
	writes := mapRanges(c.Op, c.Result, want, func(_ mvcc.Op, _, want mvcc.Result) mvcc.Result { return want })
	return why, want.Differs(c.Op, writes) == ""
}

// unexplainedRevision returns the finding for a revision that nothing explains.
func (p *plan) unexplainedRevision(at int64) *Finding {
	f := &Finding{Variant: revisionUnexplained, Why: fmt.Sprintf("nothing explains revision %d: no change requested by "+
		"then, and no expired lease, can have created it", at)}
	for _, c := range p.calls {
		if c.ordered() && c.Revision >= at {
			f.Calls = []Call{c}
			break
		}
	}
	for _, kv := range p.hints[at] {
		f.Why += fmt.Sprintf("; since then, %s", kv)
		break
	}
	return f
}

// checkReads checks the reads of revision at, and returns the worlds that match them.
func (p *plan) checkReads(at int64, worlds []*world) ([]*world, *Finding) {
	if by := p.made[at]; at == firstRevision && len(by) > 0 {
		c := p.calls[by[0]]
		return worlds, &Finding{Variant: revisionWentBack, Calls: []Call{c}, Why: fmt.Sprintf(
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
		var found *Finding
		left := slices.DeleteFunc(slices.Clone(worlds), func(w *world) bool {
			store := *w.store // a shallow copy suffices: the store is copy-on-write
			want, err := store.ApplyAs(c.Op, c.Result)
			why := ""
			if err != nil {
				why = err.Error()
			} else {
				why = w.compare(c, want)
			}
			if why != "" && found == nil {
				found = p.contradiction(c, w, why)
				if err != nil || store.Revision != w.store.Revision {
					found.Variant = wrongWrite // it should have changed something
				}
			}
			return why != ""
		})
		if len(left) == 0 {
			if found.Variant == wrongWrite {
				return worlds, found
			}
			p.passRead(found)
			continue
		}
		worlds = left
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
func (p *plan) contradiction(c Call, w *world, why string) *Finding {
	f := &Finding{
		Variant: wrongRead, Why: fmt.Sprintf("%s answered \"%s\" wrongly at %s: %s", c.Node, c.Op, seconds(c.End), why),
	}
	for m, n := w.last, 0; m != nil && len(f.Calls) < 2 && (p.wrongReads == nil || n < maxContext); m, n = m.before, n+1 {
		if m.By.Index >= 0 && m.By.Index != c.Index && touches(c.Op, m.Events) {
			f.Calls = append(f.Calls, m.By)
		}
	}
	slices.Reverse(f.Calls)
	f.Calls = append(f.Calls, c)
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
