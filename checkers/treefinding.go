package checkers

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/internal/treecheck"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/kvtree"
)

// unexplained returns the result for a response that no order of a tree's calls explains. The variant is the kind of
// request.
func unexplained(h *history.History, root string, whole int, v *treecheck.Violation) Result {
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
		quoted(root), describeTreeCall(v.Culprit), seconds(v.Culprit.End), reason)
	if v.OnlyIndex {
		variant += "-index"
		why += ", but the index is not that of the last change that the read covers"
	}
	return treeResult(h, root, whole, Anomaly{Name: WrongAnswer, Why: printable(why)}, variant,
		append(v.Changes, v.Culprit))
}

// indexWentBack returns the result for a proof from [treecheck.Regression].
func indexWentBack(h *history.History, root string, whole int, proof []*treecheck.Call) Result {
	earlier, later := proof[0], proof[2]
	why := fmt.Sprintf("the index of listing %s went back from %d to %d at %s, after a shorter prefix was deleted",
		quoted(root+later.Request.Ops[0].Key), earlier.Answer.Index, later.Answer.Index, seconds(later.End))
	return treeResult(h, root, whole, Anomaly{Name: IndexRegression, Why: why}, "after-parent-delete", proof)
}

// treeResult returns the result for a proof whose last call is the culprit.
func treeResult(h *history.History, root string, whole int, a Anomaly, variant string, proof []*treecheck.Call) Result {
	t := Timeline{
		Key: foreign.Clip(root, maxText), Of: "tree " + quoted(root), About: "that lead up to the answer", Whole: whole,
	}
	for _, c := range proof[max(0, len(proof)-maxTimeline):] {
		t.add(h.Op(c.ID), printable(describeTreeCall(c)))
	}
	r := t.result(a.Name, variant, a.Why)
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
		ops = append(ops, text+ifSet("=%s", op.Value)+ifSet(" if %d", op.Index)+ifSet(" session %.8s", op.Session)+
			ifSet(" up to %s", op.Separator))
	}
	text := strings.Join(ops, ", ")
	if c.Request.Txn {
		text = "txn [" + text + "]"
	}
	text += ifSet(" after %d", c.Request.After) + ifSet(" with %s", c.Request.Flaw)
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
		return text + " -> " + describeEntries(a.Entries) + ifSet(" at index %d", a.Index)
	default:
		return text + " -> ok" + ifSet(" %.8s", a.Session)
	}
}

func describeEntries(entries []kvtree.Entry) string {
	var all []string
	for _, e := range entries {
		all = append(all, e.Key+ifSet("=%s", e.Value)+ifSet(" flags %d", e.Flags)+ifSet(" session %.8s", e.Session)+
			ifSet(" locks %d", e.Locks)+ifSet(" created %d", e.Create)+ifSet(" modified %d", e.Modify))
	}
	return "[" + strings.Join(all, ", ") + "]"
}

func ifSet[T comparable](format string, value T) string {
	var zero T
	if value == zero {
		return ""
	}
	return fmt.Sprintf(format, value)
}
