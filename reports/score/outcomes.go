package score

import (
	"fmt"
	"strings"
)

// Outcomes counts how runs with a planted bug found it, and why the others did not.
type Outcomes struct {
	// Each run that found the bug counts once: as ClientHarmed if a client saw a violation, and as RuleOnly if only the
	// nodes' internals showed one. A run that records neither is not counted.
	ClientHarmed, RuleOnly int
	// Each other run counts once: the bug changed a decision, it changed none, or it does not report that.
	Undetected, Untriggered, Unrecorded int
}

func outcomesOf(runs []Run) (o Outcomes) {
	for _, r := range runs {
		switch {
		case r.Status == Found && r.ClientHarmed:
			o.ClientHarmed++
		case r.Status == Found && r.RuleBroken:
			o.RuleOnly++
		case r.Status == Found:
		case r.Triggered == nil:
			o.Unrecorded++
		case *r.Triggered:
			o.Undetected++
		default:
			o.Untriggered++
		}
	}
	return o
}

// String lists the counts that are not zero: "2 harmed a client, 1 never triggered".
func (o Outcomes) String() string {
	var parts []string
	for _, part := range []struct {
		runs int
		what string
	}{
		{o.ClientHarmed, "harmed a client"},
		{o.RuleOnly, "only broke a rule"},
		{o.Undetected, "triggered but not detected"},
		{o.Untriggered, "never triggered"},
		{o.Unrecorded, "missed with triggering not recorded"},
	} {
		if part.runs > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", part.runs, part.what))
		}
	}
	return strings.Join(parts, ", ")
}
