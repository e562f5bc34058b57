// Package replay decides whether the answers of a store with revisions fit one order of its changes, and what that
// order is. Each answer carries the revision of the store. So the changes are replayed in the order of their
// revisions, and each answer is compared with what a model of the store answers at that revision. Only changes in
// doubt need a search.
//
// If no acknowledged change made a revision, a change in doubt made it, or the end of a lease. Later answers and
// watches tell which one it was. Until then, all explanations that fit are kept, each as a world of its own.
//
// Refusals and keep-alives carry no revision, and leases and the compaction mark change without making one. They are
// checked after the replay, against its changes and the times at which these can have been made.
package replay

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math/bits"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// Call is a client's call of a store.
type Call struct {
	Index      int // of its invocation
	Process    int
	Node       string
	Begin, End time.Duration // End is [history.Never] of a call in doubt
	Kind       history.Kind
	Op         mvcc.Op
	Result     mvcc.Result
	Revision   int64 // of the store, by the answer; 0 if that does not tell
	Err        string

	reached *mvcc.Txn // see [Call.attempted]
}

// Finding is a contradiction.
type Finding struct {
	// Why says what cannot be.
	Why string
	// Calls show it, the impossible one last.
	Calls []Call
	// At is when the impossible answer came, if not at the end of its call; 0 if that is not known.
	At time.Duration
	// Stale says that the impossible call is a read from an older revision than one that was answered before it began.
	Stale bool
	// Variant tells this kind of contradiction from others, in a few words joined by hyphens; it may be empty.
	Variant string
	// Passed says that everything else was checked all the same, so that this finding hides no other.
	Passed bool
	// Mild says that it is a known wrong answer to one kind of request, which need not end a run.
	Mild bool
	// Guarantee is the one that a watch broke.
	Guarantee Guarantee
}

// Change is what one revision changed.
type Change struct {
	Revision int64
	Events   mvcc.Events // by key, each with what the key held before
	// By is the call that made it; its Index is -1 if a lease ended, or if another workload made it.
	By Call
	// Unsure says that something else may have made it.
	Unsure bool
}

// Replay is what came of a history.
type Replay struct {
	Calls []Call
	// Found is the first contradiction that is not mild; nil if there is none.
	Found *Finding
	// Findings has the first contradiction of each variant, the mild ones last.
	Findings []*Finding
	// Undecided says why the replay ended early, and with what revision it did; empty if it did not.
	Undecided string
	// Changes are all changes up to there, from revision 2 on, so that Changes[i] made revision i+2.
	Changes []Change
	// Skipped is how many revisions could not be replayed, because too many changes in doubt came one after the other to
	// tell which change made which revision. Answers from these revisions were not checked.
	Skipped int64
	// Doubts is how many changes in doubt were found to have been made, and Worlds how many explanations there were at a
	// time, at the most.
	Doubts, Worlds int
	// Broken are the guarantees that watches show to be broken, the worst to lose first. It is known after
	// [Replay.Watches].
	Broken []Guarantee
	// FirstBreak has the first violation of each of them.
	FirstBreak map[Guarantee]*Finding
	// Breaks has the first violation of each variant, in the order of Broken.
	Breaks []*Finding
	// Early is the first watch that was told, before its first revision, to be up to date (etcd-io/etcd#20221). It is
	// known after [Replay.Watches].
	Early *Finding
	// Silent is the first watch that was not sent a change, although its member had shown the change to others for long,
	// and no fault was at that member. It is known after [Replay.Watches].
	Silent *Finding

	// KeysOnly is the first keys-only range whose answer lacks the lease of a key (etcd-io/etcd#22209). The replay
	// continues after it.
	KeysOnly *Finding

	conditions conditions
	marks      markLimits
	shown      map[string][]time.Duration // by node: when it first showed a revision, or a later one
}

// maxWorlds bounds how many explanations are kept. From mergedFrom on, those in the same state are taken for one.
const (
	maxWorlds  = 1024
	mergedFrom = 64
)

// firstRevision is that of an empty store.
const firstRevision = 1

// Of replays a history. Its error says what cannot be read.
func Of(ctx context.Context, h *history.History) (*Replay, error) {
	calls, err := callsOf(h)
	if err != nil {
		return nil, err
	}
	return replay(ctx, calls, conditionsOf(h.Notes())), nil
}

