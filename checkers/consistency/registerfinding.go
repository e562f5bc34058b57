package consistency

import (
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/classify"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/checkers/internal/register"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
)

// recorded returns the key's history with the context that is needed to classify a violation.
func (k *keyHistory) recorded(h *history.History) classify.Key {
	key := classify.Key{Final: register.Never, Ops: make([]classify.Op, len(k.ops))}
	for i, o := range k.ops {
		key.Ops[i] = classify.Op{Op: o, Node: h.Call(int(o.ID)).Node()}
	}
	id := h.Call(int(k.ops[0].ID)).KeyID()
	for c := range h.Calls() {
		if c.KeyID() != id || c.Kind() != history.Fail || c.F() != "write" && c.F() != "cas" {
			continue
		}
		value := c.Asked()
		if c.F() == "cas" {
			_, value, _ = value.Pair()
		}
		key.Failed = append(key.Failed, classify.Op{Node: c.Node(), Op: register.Op{
			ID: uint32(c.Index()), Call: int64(c.Begin()), Return: int64(c.End()), Action: register.Write, Value: k.id(value),
		}})
	}
	notes := h.Notes()
	if final, ok := notes.Phase(history.PhaseFinal); ok {
		key.Final = int64(final.From)
	}
	key.Nodes = len(notes.MembersAt(0))
	key.Restarts = make(map[string][]int64)
	for _, f := range notes.Faults {
		for _, n := range slices.Concat(f.Impact.Killed, f.Impact.Version) {
			key.Restarts[n] = append(key.Restarts[n], int64(f.Began), int64(f.Healed))
		}
	}
	for _, e := range notes.Exits {
		key.Restarts[e.Node] = append(key.Restarts[e.Node], int64(e.At))
	}
	term := uint64(0)
	for _, c := range notes.Claims {
		if c.What.Term > term {
			term, key.Elections = c.What.Term, append(key.Elections, int64(c.At))
		}
	}
	return key
}

// registerViolation is a key that is not linearizable, with its proof and the class of its anomaly.
type registerViolation struct {
	classify.Result
	h     *history.History
	key   *keyHistory
	proof register.Proof
	line  checking.Timeline
}

// newRegisterViolation classifies a proof, which the timeline shows.
func newRegisterViolation(
	h *history.History, k *keyHistory, p register.Proof, line checking.Timeline,
) registerViolation {
	v := registerViolation{h: h, key: k, proof: p, line: line}
	if line.Left == 0 { // otherwise the report could name operations that it does not show
		ordered := slices.ContainsFunc(line.Ops, func(o checking.TimelineOp) bool { return o.Order > 0 })
		v.Result = classify.Of(k.recorded(h), p, ordered)
	}
	if v.Kind == classify.FalseMismatch {
		blame(&v.line, int(v.Culprit.ID))
	}
	return v
}

func (v registerViolation) finding() checking.Finding {
	culprit := culpritOf(v.line)
	var proof []checking.Evidence
	for _, o := range v.line.Ops {
		if v.Kind == classify.FalseMismatch && o.Return == history.Never && !v.writes(o.Index) {
			continue // no operation saw it
		}
		// The proof does not depend on responses after the culprit's, but the anomaly's name may.
		proof = append(proof, v.evidence(o, o.Return <= culprit.Return || v.names(o.Index)))
	}
	if v.First != nil && !slices.ContainsFunc(proof,
		func(e checking.Evidence) bool { return e.Index == int(v.First.ID) }) {
		failed := v.h.Op(int(v.First.ID))
		proof = append(proof, v.evidence(checking.NewTimelineOp(failed, prose.Quote(prose.Operation(failed))), true))
	}
	f := checking.NewFinding(v.anomaly(), v.key.name, proof...)
	// The old value may have been written long ago. The anomaly starts at the operation that the culprit contradicts.
	if v.First != nil || v.Second != nil {
		f.From = culprit.Call
	}
	for _, o := range []*classify.Op{v.First, v.Second} {
		if o != nil {
			f.From = min(f.From, time.Duration(o.Call))
		}
	}
	return f
}

// writes reports whether an operation writes the value that the anomaly is about.
func (v registerViolation) writes(index int) bool {
	return slices.ContainsFunc(v.key.ops, func(o register.Op) bool { return int(o.ID) == index && o.Value == v.Value })
}

