package record

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/reports"
)

// A tally has at most maxCaveats caveats, of maxCaveat characters each.
const maxCaveats, maxCaveat = 20, 160

// A Tally counts the runs of a search.
type Tally struct {
	Valid, Invalid, Unknown, Errors int
	// Known counts those of the invalid runs that pass.
	Known int
	// Reasons counts the unknown runs.
	Reasons map[checking.Reason]int
	Caveats map[string]int
	inBase  map[string]int // those of the caveats that are violations
}

// Runs returns the number of runs.
func (t Tally) Runs() int { return t.Valid + t.Invalid + t.Unknown + t.Errors }

func (t *Tally) add(e End) {
	if t.Reasons == nil {
		t.Reasons = map[checking.Reason]int{}
		t.Caveats = map[string]int{}
		t.inBase = map[string]int{}
	}
	switch e.Status {
	case reports.NotRun:
		return
	case reports.Passed:
		if e.accepted || e.Invalid() {
			t.Invalid++
			t.Known++
		} else {
			t.Valid++
		}
	case reports.Failed:
		t.Invalid++
	case reports.Unknown:
		t.Unknown++
		t.Reasons[e.Reason]++
	default:
		t.Errors++
	}
	for _, caveat := range e.inBase {
		t.inBase[caveat]++
	}
	for _, caveat := range e.Caveats {
		caveat = foreign.Clip(caveat, maxCaveat)
		if t.Caveats[caveat] == 0 && len(t.Caveats) >= maxCaveats-1 {
			caveat = "others"
		}
		t.Caveats[caveat]++
	}
}

func (t Tally) String() string {
	text := fmt.Sprintf("%d valid, %d invalid", t.Valid, t.Invalid)
	if t.Known > 0 {
		text += fmt.Sprintf(" (%d known or accepted)", t.Known)
	}
	text += fmt.Sprintf(", %d unknown", t.Unknown)
	var reasons []string
	for _, reason := range slices.Sorted(maps.Keys(t.Reasons)) {
		reasons = append(reasons, fmt.Sprintf("%d %s", t.Reasons[reason], reason))
	}
	if reasons != nil {
		text += " (" + strings.Join(reasons, ", ") + ")"
	}
	text += fmt.Sprintf(", %d without a verdict", t.Errors)
	for _, caveat := range slices.Sorted(maps.Keys(t.inBase)) {
		text += fmt.Sprintf("; in %d, %s", t.inBase[caveat], caveat)
	}
	return text
}