func replay(ctx context.Context, calls []Call, run conditions) *Replay {
	r := &Replay{Calls: calls, conditions: run}
	var unrecorded markLimits
	r.marks, unrecorded = markLimitsOf(calls, run)
	if r.Found = absurdRevision(calls, run.shared); r.Found != nil {
		r.Findings = findings{r.Found}
		return r
	}
	p := newPlan(slices.Concat(calls, pastReads(calls)), run)
	p.unrecorded, r.Calls = unrecorded, p.calls[:len(calls)]
	// Even if the order in time is wrong, what was answered at each revision may fit: watches are checked against that.
	worlds, stop := r.run(ctx, p)
	found := inTime(p.calls).with(p.wrongReads...).with(stop)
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

// pastReads returns each range of a past revision that a transaction has executed as a call of its own, in the state
// just before the transaction.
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

// absurdRevision looks for a revision far beyond what the calls can have made, which is one each. The replay keeps
// tables by revision. It explains a small excess better, so that is left to it.
func absurdRevision(calls []Call, shared bool) *Finding {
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
				"%s with revision %d, which %d calls cannot have made", answered(c), newest, len(calls))}
		}
	}
	return nil
}

// callsOf reads the calls of a history.
func callsOf(h *history.History) (calls []Call, err error) {
	for c := range h.Calls() {
		one := Call{
			Index: c.Index(), Node: c.Node(), Begin: c.Begin(), End: c.End(), Kind: c.Kind(),
			Revision: int64(c.Stamp().Revision), Process: h.Event(c.Index()).Process,
		}
		if one.Kind == history.Fail {
			one.Err = c.Err()
		}
		if err := json.Unmarshal(c.Asked().Text(), &one.Op); err != nil {
			return nil, fmt.Errorf("event %d: what %s asks for: %w", c.Index(), c.F(), err)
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

// serializable reports whether a call asked for no more than the state of one member.
func (c Call) serializable() bool { return c.Op.Serializable() }

// ahead reports whether a call was refused because its revision was still to come. If another member had been there
// before, this one was behind.
func (c Call) ahead() bool {
	return c.Kind == history.Fail && c.Err == history.FutureRevision && c.Op.Range != nil && c.Op.Range.Revision > 0
}

// state is the revision whose state a call was answered from.
func (c Call) state() int64 {
	if c.Op.Range != nil && c.Op.Range.Revision > 0 {
		return c.Op.Range.Revision
	}
	return c.Revision
}

// inTime looks for answers from before what had been seen when they were asked for.
func inTime(calls []Call) (found findings) {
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
	slices.SortFunc(byBegin, func(a, b int) int { return cmp.Compare(calls[a].Begin, calls[b].Begin) })
	for _, c := range calls {
		if c.ordered() && c.state() > c.Revision {
			found = found.with(&Finding{Variant: futureRead, Calls: []Call{c}, Why: fmt.Sprintf(
				"%s answered %s although the newest revision was %d", c.Node, c.Op, c.Revision)})
		}
	}
	newest := -1 // of those that had ended
	next := 0
	for _, i := range byBegin {
		c := calls[i]
		for ; next < len(byEnd) && calls[byEnd[next]].End < c.Begin; next++ {
			if newest < 0 || calls[byEnd[next]].Revision > calls[newest].Revision {
				newest = byEnd[next]
			}
		}
		if newest < 0 {
			continue
		}
		seen := calls[newest]
		switch made := c.Op.Changes(c.Result); {
		case c.ahead() && c.Op.Range.Revision > seen.Revision:
		case c.ahead():
			found = found.with(&Finding{Variant: refusedAs + hyphenated(c.Err), Why: fmt.Sprintf(
				"%s said at %s that revision %d was still to come (%s), and %s had answered from revision %d by %s",
				c.Node, seconds(c.End), c.Op.Range.Revision, c.Op, seen.Node, seen.Revision, seconds(seen.End)),
				Calls: []Call{seen, c}})
		case c.Revision < seen.Revision:
			f := &Finding{Stale: !made, Why: fmt.Sprintf(
				"%s answered from revision %d at %s (%s), and %s had answered from revision %d by %s",
				c.Node, c.Revision, seconds(c.End), c.Op, seen.Node, seen.Revision, seconds(seen.End)), Calls: []Call{seen, c}}
			if made {
				f.Variant = revisionWentBack
			}
			found = found.with(f)
		case made && c.Revision == seen.Revision:
			found = found.with(&Finding{Variant: revisionWentBack, Why: fmt.Sprintf(
				"%s made revision %d at %s (%s), which %s had answered from by %s, before that was asked for",
				c.Node, c.Revision, seconds(c.End), c.Op, seen.Node, seconds(seen.End)), Calls: []Call{seen, c}})
		}
	}
	return found
}

func seconds(t time.Duration) string { return fmt.Sprintf("%.3f s", t.Seconds()) }

// world is an explanation of all revisions so far.
type world struct {
	store      *mvcc.Store
	last       *made
	used       places   // changes in doubt that were made
	deviations findings // that the answers so far have in this world
}

// changes returns all changes of a world, the first one first.
func (w *world) changes() (all []Change) {
	for m := w.last; m != nil; m = m.before {
		all = append(all, m.Change)
	}
	slices.Reverse(all)
	return all
}

// places are some of the changes in doubt, by their place among them: a bit each. They are never changed.
type places []uint64

func (p places) has(i int) bool { return i/64 < len(p) && p[i/64]>>(i%64)&1 == 1 }

// with returns the places and one more.
func (p places) with(i int) places {
	more := make(places, max(len(p), i/64+1))
	copy(more, p)
	more[i/64] |= 1 << (i % 64)
	return more
}

// and returns those that are in both.
func (p places) and(other places) places {
	both := slices.Clone(p[:min(len(p), len(other))])
	for i := range both {
		both[i] &= other[i]
	}
	return both
}

func (p places) count() (n int) {
	for _, word := range p {
		n += bits.OnesCount64(word)
	}
	return n
}

// made is a change of a world, and those before it, which other worlds may share.
type made struct {
	Change
	before *made
}

// note records what a change did.
func (w *world) note(before []mvcc.KV, by Call) {
	change := Change{Revision: w.store.Revision, By: by, Events: eventsOf(before, w.store.All(), w.store.Revision)}
	w.last = &made{change, w.last}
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

// merged merges worlds that are in the same state. They may differ in which changes in doubt were made. A change that
// only some of them have used may still be made later, because otherwise correct answers could be reported as wrong.
func (p *plan) merged(at int64, worlds []*world) (left []*world) {
	if len(worlds) < mergedFrom {
		return worlds
	}
	p.mergedAt = at
	same := map[string]*world{}
	for _, w := range worlds {
		state, _ := mvcc.KVs(w.store.All()).MarshalJSON() // it does not fail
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

// agreed reports whether all worlds are in the same state, and returns the changes in doubt that all of them have used.
func agreed(worlds []*world) (used places, same bool) {
	used = worlds[0].used
	for _, w := range worlds[1:] {
		if !slices.Equal(w.store.All(), worlds[0].store.All()) {
			return nil, false
		}
		used = used.and(w.used)
	}
	return used, true
}

// run replays the changes from the first revision on. It returns the worlds that fit as far as it came, and the finding
// that stopped it, if one did.
func (r *Replay) run(ctx context.Context, p *plan) (worlds []*world, found *Finding) {
	worlds = []*world{{store: &mvcc.Store{Revision: firstRevision}}}
	r.Worlds = 1
	sure := worlds[0] // the last whose state was that of all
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
		if worlds = p.merged(at, worlds); len(worlds) > maxWorlds {
			var after *world
			if after, found = p.skip(at, sure); found != nil {
				break
			}
			if after == nil {
				r.Undecided = fmt.Sprintf("from revision %d on, more than %d combinations of changes in doubt fit what was "+
					"answered, and nobody read all keys after that", at, maxWorlds)
				break
			}
			r.Skipped += after.store.Revision - sure.store.Revision
			at, worlds = after.store.Revision, []*world{after}
		}
		r.Worlds = max(r.Worlds, len(worlds))
		if worlds, found = p.look(at, worlds); found != nil {
			break
		}
		if p.mergedAt < at { // the reads may have settled it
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
