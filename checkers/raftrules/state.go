package raftrules

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
)

// state checks State Machine Safety (Raft, Figure 3) from the outside: nodes at the same applied index or revision must
// report the same hash of their state. It sees only the sampled hashes, so its result says when they were taken.
type state struct{ checking.Options }

// logPosition is the position in the target's log at which a state was hashed.
type logPosition struct {
	part  string // of the state; empty for the keys
	of    string // the unit, such as "index" or "revision"
	at    uint64
	since int64 // the compaction revision
}

// KindStates attaches the hashes of nodes whose states have diverged: []Sighting.
const KindStates = "states"

// ObservedState is a node's hash of its state.
type ObservedState struct {
	Node  string        `json:"node"`
	Place string        `json:"place"` // "index 6"
	Hash  string        `json:"hash"`
	At    time.Duration `json:"at_ns"`
	Index int           `json:"index"` // of the event
}

func (c state) Check(ctx context.Context, h *history.History) checking.Result {
	return checkutil.Limited(ctx, c.Options, h, c.check)
}

func (state) check(b *budget.Budget, h *history.History) checking.Result {
	notes := h.Notes()
	settled := h.End()
	if span, ok := notes.Phase(history.PhaseRecover); ok {
		settled = span.From
	}
	seen := make(map[logPosition][]ObservedState)
	see := func(p logPosition, index int, at time.Duration, node, hash string) {
		seen[p] = append(seen[p], ObservedState{node, fmt.Sprintf("%s %d", p.of, p.at), hash, at, index})
	}
	for s := range checkutil.Budgeted(b, checkutil.NoteBytes, slices.Values(notes.Statuses)) {
		if s.What.Hash != "" && s.What.Applied > 0 { // nodes that have applied nothing cannot differ
			see(logPosition{of: "index", at: s.What.Applied}, s.Index, s.At, s.Node, s.What.Hash)
		}
	}
	for s := range checkutil.Budgeted(b, checkutil.NoteBytes, slices.Values(notes.Hashes)) {
		if s.What.Revision == 0 {
			continue // nothing was applied yet, or the revision is unknown
		}
		p := logPosition{of: "revision", at: s.What.Revision, since: s.What.Since}
		if s.What.Part != "" {
			p.part, p.of = prose.Quote(s.What.Part), prose.Quote(s.What.Part)+" index"
		}
		see(p, s.Index, s.At, s.Node, s.What.Sum)
	}
	outdated := takeOutdated(h, seen)
	rest := compareStates(h, seen, settled)
	if rest.Verdict == checking.Invalid { // it is the more serious one
		return rest
	}
	return checking.Combine(rest, outdated...)
}

// compareStates judges the observed states. Those from the time settled on are of the healed cluster.
func compareStates(h *history.History, seen map[logPosition][]ObservedState, settled time.Duration) checking.Result {
	var compared, before int // positions compared: all, and those before the last heal
	var differ []logPosition
	agree := make(map[string]bool)
	parts := make(map[string]int) // how many nodes agree in each part
	for p, all := range seen {
		same, others, late := true, false, make(map[string]bool)
		for _, s := range all {
			same = same && s.Hash == all[0].Hash
			others = others || s.Node != all[0].Node
			if s.At >= settled {
				late[s.Node] = true
			}
		}
		switch {
		case !same:
			differ = append(differ, p)
		case p.part != "":
			parts[p.part] = max(parts[p.part], len(late))
		case others:
			compared++
			if len(late) == 0 {
				before++
			}
			if len(late) > 1 { // compared with each other, not with an old hash
				maps.Copy(agree, late)
			}
		}
	}
	if len(differ) > 0 {
		return divergenceResult(h, seen, differ)
	}
	if len(agree) == 0 {
		return checking.Unknownf(
			"after the last heal, no two nodes were seen at the same log index, so no states were compared: " +
				"raise --recover-timeout").Because(checkutil.OutageReason(h))
	}
	for _, node := range h.Notes().MembersAt(h.End()) {
		if !agree[node] {
			return checking.Unknownf(
				"after the last heal, %s was never seen at the same log index as another node, so its state was "+
					"not compared; if it is slow to catch up, raise --recover-timeout", node).Because(checkutil.OutageReason(h))
		}
	}
	tally := checking.NewTally(compared, "comparison", nil)
	return tally.Passf(
		"nodes were in the same state at each of %s at which they were compared, %d of them before the last "+
			"heal; all %d agree at the end%s", prose.Count(compared, "point"), before, len(agree),
		comparedParts(parts, len(agree)))
}

