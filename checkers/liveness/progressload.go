package liveness

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/crash"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
)

// judgeLoad requires enough successful calls before, during and after the faults, as a rate over the time in which a
// quorum was reachable. It returns either a veto or a summary.
func judgeLoad(h *history.History, notes *history.Notes) (reason checking.Reason, why, text string) {
	whole, _ := notes.Phase(history.PhaseLoad)
	span := interval{whole.From, h.End()}
	if recovering, ok := notes.Phase(history.PhaseRecover); ok {
		span.to = min(recovering.From, lastCalled(h, recovering.From)+minRatePeriod)
	}
	floor := float64(DefaultMinRate)
	if notes.Test != nil && notes.Test.MinRate > 0 {
		floor = notes.Test.MinRate
	}
	parts := reachable(notes, span)
	e := loadBoundsOf(notes, span)
	n := successesIn(h, span, parts, e)
	if len(notes.Faults) == 0 {
		all := n.before + n.during + n.after
		reason, why = loadPeriod{interval: span, calls: all, quorate: length(parts, span), wanted: floor}.veto(h, parts)
		return reason, why, fmt.Sprintf("%s succeeded, %s a second; sunder injected no faults",
			prose.Count(all, "operation"), formatRate(float64(all)/span.length().Seconds()))
	}

	before := loadPeriod{interval: interval{span.from, e.first}, name: " before the first fault", calls: n.before}
	// The first calls meet new connections and cold caches, and a schedule does not wait for them as random faults do.
	// A short start therefore needs only minCalls. Its rate still counts as part of the whole load's.
	before.quorate = length(parts, before.interval)
	if before.quorate >= warmUp {
		before.wanted = floor
	}
	periods := []loadPeriod{{interval: span, calls: n.served, quorate: length(parts, span), wanted: floor}, before}
	// If no quorum was ever reachable during the faults, as in a power failure of the whole cluster, no call can
	// succeed. Such a run still tests durability.
	if quorate := length(parts, e.inForce); quorate > 0 {
		periods = append(periods, loadPeriod{
			interval: interval{e.first, e.last}, name: " between the first fault and the last heal", calls: n.during,
			quorate: quorate, wanted: electionShare * floor, advice: ", or use shorter faults (--hold)",
		})
	}
	periods = append(periods, loadPeriod{
		interval: interval{e.last, span.to}, name: " after the last heal", calls: n.after,
		quorate: length(parts, interval{min(n.again, span.to), span.to}), wanted: floor, advice: ", or --time-limit",
	})
	for _, p := range periods {
		if reason, why = p.veto(h, parts); why != "" {
			return reason, why, ""
		}
	}
	return "", "", fmt.Sprintf(
		"%s; %d operations succeeded before, %d during and %d after them, %s a second while a quorum could be reached",
		describeFaults(notes.Faults), n.before, n.during, n.after,
		formatRate(float64(n.served)/max(length(parts, span).Seconds(), 1e-9)))
}

// describeFaults counts the faults of a run that has passed.
func describeFaults(faults []history.Fault) string {
	var orderly, idle int
	for _, f := range faults {
		switch {
		case !f.Confirmed:
			idle++
		case f.Maintenance():
			orderly++
		}
	}

	text := prose.Count(len(faults), "fault")
	if idle == 0 {
		text += ", all confirmed"
	} else {
		text += fmt.Sprintf(", of which %d did nothing and did not count", idle)
	}
	if orderly > 0 {
		text += fmt.Sprintf(" (%d took effect, including %s)", len(faults)-idle, prose.Count(orderly, "orderly operation"))
	}
	return text
}

// lastCalled returns the start of the last call before the given time. The load ends soon after that, but the run then
// waits for pending calls, which for a lock may take seconds.
func lastCalled(h *history.History, before time.Duration) (last time.Duration) {
	for c := range h.Calls() {
		if c.Begin() >= before {
			break
		}
		last = c.Begin()
	}
	return cmp.Or(last, before)
}

// loadBounds divide a run into periods. A call is "before the faults" if it ended before the first injection began. It
// is "during the faults" if it ended after the first fault took effect and before the last heal began.
type loadBounds struct {
	first, last time.Duration
	inForce     interval
}

func loadBoundsOf(notes *history.Notes, span interval) loadBounds {
	e := loadBounds{first: span.to, last: span.from, inForce: interval{span.to, span.from}}
	for _, f := range notes.Faults {
		e.first, e.last = min(e.first, f.Began), max(e.last, f.Healed)
		if f.Confirmed {
			e.inForce = interval{min(e.inForce.from, f.InForce), max(e.inForce.to, f.Healing)}
		}
		if f.Acknowledged && len(f.Impact.Erased) > 0 { // a member that the others need is replaced only during the heal
			e.inForce.to = max(e.inForce.to, f.Healed)
		}
	}
	return e
}

// successCounts counts the successful calls before, during and after the faults, and while a quorum was reachable.
type successCounts struct {
	before, during, after, served int
	again                         time.Duration // the first success after the last heal, or [history.Never]
}

