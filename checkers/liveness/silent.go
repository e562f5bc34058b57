package liveness

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// silence describes the calls that a node has left unanswered since its last response. Each of them began at or after
// heard, so a call that the node may have answered never counts against it.
type silence struct {
	heard       time.Duration // the end of the last call that it answered or refused
	calls       int
	first, last int // the indices of two of them
}

// minUnanswered is how many calls in a row must time out at a node that has responded since the last heal.
const minUnanswered = 3

// memberHangs is the variant of a member that answers nothing at the end of a run.
const memberHangs = "member-hangs"

// silentMembers returns the members that neither answer nor refuse calls after the last heal. The final reads do not
// show that where only the leader serves, and a status may come from a thread that does not hang.
//
// A silence is a violation only if the member was called for the whole recovery timeout after the last heal, and no
// excuse or failed recovery of the whole cluster explains it. Otherwise it gets a doubt, which makes it unknown.
func (j *stallJudge) silentMembers(recovered checking.Result) (stalls []stall) {
	h := j.h
	members := j.notes.MembersAt(h.End())
	healed := lastHeal(j.notes)
	bound := excuse.RecoverWithin(j.notes)
	silences, refusals := silencesOf(h)
	for _, node := range members {
		s := silences[node]
		notAsked := s.calls == 0 || h.Call(s.last).Begin() < healed
		answeredLately := s.heard > healed && s.calls < minUnanswered
		if notAsked || answeredLately {
			continue
		}

		first, last := h.Op(s.first), h.Op(s.last)
		during := interval{max(healed, first.Call.At), last.Return.At}
		why := fmt.Sprintf("%s answers nothing from %s on: %s timed out, up to %s after the last heal (%s)",
			prose.Quote(node), prose.Seconds(s.heard), prose.Count(s.calls, "call"), prose.Seconds(during.to-healed),
			prose.Seconds(healed))

		othersServe := slices.ContainsFunc(members, func(other string) bool {
			return j.answers().Answered(other, during.from, during.to)
		})
		suspects := []string{node}
		if !othersServe {
			suspects = members
		}
		// Unless the others commit, members that run may still be too slow to win an election.
		othersCommit := j.othersRecovered(members, during)
		doubt := j.doubt(suspects, during, func(node string, from, to time.Duration) bool {
			return j.writes().KeptAnswering(node, from, to) || othersCommit && j.excuses.Active(node, from, to)
		})
		switch {
		case during.to-during.from < bound:
			doubt = fmt.Sprintf("it was not called for the whole of --recover-timeout (%s)", bound)
		case !refusals && onlyLeaderServes(h):
			doubt = cmp.Or(doubt, "no member ever refused a call, so followers may hold calls by design: make them refuse")
		case recovered.Verdict != checking.Valid && !othersCommit:
			doubt = cmp.Or(doubt, "the rest of the cluster did not recover either")
		}
		stalls = append(stalls, stall{
			interval: interval{s.heard, first.Call.At}, variant: memberHangs, why: why, nodes: []string{node},
			proof: j.unansweredCalls(s.first, s.last), doubt: doubt,
		})
	}
	return stalls
}

// othersRecovered reports whether a silent member had a whole cluster to rely on for the recovery timeout: no node has
// exited, and some member has acknowledged a write that long before the end of the silence.
func (j *stallJudge) othersRecovered(members []string, silence interval) bool {
	return len(j.notes.Exits) == 0 && slices.ContainsFunc(members, func(node string) bool {
		return j.writes().Answered(node, silence.from, silence.to-excuse.RecoverWithin(j.notes))
	})
}

func onlyLeaderServes(h *history.History) bool {
	last := h.ByWorkload()[0].Notes().Last
	return last != nil && last.AnyMember
}

// silencesOf returns the silence of each node, and whether any node ever refused a call.
//
// A success or a refusal ends a node's silence, and a timeout extends it. Clients word their timeouts in many ways, so
// durations tell the two errors apart: an error is a refusal if it comes promptly. Before the last heal, a fault may
// delay a refusal, so it is enough that the same error usually comes promptly.
func silencesOf(h *history.History) (byNode map[string]silence, refusals bool) {
	notes := h.Notes()
	healed := lastHeal(notes)
	promptness := promptnessOf(h)

	byNode = map[string]silence{}
	for c := range h.Calls() {
		if notes.Lasts(c.F()) || c.Err() == history.OverLimit { // it waits on purpose, or was never sent
			continue
		}
		s := byNode[c.Node()]
		if c.Kind() == history.OK {
			byNode[c.Node()] = silence{heard: max(s.heard, c.End())}
			continue
		}

		end := h.Op(c.Index()).Return.At
		delayedRefusal := c.Begin() < healed && promptness[c.Err()] > 0
		switch {
		case end == history.Never: // the history ended first
		case delayedRefusal || endedPromptly(h, c):
			s = silence{heard: max(s.heard, end)}
			refusals = true
		case c.Begin() >= s.heard:
			s.calls++
			s.first = cmp.Or(s.first, c.Index())
			s.last = c.Index()
		}
		byNode[c.Node()] = s
	}
	return byNode, refusals
}

// promptnessOf returns, for each error, how many more of its calls ended promptly than late.
func promptnessOf(h *history.History) map[string]int {
	notes := h.Notes()
	promptness := map[string]int{}
	for c := range h.Calls() {
		switch {
		case c.Kind() == history.OK || notes.Lasts(c.F()):
		case endedPromptly(h, c):
			promptness[c.Err()]++
		default:
			promptness[c.Err()]--
		}
	}
	return promptness
}

// endedPromptly reports whether a call ended within half of its timeout.
func endedPromptly(h *history.History, c history.Call) bool {
	t, _ := h.Test()
	timeout := cmp.Or(t.OpTimeout, time.Second)
	// Canaries have random timeouts, which are at least this long. The final calls reuse their processes.
	final, reached := h.Notes().Phase(history.PhaseFinal)
	beforeFinal := !reached || c.Begin() < final.From
	if beforeFinal && h.Notes().ByCanary(c) {
		timeout /= 4
		if t.Timing != nil && t.Timing.Election > 0 {
			timeout = min(timeout, t.Timing.Election/3)
		}
	}
	return h.Op(c.Index()).Return.At-c.Begin() < timeout/2
}
