package checking

import (
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// Violations returns the findings of a result, or nothing unless the verdict is [Invalid]. A result may lack
// [Result.Findings], because its checker sets none. Violations then builds one finding from the result's sentence and
// events, leaving out events that the history does not have.
func (r Result) Violations(h *history.History) []Finding {
	if r.Verdict != Invalid {
		return nil
	}
	findings := slices.Clone(r.Findings)
	if len(findings) == 0 {
		findings = []Finding{r.untyped(h)}
	}
	for i := range findings {
		f := &findings[i]
		f.Proof = slices.DeleteFunc(slices.Clone(f.Proof), func(e Evidence) bool { return !hasEvent(h, e.Index) })
	}
	return findings
}

func hasEvent(h *history.History, index int) bool { return index >= 0 && index < h.Len() }

// untyped derives a finding from a result that has none.
func (r Result) untyped(h *history.History) Finding {
	a := Anomaly{Name: Unclassified, Why: r.Why}
	for _, attached := range r.Attach {
		if attached.Kind != KindTimeline {
			continue
		}
		if t, err := Decode[Timeline](attached.Data); err == nil && len(t.Ops) > 0 {
			if t.Anomaly != nil {
				a = *t.Anomaly
			}
			return t.Finding(a)
		}
	}
	var proof []Evidence
	last := 0
	for _, index := range r.Ops {
		if !hasEvent(h, index) {
			continue
		}
		proof = append(proof, eventEvidence(h, index))
		if proof[len(proof)-1].At >= proof[last].At {
			last = len(proof) - 1
		}
	}
	if len(proof) == 0 {
		return Finding{Anomaly: a, From: h.End(), At: h.End()}
	}
	proof[last].Culprit = true
	return NewFinding(a, "", proof...)
}

func eventEvidence(h *history.History, index int) Evidence {
	e := h.Event(index)
	if e.Process >= 0 {
		op := h.Op(h.Invocation(index))
		return NewTimelineOp(op, prose.Quote(prose.Operation(op))).evidence()
	}
	what := prose.Quote(e.F)
	if e.Node != "" {
		what += " of " + prose.Quote(e.Node)
	}
	return Evidence{
		Index: index, Node: e.Node, At: e.At, Label: prose.Quote(e.F),
		Text: fmt.Sprintf("The %s was recorded at %s.", what, prose.Seconds(e.At)),
	}
}