// successesIn counts the calls in span. quorate are the periods in which a quorum was reachable.
func successesIn(h *history.History, span interval, quorate []interval, e loadBounds) successCounts {
	n, notes := successCounts{again: history.Never}, h.Notes()
	for c := range h.Calls() {
		if c.Kind() != history.OK || c.Begin() >= span.to || c.Begin() < span.from ||
			notes.Lasts(c.F()) || notes.ByCanary(c) {
			continue
		}
		if within(quorate, c.End()) {
			n.served++
		}
		switch at := c.End(); {
		case at < e.first:
			n.before++
		case at <= e.last:
			if at >= e.inForce.from && at <= e.inForce.to {
				n.during++
			}
		default:
			n.after++
			n.again = min(n.again, at)
		}
	}
	return n
}

// A loadPeriod is a part of the load that must have enough successful calls.
type loadPeriod struct {
	interval
	name, advice string
	calls        int
	quorate      time.Duration // the time in which the wanted rate is required
	wanted       float64
}

// shortfall explains why the calls are too few, or returns "" if they suffice.
func (p loadPeriod) shortfall() string {
	switch rate := float64(p.calls) / max(p.quorate.Seconds(), 1e-9); {
	case p.calls == 0:
		return "no operation succeeded" + p.name
	case p.calls < minCalls:
		return fmt.Sprintf("only %s succeeded%s, and %d are needed", prose.Count(p.calls, "operation"), p.name, minCalls)
	case p.quorate >= minRatePeriod && rate < p.wanted:
		return fmt.Sprintf("only %s succeeded%s in the %.1f s in which a quorum could be reached: %s a second, and %s are "+
			"required (--min-rate)", prose.Count(p.calls, "operation"), p.name, p.quorate.Seconds(), formatRate(rate),
			formatRate(p.wanted))
	}
	return ""
}

// veto returns the shortfall of a period with its cause or its remedy. Outages are the cause if they took most of the
// time with a quorum, or if the calls would have sufficed without them.
func (p loadPeriod) veto(h *history.History, quorate []interval) (checking.Reason, string) {
	why := p.shortfall()
	if why == "" {
		return "", ""
	}
	quorate = clipped(quorate, p.interval)
	lost, outage := Measure(h).lostIn(quorate)
	all := length(quorate, p.interval)
	if 2*lost < all {
		p.calls = int(float64(p.calls) * all.Seconds() / (all - lost).Seconds())
	}
	if lost > 0 && (2*lost >= all || p.shortfall() == "") {
		return checking.Outage, fmt.Sprintf("%s, so %s%s", outage, why, prose.IfSet("; %s", remedy(h, p.interval, "")))
	}
	return checking.TestedTooLittle, why + ": " + remedy(h, p.interval, moreLoad+p.advice)
}

const moreLoad = "raise --rate or --clients"

// remedy says what to do about too few successes in a period. More load does not help if most calls fail.
func remedy(h *history.History, period interval, otherwise string) string {
	calls, errs := 0, map[string]int{}
	for c := range h.Calls() {
		if c.Begin() < period.from || c.Begin() >= period.to {
			continue
		}
		calls++
		if c.Kind() != history.OK && c.Err() != history.Mismatch {
			errs[c.Err()]++
		}
	}
	// Errors that differ only in their numbers, such as redirects, are of one kind.
	failed, kinds, example := 0, map[string]int{}, ""
	for _, text := range slices.Sorted(maps.Keys(errs)) {
		failed += errs[text]
		kinds[crash.Gist(text)] += errs[text]
		if kinds[crash.Gist(text)] > kinds[crash.Gist(example)] {
			example = text
		}
	}
	if failed < minCalls || 2*failed <= calls {
		return otherwise
	}
	return fmt.Sprintf("%d of %s failed, most often like %q; look at that error and at the node logs", failed,
		prose.Count(calls, "call"), foreign.Clip(example, prose.MaxText))
}

// minWrites is how many writes a run with faults must have acknowledged. A store that loses one write in ten keeps 30
// in a row in 4 % of runs, so fewer prove little.
const minWrites = 30

// tooFewWrites explains why a run has too few acknowledged writes, or returns "".
func tooFewWrites(h *history.History) (checking.Reason, string) {
	notes, writes, needed := h.Notes(), 0, minWrites
	for c := range h.Calls() {
		if c.Kind() == history.OK && isWrite(notes, c) {
			writes++
		}
	}
	if len(notes.Faults) == 0 {
		needed = minCalls
	}
	if writes >= needed {
		return "", ""
	}
	why := fmt.Sprintf("the run has only %s, and %d are needed to notice lost ones",
		prose.Count(writes, "acknowledged write"), needed)
	if outage := mostlyOut(h, reachable(notes, loadOf(h))); outage != "" && writes > 0 {
		return checking.Outage, outage + ", so " + why + prose.IfSet("; %s", remedy(h, interval{0, history.Never}, ""))
	}
	return checking.TestedTooLittle, why + ": " + remedy(h, interval{0, history.Never}, moreLoad+", or --time-limit")
}

// mostlyOut describes the longest outage of some periods, if outages took most of their time.
func mostlyOut(h *history.History, periods []interval) string {
	if lost, outage := Measure(h).lostIn(periods); 2*lost >= length(periods, interval{0, history.Never}) {
		return outage
	}
	return ""
}

// formatRate formats a rate with three significant digits, or as an integer from 100 on.
func formatRate(rate float64) string {
	if rate >= 100 {
		return fmt.Sprint(math.Round(rate))
	}
	return fmt.Sprintf("%.3g", rate)
}