// comparedParts lists the other parts of the state in which all nodes agree, and those that were not fully compared.
func comparedParts(parts map[string]int, nodes int) (clause string) {
	var all, some []string
	for _, part := range slices.Sorted(maps.Keys(parts)) {
		if parts[part] >= nodes {
			all = append(all, part)
		} else {
			some = append(some, part)
		}
	}
	if all != nil {
		clause += ", also in their " + prose.List(all)
	}
	if some != nil {
		clause += "; their " + prose.List(some) + " were not all seen at one index"
	}
	return clause
}

// divergenceResult reports which nodes differ from the others, from which position on, and when that was seen.
func divergenceResult(h *history.History, seen map[logPosition][]ObservedState, differ []logPosition) checking.Result {
	// Find the first differing position of one kind. Hashes with different compaction revisions are not comparable.
	slices.SortFunc(differ, func(a, b logPosition) int {
		return cmp.Or(strings.Compare(a.part, b.part), strings.Compare(b.of, a.of), cmp.Compare(a.at, b.at),
			cmp.Compare(a.since, b.since))
	})
	first := differ[0]
	byHash := make(map[string][]ObservedState)
	var hashes []string
	for _, s := range seen[first] {
		if byHash[s.Hash] == nil {
			hashes = append(hashes, s.Hash)
		}
		if !slices.ContainsFunc(byHash[s.Hash], func(known ObservedState) bool { return known.Node == s.Node }) {
			byHash[s.Hash] = append(byHash[s.Hash], s)
		}
	}
	// The most common hash comes first.
	slices.SortStableFunc(hashes, func(a, b string) int { return cmp.Compare(len(byHash[b]), len(byHash[a])) })
	var parts []string
	var evidence []ObservedState
	var ops []int
	for _, hash := range hashes {
		var nodes []string
		for _, s := range byHash[hash] {
			nodes = append(nodes, prose.Quote(s.Node))
			evidence = append(evidence, s)
			ops = append(ops, s.Index)
		}
		verb := "has"
		if len(nodes) > 1 {
			verb = "have"
		}
		parts = append(parts, fmt.Sprintf("%s %s %s", strings.Join(nodes, ", "), verb, prose.Quote(hash)))
	}
	// The divergence became visible with the first hash that differs from the earliest one.
	inOrder := slices.SortedFunc(slices.Values(evidence), func(a, b ObservedState) int {
		return cmp.Compare(a.Index, b.Index)
	})
	at := inOrder[slices.IndexFunc(inOrder, func(s ObservedState) bool { return s.Hash != inOrder[0].Hash })]
	why := fmt.Sprintf("the nodes' states have diverged: at %s, %s (seen at %s)",
		at.Place, strings.Join(parts, ", and "), prose.Seconds(at.At))
	if len(hashes) == 2 && len(byHash[hashes[1]]) < len(byHash[hashes[0]]) {
		odd := make([]string, 0, 1)
		for _, s := range byHash[hashes[1]] {
			odd = append(odd, prose.Quote(s.Node))
		}
		subject := "one is"
		if len(odd) > 1 {
			subject = "ones are"
		}
		why += fmt.Sprintf("; the odd %s %s", subject, strings.Join(odd, ", "))
	}
	// Find the last earlier position, with the same compaction revision, at which these nodes agreed.
	last, agreed := uint64(0), time.Duration(0)
	for p, all := range seen {
		if p.of == first.of && p.since == first.since && p.at < first.at && p.at > last && agreedEarlier(all, evidence) {
			last, agreed = p.at, all[0].At
		}
	}
	switch {
	case last > 0 && last == first.at-1:
		why += fmt.Sprintf("; it is the first %s that differs", first.of)
	case last > 0:
		why += fmt.Sprintf("; at %s %d they agreed", first.of, last)
	}
	f := divergence(inOrder[0], at, byHash, hashes)
	f.From, f.Variant = agreed, prose.Slug(first.part)
	if since, ok := firstResponseAt(h, first); ok && since < at.At {
		why += fmt.Sprintf("; %s %d was reached by %s, %s before this was seen",
			first.of, first.at, prose.Seconds(since), prose.Seconds(at.At-since))
	}
	return checking.Result{Verdict: checking.Invalid, Ops: ops, Attach: checking.Attach(KindStates, evidence), Why: why,
		Findings: []checking.Finding{f}}
}

