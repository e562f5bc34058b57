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

// silence describes the calls that a node has left unanswered since its last response.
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
func (j *stallJudge) silentMembers(recovered checking.Result) (stalls []stall) {
	h, members := j.h, j.notes.MembersAt(j.h.End())
	healed, bound := lastHeal(j.notes), excuse.RecoverWithin(j.notes)
	silences, refusals := silencesOf(h)
	for _, node := range members {
		s := silences[node]
		if s.calls == 0 || h.Call(s.last).Begin() < healed || s.heard > healed && s.calls < minUnanswered {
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
		doubt := j.doubt(suspects, during, j.writes())
		switch {
		case during.to-during.from < bound:
			doubt = fmt.Sprintf("it was not called for the whole of --recover-timeout (%s)", bound)
		case !refusals && onlyLeaderServes(h):
			doubt = cmp.Or(doubt, "no member ever refused a call, so followers may hold calls by design: make them refuse")
		case recovered.Verdict != checking.Valid && !j.othersRecovered(members, during):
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
func silencesOf(h *history.History) (byNode map[string]silence, refusals bool) {
	notes, byNode := h.Notes(), map[string]silence{}
	// Clients word their timeouts in many ways, so durations decide: an error is a response if it comes promptly. While
	// faults may delay it, it is enough that it usually does.
	healing := lastHeal(notes)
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
	for c := range h.Calls() {
		if notes.Lasts(c.F()) || c.Err() == history.OverLimit {
			continue
		}
		s := byNode[c.Node()]
		if c.Kind() == history.OK {
			byNode[c.Node()] = silence{heard: max(s.heard, c.End())}
			continue
		}
		switch end := h.Op(c.Index()).Return.At; {
		case end == history.Never:
		case c.Begin() < healing && promptness[c.Err()] > 0 || endedPromptly(h, c):
			s, refusals = silence{heard: max(s.heard, end)}, true
		case c.Begin() >= s.heard:
			s.calls, s.first, s.last = s.calls+1, cmp.Or(s.first, c.Index()), c.Index()
		}
		byNode[c.Node()] = s
	}
	return byNode, refusals
}

// endedPromptly reports whether a call ended within half of its timeout.
func endedPromptly(h *history.History, c history.Call) bool {
	t, _ := h.Test()
	timeout := cmp.Or(t.OpTimeout, time.Second)
	// Canaries have random timeouts, which are at least this long. The final calls reuse their processes.
	if final, ok := h.Notes().Phase(history.PhaseFinal); h.Notes().ByCanary(c) && (!ok || c.Begin() < final.From) {
		timeout /= 4
		if t.Timing != nil && t.Timing.Election > 0 {
			timeout = min(timeout, t.Timing.Election/3)
		}
	}
	return h.Op(c.Index()).Return.At-c.Begin() < timeout/2
}
