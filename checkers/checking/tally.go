package checking

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
)

// Tally accounts for the items that a checker was given. Each item is checked, excused or undecided.
type Tally struct {
	// Unit names an item, in the singular: "operation", "lease".
	Unit string `json:"unit"`
	// Checked counts the items to which all of the checker's rules were applied.
	Checked int `json:"checked"`
	// Excused counts the items that were exempt from some rule, by the name of the excuse. docs/reference/excuses.md
	// lists the excuses of the built-in checkers.
	Excused map[string]int `json:"excused,omitempty"`
	// Undecided counts the items on which the checker gave up.
	Undecided int `json:"undecided"`
}

// NewTally returns the tally of a number of items, all of which were checked unless they were excused.
func NewTally(total int, unit string, excused map[string]int) Tally {
	t := Tally{Unit: unit, Excused: excused}
	t.Checked = max(0, total-t.excused())
	return t
}

// WithUndecided moves n items from the checked ones to the undecided ones.
func (t Tally) WithUndecided(n int) Tally {
	t.Checked, t.Undecided = max(0, t.Checked-n), t.Undecided+n
	return t
}

func (t Tally) excused() (n int) {
	for _, items := range t.Excused {
		n += items
	}
	return n
}

// mostlyExcused reports whether more than half of the items were excused. Those of known bugs count as checked: their
// violations were found, and each bug has its own limit.
func (t Tally) mostlyExcused() bool {
	return 2*(t.excused()-t.Excused[excuse.KnownBug.Name]) > t.total()
}

func (t Tally) total() int { return t.Checked + t.excused() + t.Undecided }

// String returns, for example, "97 of 100 leases checked; excused: 3 by handover (3 %)".
func (t Tally) String() string {
	text := fmt.Sprintf("%d of %s checked", t.Checked, prose.Count(t.total(), t.Unit))
	if t.Undecided > 0 {
		text += fmt.Sprintf("; %d undecided", t.Undecided)
	}
	var shares []string
	for _, name := range slices.Sorted(maps.Keys(t.Excused)) {
		share := "under 1"
		if percent := 100 * t.Excused[name] / max(1, t.total()); percent > 0 {
			share = fmt.Sprint(percent)
		}
		shares = append(shares, fmt.Sprintf("%d by %s (%s %%)", t.Excused[name], name, share))
	}
	if shares != nil {
		text += "; excused: " + strings.Join(shares, ", ")
	}
	return text
}

// Passf returns the result of a checker that found no violation. The tally decides whether it is valid.
func (t Tally) Passf(format string, args ...any) Result {
	return applyTally(Result{Verdict: Valid, Why: fmt.Sprintf(format, args...), Tally: &t})
}

// Unknownf returns an unknown result that says how far the checker got.
func (t Tally) Unknownf(format string, args ...any) Result {
	return Result{Why: fmt.Sprintf(format, args...), Tally: &t}
}

// Uncheckedf returns the result of a check that does not apply to a run.
func Uncheckedf(format string, args ...any) Result {
	return Result{Verdict: Valid, Unchecked: true, Why: fmt.Sprintf(format, args...)}
}

// applyTally turns a tally into the verdict. The absence of a violation is a pass only if the checker saw something,
// decided all of it, and did not excuse most of it.
func applyTally(r Result) Result {
	switch t := r.Tally; {
	case r.Verdict != Valid || t == nil:
	case t.Undecided > 0:
		r.Verdict = Unknown
		r.Why = fmt.Sprintf("%d of %s could not be decided; otherwise, %s",
			t.Undecided, prose.Count(t.total(), t.Unit), r.Why)
	case t.total() == 0:
		r.Verdict, r.Why = Unknown, fmt.Sprintf("the history has no %s to check", t.Unit)
		r.Reason = TestedTooLittle
	case t.Checked == 0:
		r.Verdict, r.Why = Unknown, fmt.Sprintf("nothing was checked in full (%s): use a longer run, or fewer faults", t)
		r.Reason = TestedTooLittle
	case t.mostlyExcused():
		r.Verdict, r.Why = Unknown, fmt.Sprintf("most items were excused (%s): use a longer run, or fewer faults", t)
		r.Reason = TestedTooLittle
	}
	return r
}
