// Package replay checks that the answers of a store with revisions, such as etcd, fit one order of its changes. Each
// answer carries the store's revision. So the changes are replayed in revision order, and each answer is compared with
// that of a model at the same revision. Only indeterminate writes need a search.
//
// A revision that no acknowledged call made comes from an indeterminate write, or from the end of a lease. Later
// answers and watches show which. Until then, the replay keeps every consistent explanation, called a world.
//
// Refusals and keep-alives carry no revision, and leases and the compaction mark change without making one. They are
// checked after the replay, against its changes and their possible times.
//
// The package is not meant for users. Its API is frozen, and stays exported for compatibility.
package replay

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math/bits"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// Call is one client operation on the store.
type Call struct {
	Index      int // of its invocation
	Process    int
	Node       string
	Begin, End time.Duration // End is [history.Never] if the call is indeterminate
	Kind       history.Kind
	Op         mvcc.Op
	Result     mvcc.Result
	Revision   int64 // the store's revision in the answer, or 0
	Err        string

	reached *mvcc.Txn // see [Call.attempted]
}

// Finding is a contradiction.
type Finding struct {
	// Why describes the contradiction.
	Why string
	// Calls prove it, with the culprit last.
	Calls []Call
	// At is when the wrong answer arrived, if that was before the end of its call. Otherwise it is 0.
	At time.Duration
	// Since and Until bound the time for which a silent watch lacked an event that its member had.
	Since, Until time.Duration
	// Stale marks a read from an older revision than one that was returned before the read began.
	Stale bool
	// Variant names the kind of contradiction, in words joined by hyphens. It may be empty.
	Variant string
	// Passed reports that the check continued, so this finding hides no other.
	Passed bool
	// Mild marks a known wrong answer to one kind of request, which need not end a run.
	Mild bool
	// Guarantee is the one that a watch broke.
	Guarantee Guarantee
}

// Change is the effect of one revision.
type Change struct {
	Revision int64
	Events   mvcc.Events // sorted by key, each with the previous value
	// By is the call that made it; its Index is -1 if a lease ended, or if another workload made it.
	By Call
	// Unsure reports that the change has another possible explanation.
	Unsure bool
	// agreed are the events of an unsure change whose key, type and value are the same in every explanation.
	agreed mvcc.Events
}

// Replay is the result of replaying a history.
type Replay struct {
	Calls []Call
	// Found is the first contradiction that is not mild; nil if there is none.
	Found *Finding
	// Findings has the first contradiction of each variant, the mild ones last.
	Findings []*Finding
	// Undecided says why and at which revision the replay ended early. It is empty if the replay finished.
	Undecided string
	// Changes are the replayed changes, from revision 2 on: Changes[i] made revision i+2.
	Changes []Change
	// Skipped counts the revisions that could not be replayed, because consecutive indeterminate writes had too many
	// possible orders. Answers at these revisions are undecided.
	Skipped int64
	// Doubts counts the indeterminate writes that took effect. Worlds is the peak number of simultaneous explanations.
	Doubts, Worlds int
	// Broken are the guarantees that watches violated, the most severe first. [Replay.Watches] sets it.
	Broken []Guarantee
	// FirstBreak has the first violation of each of them.
	FirstBreak map[Guarantee]*Finding
	// Breaks has the first violation of each variant, in the order of Broken.
	Breaks []*Finding
	// Early is the first watch that got a progress notification for a revision before its start (etcd-io/etcd#20221).
	// [Replay.Watches] sets it.
	Early *Finding
	// Silent is the first watch that never received a change, although its member had no fault and had shown the change
	// to other clients long before. [Replay.Watches] sets it.
	Silent *Finding

	// KeysOnly is the first keys-only range whose answer lacks the lease of a key (etcd-io/etcd#22209). The replay
	// continues after it.
	KeysOnly *Finding

	// Excused counts the calls that were exempt from some rule, by the name of the excuse. ExcusedWatches does so for
	// watches; [Replay.Watches] sets it.
	Excused, ExcusedWatches map[string]int

	crowded    bool // there were too many worlds to keep
	conditions conditions
	marks      markLimits
	shown      map[string][]time.Duration // by node: when it first showed a revision, or a later one
}