// blame makes another operation the culprit, and removes the hints about the previous one.
func blame(t *checking.Timeline, index int) {
	for i := range t.Ops {
		t.Ops[i].Culprit, t.Ops[i].Order = t.Ops[i].Index == index, 0
	}
	t.Legal, t.MoreLegal = nil, false
}

// names reports whether the sentence about the anomaly refers to an operation.
func (v registerViolation) names(index int) bool {
	return v.First != nil && int(v.First.ID) == index || v.Second != nil && int(v.Second.ID) == index
}

func culpritOf(t checking.Timeline) checking.TimelineOp {
	for _, o := range t.Ops {
		if o.Culprit {
			return o
		}
	}
	return checking.TimelineOp{}
}

// evidence describes an operation by its answer or, if that is not known or does not matter, by its invocation.
func (v registerViolation) evidence(o checking.TimelineOp, answered bool) checking.Evidence {
	op := v.h.Op(o.Index)
	e := checking.Evidence{Index: o.Index, Node: o.Node, At: o.Return, Label: prose.Quote(prose.Operation(op)),
		Culprit: o.Culprit}
	if o.Return == history.Never || !answered {
		e.At = o.Call
		until := "the outcome is unknown"
		if o.Return != history.Never {
			until = "answered only at " + prose.Seconds(o.Return)
		}
		e.Text = fmt.Sprintf("%s was asked at %s for %s, and %s.", o.Subject(), prose.Seconds(o.Call), request(op), until)
		return e
	}
	version := ""
	if n := op.Return.Stamp.Version; n != 0 {
		version = fmt.Sprintf(" (version %d)", n)
	}
	if op.Return.Kind == history.Fail && op.Return.Err != history.Mismatch {
		e.Label += " (failed)"
	}
	e.Label += version
	e.Text = fmt.Sprintf("%s %s%s at %s.", o.Subject(), outcome(op), version, prose.Seconds(o.Return))
	return e
}

// request describes an operation's invocation.
func request(op history.Op) string {
	switch op.Call.F {
	case "write":
		return "the write of " + formatValue(string(op.Call.Value))
	case "delete":
		return "the deletion"
	case "cas":
		old, value, _ := history.Pair(op.Call.Value)
		return fmt.Sprintf("the compare-and-set from %s to %s", formatValue(string(old)), formatValue(string(value)))
	}
	return "the " + prose.Quote(op.Call.F)
}

// outcome describes an operation's response.
func outcome(op history.Op) string {
	switch {
	case op.Call.F == "read":
		return "returned " + formatValue(string(op.Return.Value))
	case op.Return.Kind == history.OK:
		return "acknowledged " + request(op)
	case op.Return.Err != history.Mismatch:
		return "reported the failure of " + request(op)
	case len(op.Return.Value) > 0:
		return fmt.Sprintf("rejected %s, having found %s", request(op), formatValue(string(op.Return.Value)))
	}
	return fmt.Sprintf("rejected %s, having found another value", request(op))
}

// formatValue formats a register's value for a sentence.
func formatValue(value string) string {
	if value == "" || value == "null" {
		return "nothing"
	}
	return prose.Quote(foreign.Clip(value, prose.MaxValue))
}

