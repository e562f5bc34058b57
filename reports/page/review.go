package page

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/liveness"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports/internal/impact"
	"github.com/sunder-dev/sunder/reports/internal/leadership"
	"github.com/sunder-dev/sunder/reports/view"
)

// answer is an entry of the design review: an operator's question, and the observations that answer it.
type answer struct {
	Question, Answer string
	// Look flags the entry for attention. It does not affect the verdict.
	Look bool
	// From and To locate the observation in the run; both are 0 if it has no location.
	From, To time.Duration
}

// review answers operators' questions from the history alone.
func review(h *history.History, test history.Test, service *liveness.Service, results []checking.Result) []answer {
	load, ok := h.Notes().Phase(history.PhaseLoad)
	if !ok {
		load = history.Span{To: h.End()}
	}
	v := observed{
		h: h, notes: h.Notes(), test: test, faults: h.Notes().Faults, reigns: reigns(h), load: load,
		led: make(map[string][]leadership.Reign), service: service, served: service.Availability(),
	}
	for _, r := range v.reigns {
		v.led[r.Node] = append(v.led[r.Node], r)
	}
	var answers []answer
	for _, ask := range []func() (answer, bool){
		v.quorum, v.timing, v.stability, v.detection, v.followers, v.minority, v.recovery, v.longestOutage,
	} {
		if a, ok := ask(); ok {
			answers = append(answers, a)
		}
	}
	results = slices.DeleteFunc(slices.Clone(results), func(r checking.Result) bool {
		return r.Unchecked || !r.FindsLostWrites
	})
	if len(results) > 0 {
		answers = append(answers, v.survival(results))
	}
	return answers
}

// observed is the input of a review.
type observed struct {
	h      *history.History
	notes  *history.Notes
	test   history.Test
	faults []history.Fault
	reigns []leadership.Reign
	led    map[string][]leadership.Reign // by node
	load   history.Span

	service *liveness.Service
	served  liveness.Availability
}

func (v observed) quorum() (answer, bool) {
	n := len(v.test.Nodes)
	if n == 0 || v.test.Bug != "" || v.test.Caveat != "" {
		return answer{}, false // the system may not use majority quorums
	}
	a := answer{
		Question: "How large is a quorum?",
		Answer:   fmt.Sprintf("If it is a majority, %d of %d nodes; %d may fail.", n/2+1, n, (n-1)/2),
	}
	if n%2 == 0 {
		a.Look = true
		a.Answer += fmt.Sprintf(" The number is even: %d nodes would tolerate as many failures.", n-1)
	}
	if removals := impact.Removals(v.notes); len(removals) > 0 {
		first := removals[0]
		a.Look = true
		a.From = first.From
		a.To = min(first.To, v.h.End())
		a.Answer += fmt.Sprintf(" But the cluster itself removed a voter %s, first %s at %s, and then needed a majority of "+
			"the rest.", prose.Count(len(removals), "time"), first.Node, view.At(first.From))
	}
	return a, true
}

// timing compares the heartbeat interval, the election timeout and the write latency, which approximates the broadcast
// time (Raft §5.6: broadcast time << election timeout).
func (v observed) timing() (answer, bool) {
	if v.test.Timing == nil || v.test.Timing.Heartbeat <= 0 || v.test.Timing.Election <= 0 {
		return answer{}, false
	}
	set := *v.test.Timing
	beats := float64(set.Election) / float64(set.Heartbeat)
	a := answer{Question: "Is the election timeout long enough?", Look: beats < 3}
	a.Answer = fmt.Sprintf("Heartbeats are sent every %s. The election timeout is %s, or %.1f heartbeats.",
		set.Heartbeat, set.Election, beats)
	var durations []time.Duration
	for op := range v.h.Calls() {
		if op.Kind() == history.OK && !v.reads(op.F()) {
			durations = append(durations, op.End()-op.Begin())
		}
	}
	if len(durations) > 0 {
		change := median(durations)
		a.Answer += fmt.Sprintf(" The median write took %s, which fits %.0f times into the election timeout.",
			change.Round(10*time.Microsecond), float64(set.Election)/float64(max(change, 1)))
		a.Look = a.Look || set.Election < 10*change
	}
	return a, true
}

// reads reports whether an operation is read-only.
func (v observed) reads(f string) bool { return v.notes.ReadOnly(f) }

// timeouts formats a duration as a multiple of the election timeout, if that is known.
func (v observed) timeouts(d time.Duration) string {
	if v.test.Timing == nil || v.test.Timing.Election <= 0 {
		return ""
	}
	return fmt.Sprintf(" (%.1f election timeouts)", float64(d)/float64(v.test.Timing.Election))
}

