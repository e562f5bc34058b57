package liveness

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// progress rejects runs that prove nothing: too few operations, unconfirmed faults, an early end, or no final reads.
// Its verdict is then Unknown, and never Invalid. docs/reference/checking.md lists the conditions.
type progress struct{ checking.Options }

// DefaultMinRate is the default for the successful calls per second that are required while a quorum is reachable.
const DefaultMinRate = 50

// minCalls is how many calls must succeed before, during and after the faults, whatever the rate.
const minCalls = 10

// electionShare is the fraction of the minimum rate that is required between the first fault and the last heal. A
// reachable quorum serves only after it has elected a leader, and many faults remove the leader.
const electionShare = 0.2

// minRatePeriod is the minimum period over which a rate is meaningful.
const minRatePeriod = time.Second

// warmUp is how long a new cluster may take to reach the minimum rate. Random faults wait as long for it.
const warmUp = 5 * time.Second

func (p progress) Check(_ context.Context, h *history.History) checking.Result {
	notes, excuses := h.Notes(), excuse.For(h)
	var found vetoes
	found.add(checking.NodeExited, vetoExits(unexplainedExits(p.Options, h, excuses)))
	found.add(checking.CutShort, vetoCutShort(notes))
	found.add(checking.StoppedAtFinding, vetoFailFast(notes))

	// The other vetoes would blame the settings or the cluster for the consequences of those above.
	var text string
	if len(found) == 0 {
		found, text = judgeFinished(h, excuses)
	}
	if r, vetoed := checking.MostSerious(found); vetoed {
		if len(notes.Exits) > 0 {
			r.Attach = checking.Attach(KindExits, exitsOf(notes))
		}
		return r
	}

	// The load and the final reads are two conditions, and each fault is one more. An exit adds two: it must have a
	// reason, and its node must come back.
	return checking.NewTally(2+len(notes.Faults)+2*len(notes.Exits), "condition", excuses.Take()).Passf("%s", text)
}

// vetoes are the conditions that a run fails. All are collected, so that a harmless one hides no serious one.
type vetoes []checking.Result

func (v *vetoes) add(reason checking.Reason, why string) {
	if why != "" {
		*v = append(*v, checking.Result{Reason: reason, Why: why})
	}
}

// judgeFinished returns the vetoes of a run that reached its end, and a summary of its load.
func judgeFinished(h *history.History, excuses *excuse.Ledger) (found vetoes, text string) {
	notes := h.Notes()
	found.add(vetoIncomplete(notes))
	found.add(checking.TestedTooLittle, cmp.Or(vetoFaults(notes, excuses), vetoDegraded(notes)))
	if why := vetoUnrecovered(notes); why != "" {
		found.add(checkutil.OutageReason(h), why)
		return found, ""
	}
	if at := limitReached(h); at != history.Never {
		found.add(checking.TestedTooLittle, fmt.Sprintf("the run stopped writing at %s, because it had reached its limit: "+
			"raise max_bytes, or lower --rate or --time-limit", prose.Seconds(at)))
		return found, ""
	}

	found.add(checkutil.OutageReason(h), allFailed(h))
	reason, why, text := judgeLoad(h, notes)
	found.add(reason, why)
	for _, view := range h.ByWorkload() {
		reason, why := vetoFinalReads(view, checkutil.OutageReason(h))
		if why != "" && view != h {
			why = "workload " + prose.Quote(view.Notes().Test.Workload) + ": " + why
		}
		found.add(reason, why)
	}
	found.add(tooFewWrites(h))
	return found, text
}

const neverServed = "the cluster never served, so no calls were made: look at the node logs, or give it more time " +
	"(--launch-timeout)"

// vetoCutShort requires that the run reached its end.
func vetoCutShort(notes *history.Notes) string {
	_, loaded := notes.Phase(history.PhaseLoad)
	switch _, ended := notes.Phase(history.PhaseEnd); {
	case ended:
		return ""
	case !loaded:
		return "the run was cut short, and " + neverServed
	case hasActiveFault(notes):
		return "the run was cut short, and a fault was never healed"
	}
	return "the run was cut short: let it finish"
}

func hasActiveFault(notes *history.Notes) bool {
	return slices.ContainsFunc(notes.Faults, func(f history.Fault) bool { return f.Healed == history.Never })
}

// vetoFailFast vetoes a run that --fail-fast ended.
func vetoFailFast(notes *history.Notes) string {
	if notes.Test == nil || !notes.Test.FailFast || len(notes.Findings) == 0 {
		return ""
	}
	return "--fail-fast ended the run at its first violation, so it says little about anything else"
}