// maxWorlds limits the number of worlds. Once there are mergedFrom, worlds in the same state are merged.
const (
	maxWorlds  = 1024
	mergedFrom = 64
)

// firstRevision is the revision of an empty store.
const firstRevision = 1

// Of replays a history. It returns an error if the history is malformed.
func Of(ctx context.Context, h *history.History) (*Replay, error) {
	calls, err := callsOf(h)
	if err != nil {
		return nil, err
	}
	run := conditionsOf(h.Notes())
	run.excuses, run.othersMade = excuse.For(h), foreignRevisions(h)
	return replay(ctx, calls, run), nil
}

func replayWith(ctx context.Context, calls []Call, run conditions, s strategy) *Replay {
	if run.excuses == nil {
		run.excuses = excuse.ForNotes(&history.Notes{Faults: run.faults})
	}
	r := &Replay{Calls: calls, conditions: run}
	defer func() { r.Excused = run.excuses.Take() }()
	var unrecorded markLimits
	r.marks, unrecorded = markLimitsOf(calls, run)
	if r.Found = implausibleRevision(calls, run.shared); r.Found != nil {
		r.Findings = findings{r.Found}
		return r
	}
	p := newPlan(slices.Concat(calls, pastReads(calls)), run)
	p.strategy = s
	if s.width > 0 {
		p.reserved = p.reservations()
	}
	p.unrecorded, r.Calls = unrecorded, p.calls[:len(calls)]
	// The replay runs even if real-time order is violated, because watches are checked against its changes.
	worlds, stop := r.run(ctx, p)
	found := checkRealTime(p.calls).with(p.wrongReads...).with(stop)
	if len(worlds) > 0 {
		// A world in which fewer answers deviate is the better explanation.
		slices.SortStableFunc(worlds, func(a, b *world) int { return cmp.Compare(len(a.deviations), len(b.deviations)) })
		best := worlds[0]
		if !found.stopped() && r.Undecided == "" {
			var more findings
			var err error
			if best, more, err = p.explain(ctx, worlds); err != nil {
				r.Undecided = err.Error()
			}
			found = found.with(more...)
		}
		found = found.with(best.deviations...)
		r.Changes, r.Doubts = best.changes(), best.used.count()
	}
	found = found.explainedBy(appliedRefusal(calls)).with(checkRequests(calls, run)...)
	serious := slices.DeleteFunc(slices.Clone(found), func(f *Finding) bool { return f.Mild })
	if len(serious) > 0 {
		r.Found = serious[0]
	}
	r.Findings, r.KeysOnly = serious.with(found...), found.of(keysOnlyWithoutLease)
	return r
}

// pastReads turns each range of a past revision that a transaction executed into a separate call. That call takes
// effect in the state just before the transaction.
func pastReads(calls []Call) (reads []Call) {
	for _, c := range calls {
		if c.Op.Txn == nil || !c.ordered() {
			continue
		}
		eachExecuted(c.Op, c.Result, func(op mvcc.Op, r mvcc.Result) {
			if op.Range == nil || op.Range.Revision <= 0 {
				return
			}
			read, q := c, *op.Range
			q.Serializable = c.serializable()
			if read.Op, read.Result = (mvcc.Op{Range: &q}), r; c.Op.Changes(c.Result) {
				read.Revision--
			}
			reads = append(reads, read)
		})
	}
	return reads
}

// implausibleRevision looks for a revision far beyond the number of calls, each of which makes at most one. That
// protects the replay's tables, which are indexed by revision. A small excess is left to the replay, which explains it
// better.
func implausibleRevision(calls []Call, shared bool) *Finding {
	excess := int64(1 << 16)
	if shared { // other workloads, with as many clients, may call much faster
		excess += 256 * int64(len(calls))
	}
	for _, c := range calls {
		var newest int64
		if c.ordered() {
			newest = c.Revision
		}
		if c.Result.Watched != nil {
			for _, b := range c.Result.Watched.Batches {
				for _, e := range b.Events {
					newest = max(newest, e.Mod)
				}
			}
		}
		if newest > int64(len(calls))+excess {
			return &Finding{Variant: revisionUnexplained, Calls: []Call{c}, Why: fmt.Sprintf(
				"%s with revision %d, which %d calls cannot have reached", answered(c), newest, len(calls))}
		}
	}
	return nil
}

