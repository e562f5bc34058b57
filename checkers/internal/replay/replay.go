// Package replay checks that the answers of a store with revisions, such as etcd, fit one order of its changes. Each
// answer carries the store's revision. So the changes are replayed in revision order, and each answer is compared with
// that of a model at the same revision. Only indeterminate writes need a search.
//
// A revision that no acknowledged call made comes from an indeterminate write, or from the end of a lease. Later
// answers and watches show which. Until then, the replay keeps every consistent explanation, called a world.
//
// The replay maintains this invariant: if the store is correct, one of the worlds at revision r has its state at r.
//
//  1. At revision 1, the store and the only world are empty.
//  2. Exactly one change makes each revision. If an acknowledged call made it, every world applies that call. Otherwise
//     each world branches, for each indeterminate write and each end of a lease that can have made it (guess.go). One
//     branch is the true one.
//  3. A world is dropped if it contradicts an answer at its revision, which the true world never does.
//
// So if no world is left, the store is wrong. The order of revisions must also respect real time, which needs no worlds
// (realtime.go). If there are too many worlds, the replay merges them (world.go), follows only some (beam.go), or skips
// ahead (skip.go). Each of these says what it can still prove.
//
// Refusals and keep-alives carry no revision, and leases and the compaction mark change without making one. They are
// checked after the replay, against its changes and their possible times.
package replay

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// Replay is the result of replaying a history.
type Replay struct {
	// Counts says how much was replayed.
	Counts Counts
	// Found is the first contradiction that is not mild; nil if there is none.
	Found *Finding
	// Findings has the first contradiction of each variant, the mild ones last.
	Findings []*Finding
	// Undecided says why and at which revision the replay ended early. It is empty if the replay finished.
	Undecided string
	// Ambiguous says that it is undecided because too many changes were indeterminate, and not for want of time.
	Ambiguous bool
	// Skipped counts the revisions that could not be replayed, because consecutive indeterminate writes had too many
	// possible orders. Answers at these revisions are undecided.
	Skipped int64
	// Indeterminate counts the indeterminate writes that took effect. Worlds is the peak number of simultaneous
	// explanations.
	Indeterminate, Worlds int
	// Broken are the guarantees that watches violated, the most severe first. [Replay.Watches] sets it.
	Broken []Guarantee
	// Breaks has the first violation of each variant, in the order of Broken.
	Breaks []*Finding
	// Early is the first watch that got a progress notification for a revision before its start (etcd-io/etcd#20221).
	// [Replay.Watches] sets it.
	Early *Finding
	// Silent is the first watch that never received a change, although its member had no fault and had shown the change
	// to other clients long before. [Replay.Watches] sets it.
	Silent *Finding
	// Unanswered is the first watch whose requests for progress got no answer for long. [Replay.Watches] sets it.
	Unanswered *Finding

	// KeysOnly is the first keys-only range whose answer lacks the lease of a key (etcd-io/etcd#22209). The replay
	// continues after it.
	KeysOnly *Finding

	// AnsweredRightly has the variants of known wrong answers whose requests got the right answer at least once.
	AnsweredRightly []string

	// Excused counts the calls that were exempt from some rule, by the name of the excuse. ExcusedWatches does so for
	// watches; [Replay.Watches] sets it.
	Excused, ExcusedWatches map[string]int

	calls      []call
	changes    []*change // from revision 2 on
	crowded    bool      // there were too many worlds to keep
	conditions conditions
	marks      markLimits
	shown      map[string][]time.Duration // by node: when it first showed a revision, or a later one
}

// Counts are the numbers of a replay's calls and changes.
type Counts struct {
	Calls, Changes int
	// Reads counts the ranges that returned a key, and Watches the watches that the store accepted.
	Reads, Watches int
}

// maxWorlds limits the number of worlds. Once there are mergedFrom, worlds in the same state are merged.
const (
	maxWorlds  = 1024
	mergedFrom = 64
)

// firstRevision is the revision of an empty store.
const firstRevision = 1

// Check replays a history. It returns an error if the history is malformed. tolerated, which may be nil, reports
// whether a finding leaves the verdict valid. Such a finding may be listed without proof, and then says so.
func Check(ctx context.Context, h *history.History, tolerated func(*Finding) bool) (*Replay, error) {
	calls, err := callsOf(h)
	if err != nil {
		return nil, err
	}
	run := conditionsOf(h.Notes())
	run.excuses, run.othersMade = excuse.For(h), foreignRevisions(h)
	run.tolerated = tolerated
	return decide(ctx, &index{own: calls}, run), nil
}

