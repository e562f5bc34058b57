package consistency

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/checkers/internal/treecheck"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/kvtree"
)

// wrongTreeAnswer returns the result for a response that no order of a tree's calls explains. The variant is the kind
// of request.
func wrongTreeAnswer(h *history.History, root string, whole int, v *treecheck.Violation) checking.Result {
	r := v.Culprit.Request
	variant := string(r.Ops[0].Verb)
	switch {
	case r.Flaw != "":
		variant = "malformed-request"
	case r.Txn:
		variant = "txn"
	case r.After > 0:
		variant = "blocking-" + variant
	}
	reason := "the longest legal order leaves " + describeEntries(v.Entries)
	switch e := v.Wrong; {
	case e != nil && v.Changes == nil:
		reason = fmt.Sprintf("no call had written %s=%s", e.Key, e.Value)
	case e != nil:
		reason = fmt.Sprintf("%s=%s had been overwritten before the call began", e.Key, e.Value)
	}
	why := fmt.Sprintf("no order of the calls on tree %s explains %s at %s; %s",
		prose.Quote(root), describeTreeCall(v.Culprit), prose.Seconds(v.Culprit.End), reason)
	if v.OnlyIndex {
		variant += "-index"
		why += ", but the index is not that of the last change that the read covers"
	}
	return treeResult(h, root, whole, checking.Anomaly{Name: checking.WrongAnswer, Why: prose.Printable(why)}, variant,
		append(v.Changes, v.Culprit))
}

// indexWentBack returns the result for a proof from [treecheck.Regression].
func indexWentBack(h *history.History, root string, whole int, proof []*treecheck.Call) checking.Result {
	earlier, later := proof[0], proof[2]
	why := fmt.Sprintf("the index of listing %s went back from %d to %d at %s, after a shorter prefix was deleted",
		prose.Quote(root+later.Request.Ops[0].Key), earlier.Answer.Index, later.Answer.Index, prose.Seconds(later.End))
	return treeResult(h, root, whole, checking.Anomaly{Name: checking.IndexRegression, Why: why}, afterParentDelete,
		proof)
}

// treeResult returns the result for a proof whose last call is the culprit.
func treeResult(
	h *history.History, root string, whole int, a checking.Anomaly, variant string, proof []*treecheck.Call,
) checking.Result {
	t := checking.Timeline{
		Key: foreign.Clip(root, prose.MaxText), Of: "tree " + prose.Quote(root), About: "that lead up to the answer",
		Whole: whole,
	}
	for _, c := range proof[max(0, len(proof)-maxTimeline):] {
		t.Add(h.Op(c.ID), prose.Printable(describeTreeCall(c)))
	}
	r := t.Result(a.Name, variant, a.Why)
	slices.Sort(r.Ops)
	return r
}

// describeTreeCall returns a call in a few words: "cas a=1.7 if 31 -> refused".
func describeTreeCall(c *treecheck.Call) string {
	var ops []string
	for _, op := range c.Request.Ops {
		text := string(op.Verb)
		switch {
		case op.Verb.OnPrefix():
			text += " " + op.Key + "*"
		case op.Key != "":
			text += " " + op.Key
		}
		ops = append(ops, text+prose.IfSet("=%s", op.Value)+prose.IfSet(" if %d", op.Index)+prose.IfSet(" session %.8s",
			op.Session)+
			prose.IfSet(" up to %s", op.Separator))
	}
	text := strings.Join(ops, ", ")
	if c.Request.Txn {
		text = "txn [" + text + "]"
	}
	text += prose.IfSet(" after %d", c.Request.After) + prose.IfSet(" with %s", c.Request.Flaw)
	switch a := c.Answer; {
	case a == nil:
		return text
	case a.Rejected:
		return text + " -> rejected"
	case a.Delayed:
		return text + " -> lock-delay"
	case a.Refused() && c.Request.Txn:
		return fmt.Sprintf("%s -> refused at %v", text, a.Failed)
	case a.Refused():
		return text + " -> refused"
	case len(a.Keys) > 0:
		return fmt.Sprintf("%s -> %v at index %d", text, a.Keys, a.Index)
	case len(a.Entries) > 0 || a.Index > 0:
		return text + " -> " + describeEntries(a.Entries) + prose.IfSet(" at index %d", a.Index)
	default:
		return text + " -> ok" + prose.IfSet(" %.8s", a.Session)
	}
}

func describeEntries(entries []kvtree.Entry) string {
	var all []string
	for _, e := range entries {
		all = append(all, e.Key+prose.IfSet("=%s", e.Value)+prose.IfSet(" flags %d", e.Flags)+prose.IfSet(" session %.8s",
			e.Session)+
			prose.IfSet(" locks %d", e.Locks)+prose.IfSet(" created %d", e.Create)+prose.IfSet(" modified %d", e.Modify))
	}
	return "[" + strings.Join(all, ", ") + "]"
}