func callsOf(h *history.History) (calls []Call, err error) {
	n := 0
	for range h.Calls() {
		n++
	}
	calls = slices.Grow(calls, n)
	for c := range h.Calls() {
		one := Call{
			Index: c.Index(), Node: c.Node(), Begin: c.Begin(), End: c.End(), Kind: c.Kind(),
			Revision: int64(c.Stamp().Revision), Process: h.Event(c.Index()).Process,
		}
		if one.Kind == history.Fail {
			one.Err = c.Err()
		}
		if err := json.Unmarshal(c.Asked().Text(), &one.Op); err != nil {
			return nil, fmt.Errorf("event %d: the request of %s: %w", c.Index(), c.F(), err)
		}
		if one.Kind == history.OK {
			if err := json.Unmarshal(c.Answer().Text(), &one.Result); err != nil {
				return nil, fmt.Errorf("event %d: the answer to %s: %w", c.Index(), c.F(), err)
			}
		}
		if grant := one.Op.Grant; grant != nil && grant.ID == 0 {
			grant.ID = one.Result.Lease
		}
		calls = append(calls, one)
	}
	return calls, nil
}

// ordered reports whether a call's answer has a place in the order of revisions.
func (c Call) ordered() bool {
	return c.Kind == history.OK && c.Revision > 0 &&
		(c.Op.Put != nil || c.Op.Delete != nil || c.Op.Txn != nil || c.Op.Range != nil || c.Op.Revoke != nil ||
			c.Op.Grant != nil || c.Op.Compact > 0)
}

// serializable reports whether a call asked only for the local state of one member.
func (c Call) serializable() bool { return c.Op.Serializable() }

// ahead reports whether a range was refused for a future revision. If another member had reached that revision earlier,
// the refusal was stale.
func (c Call) ahead() bool {
	return c.Kind == history.Fail && c.Err == history.FutureRevision && c.Op.Range != nil && c.Op.Range.Revision > 0
}

// state returns the revision that a call read.
func (c Call) state() int64 {
	if c.Op.Range != nil && c.Op.Range.Revision > 0 {
		return c.Op.Range.Revision
	}
	return c.Revision
}

// checkRealTime looks for a violation of real-time order: a call whose answer is older than one that was returned
// before the call began.
func checkRealTime(calls []Call) (found findings) {
	var byEnd, byBegin []int
	for i, c := range calls {
		switch {
		case c.serializable():
		case c.ordered():
			byEnd, byBegin = append(byEnd, i), append(byBegin, i)
		case c.ahead():
			byBegin = append(byBegin, i)
		}
	}
	slices.SortFunc(byEnd, func(a, b int) int { return cmp.Compare(calls[a].End, calls[b].End) })
	slices.SortFunc(byBegin, func(a, b int) int { return cmp.Or(cmp.Compare(calls[a].Begin, calls[b].Begin), a-b) })
	for _, c := range calls {
		if c.ordered() && c.state() > c.Revision {
			found = found.with(&Finding{Variant: futureRead, Calls: []Call{c}, Why: fmt.Sprintf(
				"%s answered %s although the newest revision was %d", c.Node, c.Op, c.Revision)})
		}
	}
	newest := -1 // the completed call with the highest revision
	next := 0
	own := map[int]int{} // by process: its newest answer, which precedes its next call even at equal times
	for _, i := range byBegin {
		c := calls[i]
		for ; next < len(byEnd) && calls[byEnd[next]].End < c.Begin; next++ {
			if newest < 0 || calls[byEnd[next]].Revision > calls[newest].Revision {
				newest = byEnd[next]
			}
		}
		before := newest
		if last, ok := own[c.Process]; ok && calls[last].End <= c.Begin && calls[last].Index < c.Index &&
			(before < 0 || calls[last].Revision > calls[before].Revision) {
			before = last
		}
		if last, ok := own[c.Process]; c.ordered() && (!ok || c.Revision > calls[last].Revision) {
			own[c.Process] = i
		}
		if before < 0 {
			continue
		}
		seen := calls[before]
		switch made := c.Op.Changes(c.Result); {
		case c.ahead() && c.Op.Range.Revision > seen.Revision:
		case c.ahead():
			found = found.with(&Finding{Variant: refusedAs + hyphenated(c.Err), Why: fmt.Sprintf(
				"%s said at %s that revision %d was in the future (%s), but %s had answered from revision %d by %s",
				c.Node, seconds(c.End), c.Op.Range.Revision, c.Op, seen.Node, seen.Revision, seconds(seen.End)),
				Calls: []Call{seen, c}})
		case c.Revision < seen.Revision:
			f := &Finding{Stale: !made, Why: fmt.Sprintf(
				"%s answered from revision %d at %s (%s), but %s had answered from revision %d by %s",
				c.Node, c.Revision, seconds(c.End), c.Op, seen.Node, seen.Revision, seconds(seen.End)), Calls: []Call{seen, c}}
			if made {
				f.Variant = revisionWentBack
			}
			found = found.with(f)
		case made && c.Revision == seen.Revision:
			found = found.with(&Finding{Variant: revisionWentBack, Why: fmt.Sprintf(
				"%s created revision %d at %s (%s), but %s had answered from it by %s, before the change was requested",
				c.Node, c.Revision, seconds(c.End), c.Op, seen.Node, seconds(seen.End)), Calls: []Call{seen, c}})
		}
	}
	return found
}