func countsOf(calls []call) Counts {
	n := Counts{Calls: len(calls)}
	for _, c := range calls {
		switch {
		case c.Kind != history.OK:
		case c.Op.Watch != nil:
			n.Watches++
		case c.Op.Range != nil && len(c.Result.KVs) > 0:
			n.Reads++
		}
	}
	return n
}

// attempt replays the calls with one strategy. With a focus, it skips what it can of the other revisions.
func attempt(ctx context.Context, in *index, run conditions, s strategy, focus ...stretch) *Replay {
	if run.excuses == nil {
		run.excuses = excuse.ForNotes(&history.Notes{Faults: run.faults})
	}
	calls := in.own
	for i := range calls {
		calls[i].reached = nil // it followed from the changes of an earlier attempt
	}
	r := &Replay{calls: calls, Counts: countsOf(calls), conditions: run}
	defer func() { r.Excused = run.excuses.Take() }()
	var unrecorded markLimits
	r.marks, unrecorded = markLimitsOf(calls, run)
	r.Found = implausibleRevision(calls, run.shared)
	if r.Found != nil {
		r.Findings = findings{r.Found}
		return r
	}
	p := newPlan(in, run)
	p.strategy = s
	if len(focus) > 0 {
		p.focus = &focusing{ahead: focus}
	}
	if s.width > 0 {
		p.reserved = p.reservations()
	}
	p.unrecorded, r.calls = unrecorded, in.own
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
		r.changes, r.Indeterminate = best.changes(), best.used.count()
		r.Counts.Changes = len(r.changes)
	}
	found = found.explainedBy(appliedRefusal(calls)).with(checkRequests(calls, run)...)
	serious := slices.DeleteFunc(slices.Clone(found), func(f *Finding) bool { return f.Mild })
	if len(serious) > 0 {
		r.Found = serious[0]
	}
	r.AnsweredRightly = p.right.addRequests(calls)
	r.Findings, r.KeysOnly = serious.with(found...), found.of(keysOnlyWithoutLease)
	return r
}

// implausibleRevision looks for a revision far beyond the number of calls, each of which makes at most one. That
// protects the replay's tables, which are indexed by revision. A small excess is left to the replay, which explains it
// better.
func implausibleRevision(calls []call, shared bool) *Finding {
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
			return &Finding{Variant: revisionUnexplained, Calls: proof(c), Why: fmt.Sprintf(
				"%s with revision %d, which %d calls cannot have reached", answered(c), newest, len(calls))}
		}
	}
	return nil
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
		if p.tooManyOutcomes {
			r.Undecided = fmt.Sprintf("at revision %d, an indeterminate transaction has more than %d outcomes", at, maxWorlds)
			return worlds, nil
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
		resume := at
		if p.focus != nil && sure.store.Revision == at-1 { // all that the worlds have found is then in sure
			resume = p.resumesAt(at)
		}
		if len(worlds) > maxWorlds || resume > at {
			r.crowded = true
			var after *world
			after, found = p.skip(ctx, resume, sure)
			if found != nil {
				break
			}
			if after == nil {
				r.Ambiguous = true
				r.Undecided = fmt.Sprintf("from revision %d on, more than %d combinations of indeterminate changes fit the "+
					"answers, and no client read all keys after that", at, maxWorlds)
				break
			}
			r.Skipped += after.store.Revision - sure.store.Revision
			at, worlds = after.store.Revision, []*world{after}
		}
		r.Worlds = max(r.Worlds, len(worlds))
		worlds, found = p.checkReads(at, worlds)
		if found != nil {
			break
		}
		if p.mergedAt < at { // the reads may have resolved the ambiguity
			p.noteAmbiguity(at, worlds)
		}
		if used, same := commonState(worlds); same {
			sure = &world{store: worlds[0].store.Clone(), last: worlds[0].last, used: used, deviations: worlds[0].deviations}
			for _, w := range worlds[1:] {
				sure.deviations = sure.deviations.common(w.deviations)
			}
		}
	}
	return worlds, found
}