// anomaly names the violation, and describes it by the operations that satisfy the definition.
func (v registerViolation) anomaly() checking.Anomaly {
	value := func(id register.Value) string { return formatValue(v.key.text(id)) }
	who := func(o *classify.Op) string { return checking.NewTimelineOp(v.h.Op(int(o.ID)), "").Actor() }
	when := func(o *classify.Op) string { return prose.Seconds(time.Duration(o.Return)) }
	is := func(name, format string, args ...any) checking.Anomaly {
		return checking.Anomaly{Name: name, Why: fmt.Sprintf(format, args...)}
	}
	blamed := culpritOf(v.line)
	if v.Kind == classify.Unnamed {
		return is(checking.NotLinearizable, "no order of %s on %s explains that %s %s at %s",
			prose.Count(len(v.line.Ops)+v.line.Left, "operation"), prose.Key(v.key.name), blamed.Actor(),
			outcome(v.h.Op(blamed.Index)), prose.Seconds(blamed.Return))
	}
	old, first, second := value(v.Value), v.First, v.Second
	returned := fmt.Sprintf("%s returned %s at %s", blamed.Actor(), old, prose.Seconds(blamed.Return))
	if op := v.h.Op(blamed.Index); op.Return.Err == history.Mismatch {
		returned = fmt.Sprintf("%s %s at %s", blamed.Actor(), outcome(op), prose.Seconds(blamed.Return))
	}
	switch v.Kind {
	case classify.FalseMismatch:
		a := is(checking.StaleCompare,
			"%s, but %s still found %s at %s, and no other operation shows that it had been replaced",
			returned, who(first), old, when(first))
		a.Or = checking.StaleRead
		return a
	case classify.Phantom:
		return is(checking.PhantomValue, "%s, which no operation wrote", returned)
	case classify.Dirty:
		return is(checking.DirtyRead, "%s, although %s %s at %s", returned, who(first), outcome(v.h.Op(int(first.ID))),
			when(first))
	case classify.SelfConflict:
		return is(checking.RepeatedWrite, "%s rejected %s at %s because it found %s, which only this operation writes",
			who(first), request(v.h.Op(int(first.ID))), when(first), old)
	case classify.RejectedLater:
		return is(checking.RejectedWrite,
			"%s, and at %s %s %s: the operation was applied and then evaluated again, or the read "+
				"was dirty", returned, when(first), who(first), outcome(v.h.Op(int(first.ID))))
	case classify.Reappeared:
		a := is(checking.RepeatedWrite,
			"%s was written once, but was seen at %s, replaced by %s by %s, and seen again at %s: "+
				"the write of %[3]s was lost, or that of %[1]s took effect twice", old, when(first), value(second.Value),
			when(second), prose.Seconds(blamed.Return))
		a.Or = checking.LostWrite
		return a
	case classify.TwoVersions:
		return is(checking.RepeatedWrite, "%s was written once, but has version %d (%s, %s) and version %d (%s, %s)", old,
			first.Version, who(first), when(first), second.Version, who(second), when(second))
	case classify.LostUpdate:
		return is(checking.LostUpdate, "%s was replaced twice, by %s (%s, %s) and by %s (%s, %s)", old, value(first.Value),
			who(first), when(first), value(second.Value), who(second), when(second))
	case classify.StaleSwap:
		return is(checking.StaleCompare, "%s acknowledged %s at %s, but %s had replaced %s by %s", blamed.Actor(),
			request(v.h.Op(blamed.Index)), prose.Seconds(blamed.Return), value(second.Value), old, when(second))
	case classify.Lost:
		return is(checking.LostWrite, "%s acknowledged %s at %s, and it is gone: %s, and no later read has %s", who(second),
			value(second.Value), when(second), returned, value(second.Value))
	case classify.Reverted:
		cause := ""
		if v.Value != register.Absent && v.Culprit.Version == 0 {
			cause = ": it was rolled back, or the older write took effect again"
		}
		return is(checking.RevertedValue, "%s %s %s at %s, then %s, and no later read has %s%s", who(second), verb(second),
			value(second.Value), when(second), returned, value(second.Value), cause)
	case classify.StaleOrLost:
		return is(checking.StaleOrLost, "%s acknowledged %s at %s, the leader changed, and %s; no read ever returned %s",
			who(second), value(second.Value), when(second), returned, value(second.Value))
	case classify.Inversion:
		return is(checking.ReadInversion,
			"%s returned %s at %s, before its write was acknowledged, and then %s: the first read "+
				"was premature, or the second stale", who(second), value(second.Value), when(second), returned)
	case classify.Conflict:
		return is(checking.ConflictingReads,
			"%s returned %s at %s and %s; both values had been written before, so one of the two "+
				"reads is stale", who(first), value(first.Value), when(first), returned)
	}
	if second == nil {
		return is(checking.StaleRead, "%s, but that had been replaced before the read began", returned)
	}
	if v.h.Call(int(second.ID)).F() == "delete" {
		return is(checking.StaleRead, "%s, but %s had deleted the key at %s", returned, who(second), when(second))
	}
	return is(checking.StaleRead, "%s, but %s had %s the newer %s at %s", returned, who(second), verb(second),
		value(second.Value), when(second))
}

func verb(o *classify.Op) string {
	if o.Action == register.Read {
		return "returned"
	}
	return "acknowledged"
}