func seconds(t time.Duration) string { return fmt.Sprintf("%.3f s", t.Seconds()) }

// world is one possible explanation of all revisions so far.
type world struct {
	store      *mvcc.Store
	last       *made
	used       bitSet   // indeterminate writes that took effect
	deviations findings // known bugs that the answers so far need in this world
}

// changes returns the world's changes, the oldest first.
func (w *world) changes() (all []Change) {
	all = slices.Grow(all, int(w.store.Revision-firstRevision))
	for m := w.last; m != nil; m = m.before {
		all = append(all, m.Change)
	}
	slices.Reverse(all)
	return all
}

// bitSet is an immutable bit set of indices into plan.indeterminate.
type bitSet []uint64

func (p bitSet) has(i int) bool { return i/64 < len(p) && p[i/64]>>(i%64)&1 == 1 }

func (p bitSet) with(i int) bitSet {
	more := make(bitSet, max(len(p), i/64+1))
	copy(more, p)
	more[i/64] |= 1 << (i % 64)
	return more
}

// and returns the intersection.
func (p bitSet) and(other bitSet) bitSet {
	both := slices.Clone(p[:min(len(p), len(other))])
	for i := range both {
		both[i] &= other[i]
	}
	return both
}

func (p bitSet) count() (n int) {
	for _, word := range p {
		n += bits.OnesCount64(word)
	}
	return n
}

// made is a linked list of changes, the newest first. Worlds share their common prefix.
type made struct {
	Change
	before *made
}

// note records the change that led from the state before to the world's current state.
func (w *world) note(before *mvcc.Store, by Call) {
	keys := w.store.DifferentKeys(before)
	events := eventsOf(lookUp(before, keys), lookUp(w.store, keys), w.store.Revision)
	change := Change{Revision: w.store.Revision, By: by, Events: events}
	w.last = &made{change, w.last}
}

// lookUp returns those of the keys that a store has.
func lookUp(s *mvcc.Store, keys []string) (kvs mvcc.KVs) {
	for _, key := range keys {
		if kv, ok := s.Get(key); ok {
			kvs = append(kvs, kv)
		}
	}
	return kvs
}

// eventsOf returns the difference between two states, by key.
func eventsOf(before, after []mvcc.KV, at int64) (events mvcc.Events) {
	for len(before) > 0 || len(after) > 0 {
		switch {
		case len(after) == 0 || len(before) > 0 && before[0].Key < after[0].Key:
			old := before[0]
			events = append(events, mvcc.Event{KV: mvcc.KV{Key: old.Key, Mod: at}, Deleted: true, Prev: &old})
			before = before[1:]
		case len(before) == 0 || after[0].Key < before[0].Key:
			events = append(events, mvcc.Event{KV: after[0]})
			after = after[1:]
		default:
			if after[0].Mod == at {
				old := before[0]
				events = append(events, mvcc.Event{KV: after[0], Prev: &old})
			}
			before, after = before[1:], after[1:]
		}
	}
	return events
}

