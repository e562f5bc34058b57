package page

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/consistency"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/internal/impact"
	"github.com/sunder-dev/sunder/reports/internal/rejected"
	"github.com/sunder-dev/sunder/reports/story"
)

// porcupineTime limits how long the visualization may delay a report.
const porcupineTime = 20 * time.Second

// porcupineLink is the report's link to Porcupine's visualization. If Err is set, the report shows that instead.
type porcupineLink struct {
	File, Key string
	Err       error
}

// writePorcupine writes the visualization for a report. It returns nil if Porcupine rejected no key.
func writePorcupine(r reports.Run) *porcupineLink {
	path := filepath.Join(r.Dir, reports.PorcupineFile)
	_ = os.Remove(path) // an earlier check may have had other results; nothing links to a file that stays
	proofs := rejected.Proofs(r.Results)
	if len(proofs) == 0 {
		return nil
	}

	options := checking.Options{Time: porcupineTime, Initial: proofs[0].Initial}
	v, err := Porcupine(context.Background(), r.History, r.Results, nil, options)
	if err == nil {
		err = reports.ReplaceFile(path, func(w io.Writer) error {
			_, err := io.WriteString(w, v.HTML)
			return err
		})
	}
	return &porcupineLink{reports.PorcupineFile, checking.Timeline{Key: v.Key}.Subject(), err}
}

// Porcupine returns Porcupine's visualization of a register, with the story and the remarks of a history's results,
// and its faults and leaders. If key is nil, it shows the key of the story.
func Porcupine(
	ctx context.Context, h *history.History, results []checking.Result, key *string, o checking.Options,
) (consistency.Visualization, error) {
	r := consistency.Request{Key: key, Spans: spansOf(h)}

	// The worst violation may be about no register, as two leaders are. The worst one of a register then comes second.
	ofRegisters := slices.DeleteFunc(slices.Clone(results), func(r checking.Result) bool {
		return len(rejected.Proofs([]checking.Result{r})) == 0
	})
	for _, s := range []*story.Story{story.Of(h, results), story.Of(h, ofRegisters)} {
		if s != nil {
			r.Stories = append(r.Stories, storyOf(h, s))
		}
	}

	for _, proof := range rejected.Proofs(results) {
		if proof.Origin != "" {
			r.Remarks = append(r.Remarks, fmt.Sprintf("On %s: %s.", proof.Subject(), proof.Origin))
		}
	}
	if checking.Worst(results) == checking.Unknown {
		why := reports.Run{History: h, Results: results}.Summarize().Why
		r.Remarks = append(r.Remarks, "The verdict on the whole history is unknown: "+why)
	}
	return consistency.Visualize(ctx, h, r, o)
}

func storyOf(h *history.History, s *story.Story) consistency.Story {
	told := consistency.Story{Headline: s.Headline, Culprit: -1}
	for _, f := range s.Facts {
		index := f.Index
		hasEvidence := f.Label != "" // a finding without any points to the last event
		if hasEvidence && h.Event(index).Process >= 0 && h.Event(index).Kind != history.Note {
			index = h.Invocation(index)
			if f.Culprit {
				told.Culprit = index
			}
		}
		told.Events = append(told.Events, index)
	}
	return told
}

// spansOf returns the faults and the leaders of a history.
func spansOf(h *history.History) (spans []consistency.Span) {
	for _, f := range h.Notes().Faults {
		s := consistency.Span{
			Row: "faults", Text: f.F + " (not confirmed)", Colour: "#ffd98a",
			From: min(f.Began, f.Since()), To: min(impact.Until(f), h.End()), Event: f.Index,
		}
		if f.Confirmed {
			s.Text = f.F + ": " + story.FaultSentence(f)
			s.From = f.Since()
		}
		if !f.Nothing {
			spans = append(spans, s)
		}
	}
	for _, r := range reigns(h) {
		text := fmt.Sprintf("%s %s, from %s", r.Node, r.Label(), prose.Seconds(r.From))
		spans = append(spans,
			consistency.Span{Row: "leaders", Text: text, Colour: "#bfe8c3", From: r.From, To: r.Claimed, Event: -1})
	}
	return spans
}
