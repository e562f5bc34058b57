package story

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
)

// addOrigin adds the events with which a violation began, which may be long before it was seen. It returns the period
// around them, for the context of the story.
func (s *Story) addOrigin(h *history.History, f checking.Finding, p period) period {
	is := func(names ...string) bool {
		return slices.Contains(names, f.Anomaly.Name) || slices.Contains(names, f.Anomaly.Or)
	}
	switch {
	case is(checking.NoRecovery):
		return s.addOutage(h, f, p)
	case is(checking.NoRestart):
		for _, crash := range slices.Backward(h.Notes().Faults) {
			if len(f.Nodes) > 0 && crash.Since() <= f.From && slices.Contains(crash.Impact.Killed, f.Nodes[0]) {
				s.add(faultFact(crash)) // it left the files from which the node cannot start
				break
			}
		}
	case is(checking.LostWrite, checking.LostElement, checking.StaleOrLost, checking.RevertedValue):
		return s.addLoss(h, f, p)
	case is(checking.UnsavedVote, checking.DoubleVote, checking.ForgottenTerm, checking.ForgottenEntry):
		voters := votersOf(h.Notes(), f)
		if voters != nil {
			s.Headline += fmt.Sprintf(" The history shows votes by %s in that term.", prose.List(voters))
		}
		for _, e := range f.Proof {
			crash, ok := firstCrash(h.Notes(), period{from: f.From, to: e.At, nodes: []string{e.Node}})
			mayHaveVoted := voters == nil || slices.Contains(voters, e.Node)
			if ok && e.At > f.From && mayHaveVoted {
				s.add(faultFact(crash))
				s.At = max(s.At, crash.Since()) // a vote is lost after its election
			}
		}
	}
	return p
}

// votersOf returns the winner of an election whose votes are not on disk, and the nodes that logged or sent a vote for
// it. A log line that names no candidate counts too. It returns nil for other findings, and if the history shows no
// such vote: it need not record any.
func votersOf(notes *history.Notes, f checking.Finding) (voters []string) {
	withdrawn := slices.ContainsFunc(f.Proof, func(e checking.Evidence) bool { return e.Culprit })
	if f.Anomaly.Name != checking.UnsavedVote || withdrawn || len(f.Nodes) == 0 {
		return nil
	}
	winner := f.Nodes[0]
	for _, t := range notes.LoggedSteps {
		if t.What.What == history.StepVote && t.What.Term == f.Term && cmp.Or(t.What.For, winner) == winner {
			voters = append(voters, t.Node, winner)
		}
	}
	for _, m := range notes.Messages {
		if m.What.Type == history.MessageVote && m.What.Term == f.Term && m.What.To == winner {
			voters = append(voters, m.Node, winner)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(voters)))
}

// firstCrash returns the first fault of a period that killed one of its nodes. It prefers one that lost data.
func firstCrash(notes *history.Notes, p period) (crash history.Fault, ok bool) {
	involved := func(node string) bool { return slices.Contains(p.nodes, node) }
	for _, f := range notes.Faults {
		switch {
		case f.Since() > p.to || f.Healed < p.from || !slices.ContainsFunc(f.Impact.Killed, involved):
		case losesData(f):
			return f, true
		case !ok:
			crash, ok = f, true
		}
	}
	return crash, ok
}

func losesData(f history.Fault) bool { return len(f.Impact.Unsynced)+len(f.Impact.Erased) > 0 }

// writtenBack is the age at which a power failure no longer loses unsynced data.
const writtenBack = 30 * time.Second

