package liveness

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// A stall is a time in which members that had to serve did not. It is a violation unless there is a doubt.
type stall struct {
	interval
	variant, why string
	nodes        []string
	proof        []checking.Evidence
	doubt        string
	// slow says that the members may have answered after the clients' timeout. A probe waits longer, and so decides.
	slow bool
	// catchingUp says that the wait ended while a member was still catching up.
	catchingUp bool
}

// stallJudge looks for the stalls of one run.
type stallJudge struct {
	h       *history.History
	notes   *history.Notes
	excuses *excuse.Ledger
	// answers has the times of all successful calls, and writes of those that needed a quorum.
	answers, writes func() checkutil.AnswerTimes
}

func newStallJudge(h *history.History) *stallJudge {
	j := &stallJudge{h: h, notes: h.Notes(), excuses: excuse.For(h)}
	j.answers = sync.OnceValue(func() checkutil.AnswerTimes { return checkutil.AnswerTimesOf(h, nil) })
	j.writes = sync.OnceValue(func() checkutil.AnswerTimes { return checkutil.AnswerTimesOf(h, j.needsQuorum) })
	return j
}

func (j *stallJudge) needsQuorum(c history.Call) bool { return needsQuorum(j.notes, c) }

// judgeStalls extends the result of a recovery by the members that were stuck, during the run or at its end.
func judgeStalls(h *history.History, recovered checking.Result) checking.Result {
	j := newStallJudge(h)
	stalls := j.silentMembers(recovered)
	if t := j.notes.Test; t != nil && t.MajorityServes {
		periods := healthyPeriods(h)
		outages, served := j.stalledMajorities(periods)
		stalls = slices.Concat(stalls, outages, j.failedProbes(periods, outages), j.unfinishedWork(periods))
		if recovered.Verdict == checking.Valid {
			recovered = j.withCoverage(recovered, served)
		}
	}

	proven := slices.IndexFunc(stalls, func(s stall) bool { return s.doubt == "" })
	switch {
	case len(stalls) == 0:
		return recovered
	case recovered.Verdict == checking.Invalid:
		return j.naming(recovered, stalls)
	case proven >= 0:
		return stalls[proven].violation()
	case recovered.Verdict == checking.Unknown:
		return j.naming(recovered, stalls)
	}
	first := stalls[0]
	reason := checking.TestedTooLittle
	if slices.ContainsFunc(stalls, func(s stall) bool { return !s.catchingUp }) {
		reason = checkutil.OutageReason(h)
	}
	return recovered.Tally.WithUndecided(len(stalls)).
		Unknownf("%s%s; but %s", first.why, j.blockedAt(first.nodes), prose.Printable(first.doubt)).
		Because(reason)
}

func (s stall) violation() checking.Result {
	f := checking.NewFinding(checking.Anomaly{Name: checking.NoRecovery, Why: s.why}, "", s.proof...)
	f.Variant = s.variant
	f.Nodes = s.nodes
	f.From = s.from
	f.At = s.to
	return checking.Result{Verdict: checking.Invalid, Why: s.why, Ops: f.Events(), Findings: []checking.Finding{f}}
}

// naming adds to a result that is not valid for another reason which member was silent, unless all were.
func (j *stallJudge) naming(r checking.Result, stalls []stall) checking.Result {
	var silent []stall
	for _, s := range stalls {
		if s.variant == memberHangs {
			silent = append(silent, s)
		}
	}
	if len(silent) == len(j.notes.MembersAt(j.h.End())) && r.Verdict == checking.Invalid {
		return r
	}
	if len(silent) == 0 && r.Verdict == checking.Unknown {
		silent = stalls[:1]
	}
	for _, s := range silent {
		r.Why += "; " + s.why + j.blockedAt(s.nodes)
		if len(r.Findings) > 0 {
			r.Findings[0].Anomaly.Why += "; " + s.why
		}
	}
	return r
}