// merged merges worlds that are in the same state. An indeterminate write that only some of them used stays available,
// because correct answers could otherwise be reported as wrong.
func (p *plan) merged(at int64, worlds []*world) (left []*world) {
	if len(worlds) < mergedFrom {
		return worlds
	}
	p.mergedAt = at
	same := map[string]*world{}
	for _, w := range worlds {
		var differences mvcc.KVs
		for _, key := range w.store.DifferentKeys(worlds[0].store) {
			kv, _ := w.store.Get(key)
			kv.Key = key // even if it is missing
			differences = append(differences, kv)
		}
		state, _ := differences.MarshalJSON() // cannot fail
		first, ok := same[string(state)]
		if !ok {
			same[string(state)] = w
			left = append(left, w)
			continue
		}
		first.used, first.deviations = first.used.and(w.used), first.deviations.common(w.deviations)
	}
	return left
}

// agreed reports whether all worlds are in the same state, and returns the indeterminate writes that all have used.
func agreed(worlds []*world) (used bitSet, same bool) {
	used = worlds[0].used
	for _, w := range worlds[1:] {
		if len(w.store.DifferentKeys(worlds[0].store)) > 0 {
			return nil, false
		}
		used = used.and(w.used)
	}
	return used, true
}

// run replays the changes from the first revision on. It returns the surviving worlds, and the finding that stopped it,
// if any.
func (r *Replay) run(ctx context.Context, p *plan) (worlds []*world, found *Finding) {
	worlds = []*world{{store: &mvcc.Store{Revision: firstRevision}}}
	r.Worlds = 1
	if p.width > 0 {
		return r.follow(ctx, p, worlds)
	}
	excess := 0
	sure := worlds[0] // the last state on which all worlds agreed
	for at := int64(firstRevision); at <= p.last; at++ {
		var next []*world
		if at > firstRevision {
			next, found = p.step(ctx, at, worlds)
		}
		if ctx.Err() != nil { // the step was not finished
			r.Undecided = fmt.Sprintf("there was no time to look beyond revision %d of %d", at-1, p.last)
			break
		}
		if at > firstRevision {
			if found != nil {
				break
			}
			worlds = next
			p.noteAmbiguity(at, worlds)
		}
		worlds = p.merged(at, worlds)
		excess = max(0, excess+len(worlds)-quickWorldsPerRevision)
		if p.quick && (len(worlds) > maxWorlds || excess > quickWorlds) {
			r.crowded = true
			r.Undecided = fmt.Sprintf("there was no time to order the indeterminate changes from revision %d on", at)
			found = p.checkKeys(ctx, sure, p.last)
			break
		}
		if len(worlds) > maxWorlds {
			r.crowded = true
			var after *world
			after, found = p.skip(ctx, at, sure)
			if found != nil {
				break
			}
			if after == nil {
				r.Undecided = fmt.Sprintf("from revision %d on, more than %d combinations of indeterminate changes fit the "+
					"answers, and no client read all keys after that", at, maxWorlds)
				break
			}
			r.Skipped += after.store.Revision - sure.store.Revision
			at, worlds = after.store.Revision, []*world{after}
		}
		r.Worlds = max(r.Worlds, len(worlds))
		if worlds, found = p.checkReads(at, worlds); found != nil {
			break
		}
		if p.mergedAt < at { // the reads may have resolved the ambiguity
			p.noteAmbiguity(at, worlds)
		}
		if used, same := agreed(worlds); same {
			sure = &world{store: worlds[0].store.Clone(), last: worlds[0].last, used: used, deviations: worlds[0].deviations}
			for _, w := range worlds[1:] {
				sure.deviations = sure.deviations.common(w.deviations)
			}
		}
	}
	return worlds, found
}
