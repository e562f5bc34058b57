package raftrules

import (
	"fmt"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// checkReload checks that a restarted node loaded the term and the log that its files had. The other rules of stored
// cannot see a wrong reading of correct files.
//
// Writing an entry removes all later ones, so the log ends with the entry that was written last. If the node's snapshot
// covers that entry, the log ends with the snapshot.
func checkReload(r history.Observed[history.Reload], excuses *excuse.Ledger) *checking.Finding {
	stored, loaded := r.What.Stored, r.What.Loaded
	covered := stored.LastIndex <= loaded.Snapshot
	var variant string
	switch {
	case loaded.Term != stored.Term:
		variant = "term"
	case covered && loaded.LastIndex > loaded.Snapshot:
		variant = "beyond-snapshot"
	case !covered && (loaded.LastIndex != stored.LastIndex || loaded.LastTerm != stored.LastTerm):
		variant = "log"
	}
	// The heal of damaged files may put the originals back after the reading.
	if variant == "" || excuses.Excuses(r.Index, r.Node, r.What.Read, r.At, excuse.ErasedDisk) {
		return nil
	}
	had, got := describeLog(stored), describeLog(loaded)
	why := fmt.Sprintf("%s had stored %s, but loaded %s when it restarted at %s", prose.Quote(r.Node), had, got,
		prose.Seconds(r.At))
	f := checking.NewFinding(checking.Anomaly{Name: checking.MisloadedState, Why: why}, "",
		checkutil.Observation(r.Index, r.Node, r.What.Read, "had stored "+had),
		checkutil.Observation(r.Index, r.Node, r.At, "loaded "+got).AsCulprit())
	f.Variant, f.Term = variant, stored.Term
	return &f
}

func describeLog(s history.LogState) string {
	return fmt.Sprintf("term %d and a log up to entry %d of term %d", s.Term, s.LastIndex, s.LastTerm)
}
