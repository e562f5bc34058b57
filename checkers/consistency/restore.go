package consistency

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/checkers/internal/canonical"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// restore checks the registers of a cluster that was restored from a snapshot. Each must have a value that it may have
// had while the snapshot was saved: not one that an acknowledged write had certainly replaced before, and not one whose
// write began afterwards or failed.
type restore struct{ checking.Options }

func (r restore) Check(ctx context.Context, h *history.History) checking.Result {
	for _, view := range h.ByWorkload() {
		if t, _ := view.Test(); t.Workload == "register" {
			return checkutil.Limited(ctx, r.Options, view, r.check)
		}
	}
	return checkutil.Limited(ctx, r.Options, h, r.check)
}

func (restore) check(b *budget.Budget, h *history.History) checking.Result {
	note := h.Notes().Restore
	switch {
	case note == nil:
		return checking.Unknownf("the run ended before the cluster was restored: let it finish").
			Because(checking.TestedTooLittle) // progress has the reason for that
	case note.Err != "":
		return checking.Unknownf("%s", prose.Printable(note.Err)).Because(checking.NotServing)
	}
	a, err := accessesOf(b, h, nil)
	if err != nil {
		return checking.Unknownf("%v", err)
	}
	// Of the writes of a key that were acknowledged before the snapshot, the one that began last rules out the most.
	latest, keyIDs, acknowledged := map[string]int{}, map[string]int{}, 0
	for i, c := range a.all {
		keyIDs[c.Key()] = c.KeyID()
		if c.wrote != none && c.Kind() == history.OK && c.End() < note.Began {
			if _, read := note.Values[note.Node][c.Key()]; read {
				acknowledged++
			}
			latest[c.Key()] = i
		}
	}
	for _, node := range slices.Sorted(maps.Keys(note.Values)) {
		for _, key := range slices.Sorted(maps.Keys(note.Values[node])) {
			text, _ := canonical.Of(history.ValueOf(note.Values[node][key]))
			last, written := latest[key]
			writer := none
			if id, ok := a.ids[valueOfKey{keyIDs[key], text}]; ok && a.versions[id].writer != none &&
				a.all[a.versions[id].writer].Key() == key {
				writer = a.versions[id].writer
			}
			found := fmt.Sprintf("the restored %s has %s for %s",
				prose.Quote(node), prose.Quote(cmp.Or(text, "null")), prose.Key(key))
			snapshot := fmt.Sprintf("the snapshot of %s (%s to %s)",
				prose.Quote(note.Node), prose.Seconds(note.Began), prose.Seconds(note.Ended))
			switch {
			case text != "" && writer == none:
				why := found + ", which no client wrote"
				phantom := checking.Finding{Anomaly: checking.Anomaly{Name: checking.PhantomValue, Why: why}, From: note.Began,
					At: note.Ended}
				return checking.Result{Verdict: checking.Invalid, Why: why, Findings: []checking.Finding{phantom}}
			case text != "" && a.all[writer].Kind() == history.Fail:
				return a.violation(checking.DirtyRead, found+", whose write failed", writer)
			case text != "" && a.all[writer].Begin() > note.Ended:
				return a.violation(checking.PhantomValue, found+", whose write began after "+snapshot, writer)
			case written && (text == "" || a.all[writer].Kind() == history.OK && a.all[writer].Precedes(a.all[last].Call)):
				proof := slices.DeleteFunc([]int{writer, last}, func(i int) bool { return i == none })
				return a.violation(checking.LostWrite, fmt.Sprintf("%s, but %s was acknowledged later, at %s, and before %s", found,
					a.text(a.all[last].wrote), prose.Seconds(a.all[last].End()), snapshot), proof...)
			}
		}
	}
	if r, differ := restoredDifferently(note); differ {
		return r
	}
	if acknowledged == 0 {
		return checking.Unknownf("no write was acknowledged before the snapshot at %s", prose.Seconds(note.Began)).
			Because(checking.TestedTooLittle)
	}
	keys, read := 0, 0
	for _, values := range note.Values {
		keys, read = max(keys, len(values)), read+len(values)
	}
	all := keys * len(note.Values)
	return checking.NewTally(all, "restored value", nil).WithUndecided(all-read).Passf(
		"%s restored from the snapshot that %s saved at %s; none of the %s before it is lost",
		prose.Count(len(note.Values), "member"), prose.Quote(note.Node), prose.Seconds(note.Began),
		prose.Count(acknowledged, "acknowledged write"))
}

// restoredDifferently looks for a key on which two members disagree. All come from one snapshot, and no client writes
// to them.
func restoredDifferently(note *history.Restore) (r checking.Result, differ bool) {
	type held struct{ node, value string }
	firsts := map[string]held{}
	for _, node := range slices.Sorted(maps.Keys(note.Values)) {
		for _, key := range slices.Sorted(maps.Keys(note.Values[node])) {
			text, _ := canonical.Of(history.ValueOf(note.Values[node][key]))
			own := held{node, cmp.Or(text, "null")}
			first := cmp.Or(firsts[key], own)
			firsts[key] = first
			if own.value != first.value {
				why := fmt.Sprintf("members that were restored from one snapshot differ in %s: %s has %s, and %s has %s",
					prose.Key(key), prose.Quote(first.node), prose.Quote(first.value), prose.Quote(node), prose.Quote(own.value))
				f := checking.NewFinding(checking.Anomaly{Name: checking.DivergedState, Why: why}, key)
				f.Nodes, f.From, f.At = []string{node, first.node}, note.Began, note.Ended
				return checking.Result{Verdict: checking.Invalid, Why: why, Findings: []checking.Finding{f}}, true
			}
		}
	}
	return r, false
}