// addLoss adds the cut behind which a node acknowledged a lost write, or the crash that followed.
func (s *Story) addLoss(h *history.History, f checking.Finding, p period) period {
	write, ok := lastWrite(h, f)
	if !ok {
		return p
	}
	notes, node := h.Notes(), write.Node()
	since := period{from: write.Begin(), to: p.to, nodes: []string{node}, seenLate: true}
	cut := slices.IndexFunc(notes.Faults, func(f history.Fault) bool {
		unreached := 0
		for _, member := range notes.MembersAt(write.End()) {
			if slices.Contains(f.Impact.Cut, history.Link{From: node, To: member}) ||
				slices.Contains(f.Impact.Cut, history.Link{From: member, To: node}) {
				unreached++
			}
		}
		return f.Since() <= write.End() && f.Healed >= write.End() && unreached > 0 &&
			2*unreached >= len(notes.MembersAt(write.End()))
	})
	crash, ok := firstCrash(notes, since)
	if ok && (cut < 0 || losesData(crash) && crash.Since() <= write.End()+writtenBack) {
		s.add(faultFact(crash))
	}
	if cut < 0 && len(notes.Claims) == 0 {
		// The node may only have forwarded the write. Without a known leader, any member may have held it.
		// Prefer a crash from the time in which the write could be unsynced.
		for _, to := range []time.Duration{min(p.to, write.End()+writtenBack), p.to} {
			if crash, ok := firstCrash(notes, period{from: since.from, to: to, nodes: notes.MembersAt(write.End())}); ok {
				s.add(faultFact(crash))
				break
			}
		}
	}
	if cut < 0 {
		// With asynchronous replication, it is enough that the node or its successor was slow or away at the time.
		for _, fault := range notes.Faults {
			if fault.Since() <= write.End() && fault.Healed >= write.End() && severity(fault.Impact, p.nodes) > unaffected {
				s.add(faultFact(fault))
				break
			}
		}
		return p
	}
	s.add(faultFact(notes.Faults[cut]))
	since.to, since.explained = min(p.to, notes.Faults[cut].Healed), true
	return since
}

// lastWrite returns the last acknowledged write of a proof before its culprit.
func lastWrite(h *history.History, f checking.Finding) (history.Call, bool) {
	for _, e := range slices.Backward(f.Proof) {
		if e.Culprit || h.Event(e.Index).Process < 0 {
			continue
		}
		c := h.Call(h.Invocation(e.Index))
		if c.Kind() == history.OK && c.End() <= f.At && !h.Notes().ReadOnly(c.F()) {
			return c, true
		}
	}
	return history.Call{}, false
}

// addOutage adds the last success of a cluster that stopped serving all calls, writes, or one kind of call.
func (s *Story) addOutage(h *history.History, f checking.Finding, p period) period {
	if len(f.Nodes) > 0 { // the finding is about single members, and has their period
		for _, e := range f.Proof {
			hung := h.Event(e.Index).F
			last, ok := lastSuccess(h, p, func(operation string) bool { return operation == hung })
			if ok && last.End() <= f.From {
				answer := h.Op(last.Index()).Return
				s.add(noted(answer.Index, answer.Node, answer.At, "answered the last successful "+quoted(hung)))
			}
		}
		return p
	}
	notes, what := h.Notes(), "call"
	last, ok := lastSuccess(h, p, func(string) bool { return true })
	if !ok {
		what = "write"
		last, ok = lastSuccess(h, p, func(operation string) bool { return !notes.ReadOnly(operation) })
	}
	if !ok {
		return p
	}
	s.From = last.End()
	s.Headline += fmt.Sprintf(" The outage began at %s.", prose.Seconds(s.From))
	s.add(noted(h.Op(last.Index()).Return.Index, last.Node(), s.From, "answered the last successful "+what))
	for _, c := range elections(notes) {
		if c.At > s.From && c.At <= p.to {
			s.add(won(c))
			break
		}
	}
	// A fault is recorded as in effect a moment after it has stopped the cluster.
	return period{from: s.From, to: min(p.to, s.From+before), nodes: []string{last.Node()}, seenLate: true}
}

// lastSuccess returns the last successful call of some operations up to the end of a period, if clients then went on
// trying in vain.
func lastSuccess(h *history.History, p period, counts func(operation string) bool) (last history.Call, ok bool) {
	notes, found := h.Notes(), false
	for c := range h.Calls() {
		switch {
		case c.Begin() > p.to || notes.Lasts(c.F()) || !counts(c.F()):
		case c.Kind() == history.OK && c.End() <= p.to && (!found || c.End() > last.End()):
			last, found, ok = c, true, false
		case found && c.Begin() > last.End()+before:
			ok = true
		}
	}
	return last, ok
}
