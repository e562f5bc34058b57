package reports

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/liveness"
	"github.com/sunder-dev/sunder/harness/history"
)

// A Line is a labelled statement for people. Its wording may change between releases.
type Line struct{ Label, Text string }

// Passes reports whether sunder recorded the run, and it is valid apart from known bugs.
func (r Run) Passes() bool {
	_, recorded := r.History.Test()
	return recorded && checking.Worst(checking.Counted(r.Results)) == checking.Valid
}

// maxFamilies is how many families of faults the brief names, apart from those that kill nodes or cut links.
const maxFamilies = 5

func briefFaults(t history.Test, faults []history.Fault) string {
	switch total, families := countFaults(faults, false); {
	case total > 0:
		return fmt.Sprintf("%d confirmed: %s", total, families)
	case t.ExternalFaults:
		return "left to another tool; sunder did not confirm any"
	}
	return "none, so the run says nothing about failures"
}

// countFaults counts the confirmed faults that are maintenance, or the others, and lists their most frequent families.
// It lists every family that killed a node or cut a link, and ends with the requests that were only acknowledged.
func countFaults(faults []history.Fault, maintenance bool) (total int, list string) {
	var families []string
	counts := map[string]int{}
	severe := map[string]bool{}
	acknowledged := 0
	for _, f := range faults {
		if !f.Confirmed || f.Maintenance() != maintenance {
			continue
		}
		if f.Acknowledged {
			acknowledged++
			continue
		}
		family, _, _ := strings.Cut(f.F, ":")
		if counts[family] == 0 {
			families = append(families, family)
		}
		counts[family]++
		total++
		severe[family] = severe[family] || len(f.Impact.Killed)+len(f.Impact.Cut) > 0
	}

	slices.SortStableFunc(families, func(a, b string) int { return counts[b] - counts[a] })
	var words []string
	others := total
	for i, family := range families {
		if i < maxFamilies || severe[family] {
			words = append(words, fmt.Sprintf("%d %s", counts[family], family))
			others -= counts[family]
		}
	}
	if others > 0 {
		words = append(words, fmt.Sprintf("%d more", others))
	}
	list = strings.Join(words, ", ")
	if acknowledged > 0 {
		list += fmt.Sprintf("; %d more only acknowledged", acknowledged)
	}
	return total, list
}

// keepWrites are the anomalies that lose no write, if their checker has gone on to verify everything else.
// The final reads then had every write.
var keepWrites = []string{
	checking.WrongAnswer, checking.IndexRegression, checking.StaleRead, checking.StaleElement, checking.StaleCount,
	checking.PhantomCount, checking.NegativeBalance,
}

func (r Run) briefWrites() string {
	var checked, readBack, exceptions bool
	for _, result := range r.Results {
		finished := !result.Unchecked && result.Partial != checking.StoppedAtFinding
		readBack = readBack || result.Checker == "progress" && finished // it requires the final reads
		if result.Unchecked || !result.FindsLostWrites {
			continue
		}
		for _, f := range result.Tolerated {
			if !slices.Contains(keepWrites, f.Anomaly.Name) {
				return "may have been lost: the run has the finding " + f.Signature
			}
		}
		if result.Partial == checking.StoppedAtFinding {
			return "not checked in full: " + result.Name() + " stopped early"
		}
		exceptions = exceptions || len(result.Tolerated) > 0 || result.Tally != nil && len(result.Tally.Excused) > 0
		checked = true
	}
	switch {
	case !checked:
		return "not checked: no checker of this run rules out lost writes"
	case !r.wrote():
		return "none was acknowledged"
	case !readBack:
		return "not checked: no checker confirmed the final reads"
	}
	text := "reads found no acknowledged write lost"
	if exceptions {
		text += ", apart from excused cases"
	}
	if !mayHaveCrashed(r.History.Notes()) {
		return text + ", but no node crashed, so durability was not tested"
	}
	return text
}

// mayHaveCrashed reports whether a confirmed fault killed a node without warning, or another tool may have.
func mayHaveCrashed(notes *history.Notes) bool {
	crash := func(f history.Fault) bool { return f.Confirmed && len(f.Impact.Killed) > len(f.Impact.Stopped) }
	return notes.Test != nil && notes.Test.ExternalFaults || slices.ContainsFunc(notes.Faults, crash)
}

func (r Run) wrote() bool {
	notes := r.History.Notes()
	for c := range r.History.Calls() {
		if c.Kind() == history.OK && !notes.ReadOnly(c.F()) {
			return true
		}
	}
	return false
}

const testSettings = "the target's test settings, not yours"

// whoseSettings says where the servers' settings came from.
func whoseSettings(t history.Test) string {
	fromFile := slices.ContainsFunc(t.Settings, func(s history.Setting) bool { return s.Source == history.FromFile })
	switch file := t.Options["server-config"]; {
	case t.Attached:
		return "those of the running cluster"
	case file != "" || fromFile:
		return "yours, from " + cmp.Or(file, "a file") + ", adapted to the test cluster"
	case slices.Contains([]string{".yaml", ".yml"}, filepath.Ext(strings.TrimSuffix(t.Options["target"], "+race"))):
		return "those of the target file " + filepath.Base(t.Options["target"])
	}
	return testSettings
}

func randomizedFlags(t history.Test) bool { return slices.Contains(t.Randomized, "target-flag") }

func briefSettings(t history.Test) string {
	text := whoseSettings(t)
	if randomizedFlags(t) {
		text += "; randomized flags"
	} else if t.Options["target-flag"] != "" {
		text += "; changed by --target-flag"
	}
	if t.Timing != nil && !t.Attached && liveness.TimingCaveat(t) == "" {
		text += fmt.Sprintf("; election timeout %s", t.Timing.Election)
	}
	return text
}
