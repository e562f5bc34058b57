package coordination

import (
	"fmt"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// subject names the holder at the start of a sentence.
func (t Tenure) subject() string {
	return fmt.Sprintf("Process %d at %s", t.Process, prose.Quote(t.Node))
}

// acquired describes the start of the tenure, as evidence for a proof.
func (t Tenure) acquired() checking.Evidence {
	return checking.Evidence{
		Index: t.Index, Node: t.Node, At: t.From, Label: fmt.Sprintf("acquired, token %d", t.Token),
		Text: fmt.Sprintf("%s acquired %s at %s (token %d).", t.subject(), prose.Quote(t.Lock), prose.Seconds(t.From),
			t.Token),
	}
}

// ended describes the end of the tenure, as evidence for a proof.
func (t Tenure) ended() checking.Evidence {
	how := map[TenureEnd]string{
		Notified: "learned that it had lost it", Released: "released it", Refused: "wrote and was refused",
		Unobserved: "still wrote under it",
	}[t.Ended]
	return checking.Evidence{
		Index: t.Last, Node: t.Node, At: t.Until, Label: how,
		Text: fmt.Sprintf("%s %s at %s.", t.subject(), how, prose.Seconds(t.Until)),
	}
}

// overlapFinding reports a client that acquired a lock while another one held it.
func overlapFinding(holder, next Tenure) checking.Finding {
	why := fmt.Sprintf("%s acquired %s at %s, and %s held it until %s", next.who(), prose.Quote(holder.Lock),
		prose.Seconds(next.From), holder.who(), prose.Seconds(holder.Until))
	return checking.NewFinding(checking.Anomaly{Name: checking.DoubleHolder, Why: why}, holder.Lock,
		holder.acquired(), next.acquired().AsCulprit(), holder.ended())
}

// lateFinding reports a write that the resource accepted after the write of a later holder.
func (t Tenures) lateFinding(h *history.History, a checking.Anomaly, late lateWrite) checking.Finding {
	accepted := func(w GuardedWrite) checking.Evidence {
		return checking.Evidence{
			Index: w.Index, Node: h.Event(w.Index).Node, At: w.At, Label: fmt.Sprintf("accepted token %d", w.Token),
			Text: fmt.Sprintf("The resource accepted a write of %s (token %d) at %s.", t.All[w.Tenure].who(), w.Token,
				prose.Seconds(w.At)),
		}
	}
	return checking.NewFinding(a, late.write.Lock, t.All[late.write.Tenure].acquired(),
		t.All[late.after.Tenure].acquired(), accepted(late.after), accepted(late.write).AsCulprit())
}

// tokenFinding reports a grant whose token is not higher than that of an earlier grant.
func tokenFinding(first, next Tenure) checking.Finding {
	a := checking.Anomaly{Name: checking.LowerToken,
		Why: fmt.Sprintf("%s got token %d of %s at %s, after %s had got token %d", next.who(),
			next.Token, prose.Quote(next.Lock), prose.Seconds(next.From), first.who(), first.Token)}
	if first.Token == next.Token {
		again := next.who() + " got it, too,"
		if first.Process == next.Process {
			again = "got it again"
		}
		a = checking.Anomaly{Name: checking.DuplicateToken, Why: fmt.Sprintf("%s got token %d of %s at %s, and %s at %s",
			first.who(), first.Token, prose.Quote(first.Lock), prose.Seconds(first.From), again, prose.Seconds(next.From))}
	}
	proof := []checking.Evidence{first.acquired(), next.acquired().AsCulprit()}
	if first.Last != first.Index && first.Until < next.From {
		proof = append(proof, first.ended())
	}
	return checking.NewFinding(a, first.Lock, proof...)
}
