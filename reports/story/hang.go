package story

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports/internal/hang"
)

// addHang adds to the headline where unanswered calls waited, and where nodes were blocked or, if none was, what they
// logged most often. It also adds the warning that each stuck node repeats. If none is named, any may be stuck.
func (s *Story) addHang(notes *history.Notes, stuck []string) {
	const mostPlaces, mostText, leastRepeats = 2, 200, 3
	for _, h := range notes.Hangs {
		suspect := len(stuck) == 0 || slices.Contains(stuck, h.Node)
		if w := h.What.Warnings; suspect && len(w) > 0 && w[0].Count >= leastRepeats {
			text := fmt.Sprintf("Between the last heal and %s, %s logged %d lines like %q.",
				prose.Seconds(h.At), quoted(h.Node), w[0].Count, foreign.Printable(foreign.LogMessage(w[0].Line), mostText))
			s.Facts = append(s.Facts, Fact{At: h.At, Index: h.Index, Text: text, Label: "repeated a warning"})
		}
	}

	var places []string
	for i, g := range hang.Groups(notes.Hangs) {
		place := foreign.Printable(g.Place()+" at "+prose.List(g.Nodes), mostText)
		if i == 0 && g.Unanswered {
			s.Headline += fmt.Sprintf(" Unanswered calls waited in %s.", place)
		} else if g.Blocked && len(places) < mostPlaces {
			places = append(places, place)
		}
	}
	if places != nil {
		s.Headline += fmt.Sprintf(" Blocked %s: %s.", hangTime(notes), strings.Join(places, "; "))
		return
	}
	var most history.RepeatedLine
	var by string
	for _, h := range notes.Hangs {
		if lines := h.What.Lines; len(lines) > 0 && lines[0].Count > most.Count {
			most, by = lines[0], h.Node
		}
	}
	if most.Count >= leastRepeats {
		s.Headline += fmt.Sprintf(" After the last acknowledged write, %s logged %d lines like \"%s\".",
			quoted(by), most.Count, foreign.Printable(most.Line, mostText))
	}
}

// hangTime says when the stacks were taken: after a failed probe, or at the end of the run.
func hangTime(notes *history.Notes) string {
	at := notes.Hangs[0].At
	if recovering, ok := notes.Phase(history.PhaseRecover); ok && at < recovering.From {
		return "at " + prose.Seconds(at)
	}
	return "at the end"
}
