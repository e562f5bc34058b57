package reports

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/liveness"
	"github.com/sunder-dev/sunder/harness/history"
)

// Gaps lists what the verdict does not cover: the kinds of fault and the workloads that the run left out, the
// operations that never succeeded, the checks that did not apply, and what the target or the length of the run ruled
// out. [history.Notes.Omissions] says why planned faults were left out.
func (r Run) Gaps() (gaps []string) {
	if faults := r.omittedFaults(); faults != nil {
		gaps = append(gaps, "faults: "+strings.Join(faults, ", "))
	}
	if t, _ := r.History.Test(); t.OmittedWorkloads != nil {
		gaps = append(gaps, "workloads: "+strings.Join(t.OmittedWorkloads, ", "))
	}
	return append(gaps, r.gapsOfChecks()...)
}

// gapsOfChecks lists the gaps in what the run did have.
func (r Run) gapsOfChecks() (gaps []string) {
	if operations := r.neverSucceeded(); operations != nil {
		gaps = append(gaps, "these operations never succeeded: "+strings.Join(operations, ", "))
	}
	for _, result := range checking.Counted(r.Results) {
		if result.Unchecked {
			gaps = append(gaps, result.Name()+": "+result.Why)
		} else if result.Verdict == checking.Valid {
			gaps = append(gaps, r.unseenBy(result)...)
		}
	}

	t, _ := r.History.Test()
	gaps = append(gaps, t.Unchecked...)
	if t.Has(history.OffersReplacement) && len(r.History.Notes().Memberships) == 0 {
		gaps = append(gaps, "changes of members, because the run replaced none; use --nemesis replace")
	}
	if families := neverObserved(r.History.Notes().Faults); families != nil {
		gaps = append(gaps, "the effect of these requests, which were at most acknowledged: "+strings.Join(families, ", "))
	}
	failedFast := t.FailFast && len(r.History.Notes().Findings) > 0
	if t.LongFaults && !failedFast && !slices.ContainsFunc(r.History.Notes().Faults, history.Fault.Long) {
		gaps = append(gaps, fmt.Sprintf(
			"faults of more than %s, after which retries can repeat writes; use --time-limit 5m", history.LongFault))
	}
	return gaps
}

func (r Run) neverSucceeded() (operations []string) {
	counts := attachment[map[string]liveness.Counts](r.Results, liveness.KindCounts)
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		if counts[name].OK == 0 {
			operations = append(operations, name)
		}
	}
	return operations
}

// neverObserved returns the families whose faults were all only acknowledged.
func neverObserved(faults []history.Fault) (families []string) {
	observed := map[string]bool{}
	for _, f := range faults {
		if family, _, _ := strings.Cut(f.F, ":"); f.Confirmed {
			observed[family] = observed[family] || !f.Acknowledged
		}
	}
	maps.DeleteFunc(observed, func(_ string, seen bool) bool { return seen })
	return slices.Sorted(maps.Keys(observed))
}

const logSyncs = "syncs of Raft's log"

// targetNames reports whether the target lists a gap itself. Its line has the remedy, so the summary needs no other.
func (r Run) targetNames(gap string) bool {
	t, _ := r.History.Test()
	return slices.ContainsFunc(t.Unchecked, func(line string) bool { return strings.Contains(line, gap) })
}

// unseenBy lists what a checker that passed could not see.
func (r Run) unseenBy(result checking.Result) (gaps []string) {
	if result.Partial != "" {
		gaps = append(gaps, result.Name()+" saw only a part of the run")
	}

	hidden := map[string][]string{} // the anomalies, by excuse
	taps := r.History.Notes().Taps
	for _, need := range result.Needs {
		applied := func(excuse string) bool { return result.Tally != nil && result.Tally.Excused[excuse] > 0 }
		if i := slices.IndexFunc(need.HiddenBy, applied); i >= 0 {
			_, anomaly, _ := strings.Cut(strings.ReplaceAll(need.Signature, "-", " "), "/")
			hidden[need.HiddenBy[i]] = append(hidden[need.HiddenBy[i]], anomaly)
		}
		if need.Instrument != checking.SyncTap || len(taps) == 0 || r.targetNames(logSyncs) {
			continue
		}
		if tap := taps[len(taps)-1].What; tap.NoSync {
			gaps = append(gaps, logSyncs+", which the settings may turn off or move")
		} else if !tap.Syncs {
			gaps = append(gaps, logSyncs+", because the run has no simulated disks")
		}
	}
	for _, excuse := range slices.Sorted(maps.Keys(hidden)) {
		gaps = append(gaps, fmt.Sprintf("the checker %s ignored any %s while %q applied (see docs/reference/excuses.md)",
			result.Name(), strings.Join(hidden[excuse], " or "), excuse))
	}
	return gaps
}