// stability counts elections, and flags those that no fault explains.
func (v observed) stability() (answer, bool) {
	highest, elections, rejoined := uint64(0), 0, 0
	var calm []time.Duration
	end := v.h.End()
	if final, ok := v.notes.Phase(history.PhaseFinal); ok { // from then on, the harness lets each member lead
		end = final.From
	}
	settled := make([]time.Duration, len(v.faults))
	for i, f := range v.faults {
		settled[i] = v.service.Settled(f)
	}
	for _, r := range v.reigns {
		if r.Term <= highest {
			continue
		}
		first := highest == 0
		highest = r.Term
		if first || r.From < v.load.From || r.From > end {
			continue
		}
		elections++
		begun := sort.Search(len(v.faults), func(i int) bool { return v.faults[i].Began > r.From })
		switch {
		case slices.ContainsFunc(v.faults[:begun], func(f history.Fault) bool { return r.From <= f.Healed }):
		case slices.ContainsFunc(settled[:begun], func(at time.Duration) bool { return r.From <= at }):
			rejoined++
		default:
			calm = append(calm, r.From)
		}
	}
	minutes := (end - v.load.From).Minutes()
	if len(v.reigns) == 0 || minutes <= 0 {
		return answer{}, false
	}
	a := answer{
		Question: "How stable are leaders?",
		Answer: fmt.Sprintf("%s under load (%.1f per minute)", prose.Count(elections, "election"),
			float64(elections)/minutes),
	}
	switch {
	case elections == 0:
		a.Answer += "."
	case len(calm) == 0 && rejoined == 0:
		a.Answer += "; all during faults or transfers."
	case len(calm) == 0:
		a.Answer += fmt.Sprintf("; %d of them as members returned after a heal, and any others during faults.", rejoined)
	default:
		a.Answer += fmt.Sprintf("; %d of them followed no fault.", len(calm))
	}
	if len(calm) > 0 {
		a.Look, a.From, a.To = true, calm[0]-time.Second, calm[0]+time.Second
	}
	return a, true
}

// leads reports whether a node believed itself to be the leader at the given time.
func (v observed) leads(node string, at time.Duration) bool {
	led := v.led[node] // sorted by time
	i, _ := slices.BinarySearchFunc(led, at, func(r leadership.Reign, t time.Duration) int {
		if r.To <= t {
			return -1
		}
		return 1
	})
	return i < len(led) && led[i].From <= at
}

// hit returns the nodes that a confirmed fault killed, paused or cut off from the majority.
func (v observed) hit(f history.Fault) []string {
	if !f.Confirmed {
		return nil
	}
	if len(f.Impact.Cut) == 0 {
		return f.Impact.Down
	}
	members := v.notes.MembersAt(f.Began)
	return slices.DeleteFunc(slices.Clone(members), func(n string) bool { return !f.Impact.CutOff(n, members) })
}

// detection reports the failover time.
func (v observed) detection() (answer, bool) {
	all := v.service.Failovers()
	if len(all) == 0 || all[0].NewLeader.N == 0 {
		return answer{}, false
	}
	a, elapsed := answer{Question: "How long does a failover take?"}, all[0].NewLeader
	if elapsed.N == all[0].Unfinished {
		a.Look, a.Answer = true, "The leader stopped "+prose.Count(elapsed.N, "time")+", and no new leader was elected."
		return a, true
	}
	a.Answer = fmt.Sprintf("%s took %s (median), %s at most%s",
		prose.Count(elapsed.N, "failover"), milli(elapsed.Median), milli(elapsed.Most), v.timeouts(elapsed.Most))
	if caveat := liveness.TimingCaveat(v.test); caveat != "" {
		a.Answer += ", " + caveat
	}
	a.Answer += "."
	if n := all[0].Unfinished; n > 0 {
		a.Look = true
		a.Answer += fmt.Sprintf(" In %d of them no new leader was elected, so the time is a lower bound.", n)
	}
	a.From, a.To = elapsed.MostFrom-time.Second/2, elapsed.MostFrom+elapsed.Most+time.Second/2
	return a, true
}

func milli(d time.Duration) string { return d.Round(time.Millisecond).String() }

// followers counts the outcomes of writes that were sent to followers.
func (v observed) followers() (answer, bool) {
	if len(v.reigns) == 0 || len(v.test.Nodes) < 2 {
		return answer{}, false
	}
	served, refused, doubt := 0, 0, 0
	others := func(op history.Call) bool { // whether another node led at the time
		return slices.ContainsFunc(v.test.Nodes, func(n string) bool { return n != op.Node() && v.leads(n, op.Begin()) })
	}
	for op := range v.h.Calls() {
		if v.reads(op.F()) || op.Begin() < v.load.From || v.leads(op.Node(), op.Begin()) || !others(op) {
			continue
		}
		switch op.Kind() {
		case history.OK:
			served++
		case history.Fail:
			refused++
		default:
			doubt++
		}
	}
	return answer{Question: "What do followers do with writes?", Answer: fmt.Sprintf(
		"Of the writes sent to followers, %d succeeded, %d were refused (including mismatches), and %d are indeterminate.",
		served,
		refused,
		doubt,
	)}, true
}