// blockedAt returns a remark on where most threads of the first of some nodes were blocked, or "".
func (j *stallJudge) blockedAt(nodes []string) string {
	for _, hang := range j.notes.Hangs {
		stacks := hang.What.Stacks
		if !slices.Contains(nodes, hang.Node) || len(stacks) == 0 {
			continue
		}
		if most := stacks[0]; most.Blocked {
			return fmt.Sprintf(" (%s has %d blocked in %s at %s; all stacks are in %s)", prose.Quote(hang.Node), most.Count,
				prose.Printable(most.Frames[0].Func), prose.Printable(most.Frames[0].At), history.DumpFile(hang.Node))
		}
		return fmt.Sprintf(" (stacks: %s)", history.DumpFile(hang.Node))
	}
	return ""
}

// withCoverage adds to a valid result what was tested. served is the number of healthy periods with a minority out in
// which the others committed a write.
func (j *stallJudge) withCoverage(r checking.Result, served int) checking.Result {
	var answered, incomplete int
	for _, p := range j.notes.Probes {
		switch {
		case len(p.What.Unanswered) > 0 || p.What.Unfinished != nil:
		case p.What.Unasked > 0:
			incomplete++
		default:
			answered++
		}
	}
	if answered > 0 {
		r.Why += fmt.Sprintf("; the members answered %s", prose.Count(answered, "probe"))
	}
	if incomplete > 0 {
		r.Why += fmt.Sprintf("; %s lacked a free client for some calls", prose.Count(incomplete, "probe"))
	}
	if served > 0 {
		r.Why += fmt.Sprintf("; a majority served without the others %s", prose.Times(served))
	}
	tally := *r.Tally
	tally.Checked += answered + served
	if excused := j.excuses.Take(); excused != nil {
		maps.Copy(excused, tally.Excused)
		tally.Excused = excused
	}
	r.Tally = &tally
	return r
}

// serveWithin returns the time that healthy members have to answer.
func (j *stallJudge) serveWithin() time.Duration {
	return history.ServeWithin(excuse.RecoverWithin(j.notes), j.notes.Test.Timing)
}

// A signOfLife reports whether a node is known to have run for most of a period.
type signOfLife func(node string, from, to time.Duration) bool

// doubt says why a stall may not be the target's fault, or returns "". The suspects are the members whose failure to
// run would explain it: a stuck member alone if the others served, and otherwise all that make up the quorum. A
// suspect has run, however long it waited for a CPU, if ran says so.
func (j *stallJudge) doubt(suspects []string, during interval, ran signOfLife) string {
	for _, node := range suspects {
		for _, rule := range []*excuse.Rule{excuse.OutsideFault, excuse.LostSyncedData} {
			if w, ok := j.excuses.Find(rule, node, during.from, during.to); ok {
				return w.Cause
			}
		}
	}
	if _, finished := j.notes.Phase(history.PhaseRecover); !finished && len(j.notes.CPUWaits) == 0 {
		return "the run ended before it recorded whether the machine was starved"
	}
	clientsRan := slices.ContainsFunc(j.notes.MembersAt(during.to), func(node string) bool {
		return j.answers().KeptAnswering(node, during.from, during.to)
	})
	var doubt string
	for _, node := range suspects {
		if ran == nil || !ran(node, during.from, during.to) {
			doubt = cmp.Or(doubt, j.excuses.Starves(node, during.from, during.to, clientsRan))
		}
	}
	return doubt
}

// unansweredCalls returns the first and the last of some calls as evidence.
func (j *stallJudge) unansweredCalls(first, last int) []checking.Evidence {
	evidence := func(call int) checking.Evidence {
		e := j.h.Op(call).Call
		return checkutil.Observation(e.Index, e.Node, e.At, "did not answer a "+prose.Quote(e.F))
	}
	return []checking.Evidence{evidence(first).AsCulprit(), evidence(last)}
}

// quotedList joins names for a sentence.
func quotedList(names []string) string {
	var quoted []string
	for _, name := range names {
		quoted = append(quoted, prose.Quote(name))
	}
	return prose.List(quoted)
}
