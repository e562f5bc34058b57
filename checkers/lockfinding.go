package checkers

import (
	"fmt"

	"github.com/sunder-dev/sunder/harness/history"
)

// subject names the holder at the start of a sentence.
func (t Tenure) subject() string { return fmt.Sprintf("Process %d at %s", t.Process, quoted(t.Node)) }

// acquired describes the start of the tenure, as evidence for a proof.
func (t Tenure) acquired() Evidence {
	return Evidence{
		Index: t.Index, Node: t.Node, At: t.From, Label: fmt.Sprintf("acquired, token %d", t.Token),
		Text: fmt.Sprintf("%s acquired %s at %s (token %d).", t.subject(), quoted(t.Lock), seconds(t.From), t.Token),
	}
}

// ended describes the end of the tenure, as evidence for a proof.
func (t Tenure) ended() Evidence {
	how := map[Ending]string{
		Told: "learned that it had lost it", Released: "released it", Refused: "wrote and was refused",
		NotHeardOf: "still wrote under it",
	}[t.Ended]
	return Evidence{
		Index: t.Last, Node: t.Node, At: t.Until, Label: how,
		Text: fmt.Sprintf("%s %s at %s.", t.subject(), how, seconds(t.Until)),
	}
}

// overlapFinding reports a client that acquired a lock while another one held it.
func overlapFinding(holder, next Tenure) Finding {
	why := fmt.Sprintf("%s acquired %s at %s, and %s held it until %s", next.who(), quoted(holder.Lock),
		seconds(next.From), holder.who(), seconds(holder.Until))
	return newFinding(Anomaly{Name: DoubleHolder, Why: why}, holder.Lock,
		holder.acquired(), next.acquired().blamed(), holder.ended())
}

// lateFinding reports a write that the resource accepted after the write of a later holder.
func (t Tenures) lateFinding(h *history.History, a Anomaly, late lateWrite) Finding {
	accepted := func(w GuardedWrite) Evidence {
		return Evidence{
			Index: w.Index, Node: h.Event(w.Index).Node, At: w.At, Label: fmt.Sprintf("accepted token %d", w.Token),
			Text: fmt.Sprintf("The resource accepted a write of %s (token %d) at %s.", t.All[w.Tenure].who(), w.Token,
				seconds(w.At)),
		}
	}
	return newFinding(a, late.write.Lock, t.All[late.write.Tenure].acquired(), t.All[late.after.Tenure].acquired(),
		accepted(late.after), accepted(late.write).blamed())
}

// tokenFinding reports a grant whose token is not higher than that of an earlier grant.
func tokenFinding(first, next Tenure) Finding {
	a := Anomaly{Name: LowerToken, Why: fmt.Sprintf("%s got token %d of %s at %s, after %s had got token %d", next.who(),
		next.Token, quoted(next.Lock), seconds(next.From), first.who(), first.Token)}
	if first.Token == next.Token {
		again := next.who() + " got it, too,"
		if first.Process == next.Process {
			again = "got it again"
		}
		a = Anomaly{Name: DuplicateToken, Why: fmt.Sprintf("%s got token %d of %s at %s, and %s at %s", first.who(),
			first.Token, quoted(first.Lock), seconds(first.From), again, seconds(next.From))}
	}
	proof := []Evidence{first.acquired(), next.acquired().blamed()}
	if first.Last != first.Index && first.Until < next.From {
		proof = append(proof, first.ended())
	}
	return newFinding(a, first.Lock, proof...)
}