// minority counts the calls that succeeded on a node which was cut off from the majority.
func (v observed) minority() (answer, bool) {
	type stretch struct {
		nodes    []string
		from, to time.Duration
	}
	var stretches []stretch
	for _, f := range v.faults {
		if len(f.Impact.Cut) == 0 {
			continue
		}
		if nodes := v.hit(f); len(nodes) > 0 {
			stretches = append(stretches, stretch{nodes, f.InForce, f.Healing})
		}
	}
	if len(stretches) == 0 {
		return answer{}, false
	}
	answered := make(map[string]int)
	total := 0
	a := answer{Question: "Does a minority serve clients?"}
	slices.SortFunc(stretches, func(a, b stretch) int { return cmp.Compare(a.from, b.from) })
	var open []stretch // partitions that are active when the call begins
	next := 0
	for op := range v.h.Calls() {
		for ; next < len(stretches) && stretches[next].from <= op.Begin(); next++ {
			open = append(open, stretches[next])
		}
		open = slices.DeleteFunc(open, func(s stretch) bool { return s.to <= op.Begin() })
		if op.Kind() != history.OK {
			continue
		}
		for _, s := range open {
			if op.End() < s.to && slices.Contains(s.nodes, op.Node()) {
				if total == 0 {
					a.From, a.To = op.Begin()-100*time.Millisecond, op.End()+100*time.Millisecond
				}
				answered[op.F()]++
				total++
				break
			}
		}
	}
	a.Answer = fmt.Sprintf("Nodes were cut off from a majority %s; ", prose.Count(len(stretches), "time"))
	if total == 0 {
		a.Answer += "no call to them succeeded in that time."
		return a, true
	}
	a.Look = true
	a.Answer += fmt.Sprintf("%s to them succeeded in that time: %s.", prose.Count(total, "call"), listed(answered))
	return a, true
}

func listed(counts map[string]int) string {
	var words []string
	for _, f := range sortedKeys(counts) {
		words = append(words, fmt.Sprintf("%d %s", counts[f], f))
	}
	return strings.Join(words, ", ")
}

// recovery reports the time from a heal until every member served again.
func (v observed) recovery() (answer, bool) {
	heals := 0
	for _, f := range v.faults {
		if f.Confirmed && f.Healed != history.Never {
			heals++
		}
	}
	s := v.served.AfterHeal
	a := answer{Question: "How soon does every member serve after a heal?", Look: s.N < heals}
	if s.N > 0 {
		a.From, a.To = s.MostFrom-time.Second/2, s.MostFrom+s.Most+time.Second/2
		a.Answer = fmt.Sprintf("After %s, within %s (median), %s at most. ",
			prose.Count(s.N, "heal"), milli(s.Median), milli(s.Most))
	}
	if a.Look {
		a.Answer += fmt.Sprintf("After %s, the next fault or the end of the load came first.", prose.Count(heals-s.N, "heal"))
	}
	a.Answer = strings.TrimSpace(a.Answer)
	return a, heals > 0
}

// longestOutage reports the longest period without a successful write.
func (v observed) longestOutage() (answer, bool) {
	o := v.served.Outage
	text := fmt.Sprintf("%s, starting at %s.", view.Capital(o.Duration()), view.At(o.From))
	if s := v.served.AfterFault; s.N > 0 {
		text += fmt.Sprintf(
			" Over %s, maintenance included, the next write succeeded %s (median) after the fault began, %s at most.",
			prose.Count(s.N, "fault"), milli(s.Median), milli(s.Most))
	}
	return answer{Question: "How long was the longest outage?", Answer: text, From: o.From, To: o.To()}, o.Length > 0
}

// survival reports whether acknowledged writes survived, according to the checkers that find lost ones.
func (v observed) survival(results []checking.Result) answer {
	writes, reads := 0, 0
	at := make(map[string]bool) // nodes
	final := history.Never
	if s, ok := v.h.Notes().Phase(history.PhaseFinal); ok {
		final = s.From
	}
	for op := range v.h.Calls() {
		switch {
		case op.Kind() != history.OK:
		case op.Begin() >= final: // the final phase only reads
			reads++
			at[op.Node()] = true
		case !v.reads(op.F()):
			writes++
		}
	}
	a := answer{
		Question: "Did acknowledged writes survive?",
		Look:     true,
		Answer:   prose.Count(writes, "write") + " acknowledged. ",
	}
	verdict := checking.Worst(results)
	if reads == 0 && verdict != checking.Invalid {
		a.Answer += "There were no final reads, so the last writes were not checked."
		return a
	}
	a.Answer += fmt.Sprintf("%s at the end, from %d of %s. ",
		prose.Count(reads, "read"), len(at), prose.Count(len(v.test.Nodes), "node"))
	switch verdict {
	case checking.Valid:
		a.Look = false
		a.Answer += "All reads are consistent with the writes."
	case checking.Invalid:
		a.Answer += "Some reads contradict the writes: see the violation."
	default:
		a.Answer += "The checker could not decide whether the reads match the writes."
	}
	return a
}

func median(times []time.Duration) time.Duration {
	if len(times) == 0 {
		return 0
	}
	times = slices.Sorted(slices.Values(times))
	return times[len(times)/2]
}