// vetoIncomplete vetoes a run that never served, does not list its nodes, left a fault active, or had none.
func vetoIncomplete(notes *history.Notes) (checking.Reason, string) {
	if _, ok := notes.Phase(history.PhaseLoad); !ok {
		return checking.NotServing, neverServed
	}
	if notes.Test != nil && len(notes.Test.Nodes) == 0 {
		return checking.MalformedHistory, "the history does not list its nodes, so some may not have been checked"
	}
	if hasActiveFault(notes) {
		return checking.Undecided, "a fault was never healed: the run did not finish"
	}
	if len(notes.Faults) == 0 && (notes.Test == nil || notes.Test.Nemesis != "none" && !notes.Test.ExternalFaults) {
		// A manual run without faults can be recognized only by its nemesis name, in both stored and new histories.
		if notes.Test != nil && strings.Contains(notes.Test.Nemesis, "by-hand") {
			return checking.TestedTooLittle, "no manual fault was injected, so the run says nothing about faults"
		}
		return checking.TestedTooLittle,
			"no fault was injected: a longer run (--time-limit) or shorter rests (--rest) leave time for some"
	}
	return "", ""
}

// vetoFaults requires that faults were confirmed. A few may report that they did nothing. More may if they
// were chosen at random, because the user did not ask for them, and a busy cluster refuses many operations.
func vetoFaults(notes *history.Notes, excuses *excuse.Ledger) string {
	if why := vetoSteps(notes, excuses); why != "" {
		return why
	}

	var unconfirmed []string
	acted, nothing, asked := 0, 0, 0
	for _, f := range notes.Faults {
		switch {
		case f.Confirmed:
			acted++
			continue
		case f.Step > 0:
			continue
		case f.Nothing:
			nothing++
			excuses.Count(excuse.IdleFault, f.Index)
		}
		if !f.Randomized {
			asked++
		}
		unconfirmed = append(unconfirmed, fmt.Sprintf("%s at %s (%s)",
			prose.Quote(f.F), prose.Seconds(f.Began), orElse(prose.Quote(f.Err), "no answer was recorded")))
	}
	if n := len(unconfirmed); n > 0 && (n > nothing || !excuse.FewIdleFaults(acted, n, asked)) {
		return fmt.Sprintf("%d of %s had no confirmed effect: %s; longer faults (--hold) and more load (--rate) are easier "+
			"to confirm", n, prose.Count(len(notes.Faults), "fault"), strings.Join(unconfirmed[:min(n, 3)], "; "))
	}
	return ""
}

// vetoSteps requires that each step of a reproducer has had its full effect in enough of its rounds.
func vetoSteps(notes *history.Notes, excuses *excuse.Ledger) string {
	rounds := map[int]int{}
	missed := map[int][]history.Fault{}
	for _, f := range notes.Faults {
		rounds[f.Step]++
		if f.Step > 0 && (!f.Confirmed || f.Lesser != "") {
			missed[f.Step] = append(missed[f.Step], f)
			excuses.Count(excuse.IdleRound, f.Index)
		}
	}

	for _, step := range slices.Sorted(maps.Keys(missed)) {
		first := missed[step][0]
		if acted := rounds[step] - len(missed[step]); !excuse.EnoughRounds(acted, rounds[step]) {
			return fmt.Sprintf("step %d (%s) acted in %d of %s: %s", step, prose.Quote(first.F), acted,
				prose.Count(rounds[step], "round"), prose.Quote(orElse(first.Lesser, first.Err)))
		}
	}
	return ""
}

// vetoDegraded requires at least one fault with its full effect in each family that was requested by name. Faults that
// the random scheduler chose are exempt.
func vetoDegraded(notes *history.Notes) string {
	lesser, real := make(map[string]string), make(map[string]bool)
	for _, f := range notes.Faults {
		family, _, _ := strings.Cut(f.F, ":")
		switch {
		case f.Lesser != "" && f.Randomized:
		case f.Lesser != "":
			lesser[family] = f.Lesser
		case f.Confirmed:
			real[family] = true
		}
	}
	for _, family := range slices.Sorted(maps.Keys(lesser)) {
		if !real[family] {
			return fmt.Sprintf("no %s fault had its full effect: %s; more load (--rate) helps",
				prose.Quote(family), prose.Quote(lesser[family]))
		}
	}
	return ""
}

func vetoExits(exits []history.Observed[history.Exit]) string {
	if len(exits) == 0 {
		return ""
	}
	e := exits[0]
	why := fmt.Sprintf("%s exited unexpectedly at %s", prose.Quote(e.Node), prose.Seconds(e.At))
	if n := len(e.What.Log); n > 0 {
		return why + ": its last log line is " + prose.LogLine(e.What.Log[n-1])
	}
	return why + ": look at its log"
}

