package replay

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// index has the calls by revision and by key. It does not depend on the strategy, so all attempts share it.
type index struct {
	own   []call // those of the history; [index.build] sets the other fields
	calls []call // own, and then their [pastReads]
	last  int64  // the highest revision in any answer
	// made has, by revision, 1 plus the index of the acknowledged call that made it, or 0. madeAgain has the index of a
	// second call that claims the same.
	made      []int32
	madeAgain map[int64]int
	allReads  []int // read-only calls, sorted by the revision that they read
	// revokes are the acknowledged revokes, by the revision that they returned. A revoke made that revision if its
	// lease had keys.
	revokes map[int64][]int
	// grants are the acknowledged grants, by the revision that they returned. No key had that lease ID at that
	// revision.
	grants        map[int64][]int
	indeterminate []int                   // indeterminate writes
	shapes        []string                // the shapeOf each indeterminate write
	mayRevoke     map[int64]time.Duration // by lease: when its first indeterminate revoke began
	// writers indexes the indeterminate writes by the key and value that they may put. A put that keeps the value is
	// listed under [mvcc.UnknownValue].
	writers map[[2]string][]int
	byKey   *evidence // see [index.evidence]
	// hints and watchEvents describe revisions that no acknowledged call made. hints holds the keys that, according to
	// answers, were last modified at such a revision. watchEvents holds the events that watches received for it.
	hints       map[int64][]mvcc.KV
	watchEvents map[int64]map[string]mvcc.Event
	// firstShown holds, for each revision, the time at which an answer first showed that revision or a later one.
	firstShown []time.Duration
	keys       []string // all keys that any call puts
	foreign    *foreign // nil unless the store is shared
}

// build fills the index, unless that is done. The calls must have no [implausibleRevision].
func (p *index) build(shared bool) {
	if p.firstShown != nil {
		return
	}
	calls := append(p.own, pastReads(p.own)...)
	*p = index{
		own: calls[:len(p.own)], calls: calls, last: firstRevision, madeAgain: map[int64]int{},
		revokes: map[int64][]int{}, grants: map[int64][]int{}, mayRevoke: map[int64]time.Duration{},
		hints: map[int64][]mvcc.KV{}, watchEvents: map[int64]map[string]mvcc.Event{},
	}
	keys := map[string]bool{}
	for i, c := range calls {
		for op := range leaves(*c.Op) {
			if op.Put != nil && op.Put.Key != "" {
				keys[op.Put.Key] = true
			}
		}
		p.add(i, c)
	}
	p.keys = slices.Sorted(maps.Keys(keys))
	p.indexWriters()
	slices.SortStableFunc(p.allReads, func(a, b int) int {
		return cmp.Compare(calls[a].readRevision(), calls[b].readRevision())
	})
	for _, c := range calls {
		p.collect(c)
	}

	p.firstShown = slices.Repeat([]time.Duration{history.Never}, int(p.last)+2)
	for _, c := range calls {
		if c.ordered() {
			p.firstShown[c.Revision] = min(p.firstShown[c.Revision], c.End)
		}
	}
	suffixMinima(p.firstShown)
	if shared {
		p.foreign = newForeign(p)
	}
}

// add puts the call with index i into the list of its kind.
func (p *index) add(i int, c call) {
	switch {
	case c.Op.Grant != nil && c.Op.Grant.ID == 0: // no client has learned its ID
		return
	case c.Op.Grant != nil && c.Kind != history.Fail:
		if !c.ordered() {
			return
		}
		p.grants[c.Revision] = append(p.grants[c.Revision], i)
	case c.Kind == history.Info && !c.Op.ReadOnly():
		p.addIndeterminate(i, c)
		return
	case !c.ordered():
		return
	case c.changes():
		p.addMaker(i, c.Revision)
	case c.Op.Compact > 0:
	case c.Op.Revoke != nil:
		p.revokes[c.Revision] = append(p.revokes[c.Revision], i)
	default:
		p.allReads = append(p.allReads, i)
	}
	p.last = max(p.last, c.Revision)
}

func (p *index) addIndeterminate(i int, c call) {
	if c.Op.Put == nil && c.Op.Delete == nil && c.Op.Txn == nil && c.Op.Revoke == nil {
		return
	}
	p.indeterminate = append(p.indeterminate, i)
	p.shapes = append(p.shapes, shapeOf(*c.Op))
	if c.Op.Revoke == nil {
		return
	}
	if first, ok := p.mayRevoke[c.Op.Revoke.ID]; !ok || c.Begin < first {
		p.mayRevoke[c.Op.Revoke.ID] = c.Begin
	}
}

func (p *index) addMaker(i int, revision int64) {
	if missing := int(revision) + 1 - len(p.made); missing > 0 {
		p.made = append(p.made, make([]int32, missing)...)
	}
	if p.made[revision] == 0 {
		p.made[revision] = int32(i + 1)
	} else if _, ok := p.madeAgain[revision]; !ok {
		p.madeAgain[revision] = i
	}
}

// acknowledged reports whether an acknowledged call made a revision.
func (p *index) acknowledged(revision int64) bool {
	return revision >= 0 && revision < int64(len(p.made)) && p.made[revision] > 0
}

// maker returns the call that made an acknowledged revision.
func (p *index) maker(revision int64) *call { return &p.calls[p.made[revision]-1] }

// suffixMinima replaces each time by the minimum of itself and all later entries.
func suffixMinima(times []time.Duration) {
	for i := len(times) - 2; i >= 0; i-- {
		times[i] = min(times[i], times[i+1])
	}
}

// collect collects an answer's evidence about revisions that no acknowledged call made.
func (p *index) collect(c call) {
	if c.Kind != history.OK {
		return
	}
	p.collectResult(*c.Op, *c.Result)
	if c.Result.Watched == nil {
		return
	}
	for _, b := range c.Result.Watched.Batches {
		for _, e := range b.Events {
			if p.acknowledged(e.Mod) {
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

func (p *index) collectResult(op mvcc.Op, r mvcc.Result) {
	if op.Range == nil || !op.Range.KeysOnly {
		for _, kv := range r.KVs {
			if !p.acknowledged(kv.Mod) && len(p.hints[kv.Mod]) < 8 {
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