// divergence returns the finding for the first two sightings that differ. It blames the one whose hash fewer nodes
// have, or else the second. hashes are the keys of byHash, the most common first.
func divergence(first, second ObservedState, byHash map[string][]ObservedState, hashes []string) checking.Finding {
	common, odd := first, second
	if len(byHash[first.Hash]) < len(byHash[second.Hash]) {
		common, odd = second, first
	}
	var odds, others []string
	for _, hash := range hashes {
		for _, s := range byHash[hash] {
			if hash == odd.Hash && s.Node != common.Node {
				odds = append(odds, prose.Quote(s.Node))
			} else if hash != odd.Hash && s.Node != odd.Node {
				others = append(others, prose.Quote(s.Node))
			}
		}
	}
	verb := "differs"
	if len(odds) > 1 {
		verb = "differ"
	}
	why := fmt.Sprintf("%s %s from %s at %s, seen at %s",
		prose.List(odds), verb, prose.List(others), odd.Place, prose.Seconds(second.At))
	if first.Node == second.Node {
		common, odd = first, second
		why = fmt.Sprintf("%s had one state for %s at %s, and another one at %s",
			prose.Quote(odd.Node), odd.Place, prose.Seconds(first.At), prose.Seconds(second.At))
	}
	had := func(s ObservedState) checking.Evidence {
		hash := prose.Quote(foreign.Clip(s.Hash, prose.MaxValue))
		return checkutil.Observation(s.Index, s.Node, s.At, fmt.Sprintf("had hash %s for %s", hash, s.Place))
	}
	f := checking.NewFinding(checking.Anomaly{Name: checking.DivergedState, Why: why}, "",
		had(common), had(odd).AsCulprit())
	f.At = second.At
	return f
}

// firstResponseAt returns the time of the first response to a client at or after a position.
func firstResponseAt(h *history.History, p logPosition) (at time.Duration, ok bool) {
	if p.of != "revision" {
		return 0, false
	}
	for op := range h.Ops() {
		if o := op.Return; o.Kind == history.OK && o.Stamp.Revision >= p.at && (!ok || o.At < at) {
			at, ok = o.At, true
		}
	}
	return at, ok
}

// agreedEarlier reports whether all states in earlier are equal, and two of their nodes differ in later.
func agreedEarlier(earlier, later []ObservedState) bool {
	reported := make(map[string]string)
	for _, s := range earlier {
		reported[s.Node] = s.Hash
	}
	hashes := make(map[string]bool) // the later hashes of the nodes that were seen earlier
	for _, s := range later {
		if _, ok := reported[s.Node]; ok {
			hashes[s.Hash] = true
		}
	}
	hash := earlier[0].Hash
	for _, s := range earlier {
		if s.Hash != hash {
			return false
		}
	}
	return len(hashes) > 1
}
