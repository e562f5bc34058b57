package history

import "fmt"

// FGap is a note of the Observer: some evidence of the event's node is not in the history, a [Gap].
const FGap = "gap"

// Gap says that evidence was lost or left out on its way from a node to the history.
type Gap struct {
	In  GapSource `json:"in"`  // "log", "alarms" or "disk"
	Why string    `json:"why"` // the cause
	// Expected marks a deliberate sample, or a gap that a fault implies. Checkers state such a gap. Any other gap leaves
	// the checkers that need the evidence undecided.
	Expected bool `json:"expected,omitempty"`
}

// GapSource is the evidence that a [Gap] is in.
type GapSource string

// The kinds of evidence.
const (
	GapInLog    GapSource = "log"    // lines were not read, so both alarms and claims may be missing
	GapInAlarms GapSource = "alarms" // alarms were read, but not recorded
	GapInDisk   GapSource = "disk"   // one reading of the disk is missing
)

func (r *noteReader) gap(i int, rec *record, node string) error {
	g, err := Strictly[Gap](r.h.valueOf(rec).Text(), "in", "why")
	if err != nil {
		return fmt.Errorf("the gap of %s: %w", quote(node), err)
	}
	if g.In != GapInLog && g.In != GapInAlarms && g.In != GapInDisk {
		return fmt.Errorf("the gap of %s is in %s, which is no kind of evidence", quote(node), quote(string(g.In)))
	}
	r.Gaps = append(r.Gaps, Observed[Gap]{i, rec.at, node, g})
	return nil
}