// vetoUnrecovered requires that the run finished on a recovered cluster.
func vetoUnrecovered(notes *history.Notes) string {
	if _, ok := checkutil.FinalPhase(notes); !ok {
		why := "the cluster did not recover after the last heal, or the run ended first"
		if r := notes.Recovery; r != nil && r.Why != "" {
			why += ": " + prose.Quote(r.Why)
		}
		return why
	}
	return ""
}

// limitReached returns when the first write was withheld as [history.OverLimit], or [history.Never].
func limitReached(h *history.History) time.Duration {
	for c := range h.Calls() {
		if c.Kind() == history.Fail && c.Err() == history.OverLimit {
			return c.Begin()
		}
	}
	return history.Never
}

// allFailed names the most frequent error of a run in which no call succeeded: more load would not help it.
func allFailed(h *history.History) string {
	times, most, failed := make(map[string]int), "", 0
	for c := range h.Calls() {
		if c.Kind() == history.OK {
			return ""
		}
		if err := c.Err(); err != "" {
			failed++
			times[err]++
			if times[err] > times[most] {
				most = err
			}
		}
	}
	if failed < minCalls {
		return ""
	}
	return fmt.Sprintf("no operation succeeded; %d of %s ended with %s",
		times[most], prose.Count(failed, "call"), prose.Quote(most))
}

// vetoFinalReads requires that every final read succeeded at every member, or at one if only the leader serves.
// outage is the reason to give if one did not.
func vetoFinalReads(h *history.History, outage checking.Reason) (checking.Reason, string) {
	notes := h.Notes()
	final, _ := notes.Phase(history.PhaseFinal)
	type call struct{ node, f, key string }
	const whichever = "any member"
	done := make(map[call]int) // successes of each attempted call
	lastError := make(map[call]string)
	written := make(map[string]bool)
	var order []call
	anyMember := notes.Last != nil && notes.Last.AnyMember
	for c := range h.Calls() {
		if c.Kind() != history.Fail && !notes.ReadOnly(c.F()) {
			written[c.Key()] = true
		}
		if c.Begin() < final.From {
			continue
		}
		one := call{c.Node(), c.F(), c.Key()}
		if anyMember {
			one.node = whichever
		}
		if _, known := done[one]; !known {
			order = append(order, one)
		}
		n := done[one]
		switch {
		case c.Kind() == history.OK:
			n++
		case c.Key() != "" && !anyMember: // an earlier success was part of the wait for the key to expire
			n = 0
		}
		done[one] = n
		lastError[one] = cmp.Or(c.Err(), lastError[one])
	}
	nodes := notes.MembersAt(final.From)
	if notes.Last != nil && len(notes.Last.By) > 0 {
		nodes = notes.Last.By
	}
	if anyMember {
		nodes = []string{whichever}
	}
	asked := make(map[call]int) // how often each member must answer each call
	if notes.Last != nil {
		for _, c := range notes.Last.Calls {
			asked[call{"", c.F, c.Key}]++ // transactions have no key
		}
	} else {
		for _, c := range order {
			asked[call{"", c.f, c.key}] = 1
		}
	}
	if notes.Last != nil && notes.Last.Nothing {
		return "", ""
	}
	if len(asked) == 0 {
		return checking.TestedTooLittle, "nothing was read at the end, so lost data would not have been noticed"
	}
	seen := false
	byName := func(a, b call) int { return strings.Compare(a.f+" "+a.key, b.f+" "+b.key) }
	untried := "" // a client stops at a call that keeps failing, and that call says more than those after it
	for _, c := range slices.SortedFunc(maps.Keys(asked), byName) {
		seen = seen || written[c.key]
		for _, node := range nodes {
			switch n, tried := done[call{node, c.f, c.key}]; {
			case !tried:
				untried = cmp.Or(untried,
					fmt.Sprintf("at the end, %s of %s was not tried at %s", prose.Quote(c.f), prose.Key(c.key), node))
			case n == 0:
				why := fmt.Sprintf("at the end, %s of %s never succeeded at %s", prose.Quote(c.f), prose.Key(c.key), node)
				if everyMember := !anyMember && (notes.Last == nil || len(notes.Last.By) == 0); everyMember {
					why += ": every member must answer or forward the final reads, unless its target file says serves: leader"
				}
				if err := lastError[call{node, c.f, c.key}]; err != "" {
					why += "; its last error was " + prose.Quote(err)
				}
				return outage, why
			case n < asked[c]:
				return outage, fmt.Sprintf("at the end, %s of %s succeeded only %s at %s, instead of %s", prose.Quote(c.f),
					prose.Key(c.key), prose.Times(n), node, prose.Times(asked[c]))
			}
		}
	}
	if untried != "" {
		return outage, untried
	}
	if !seen {
		return checking.TestedTooLittle, "of the keys that were read at the end, none was ever written"
	}
	return "", ""
}

func orElse(s, otherwise string) string {
	if s == "" || s == `""` {
		return otherwise
	}
	return s
}
