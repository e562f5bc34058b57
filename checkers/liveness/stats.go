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
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
)

// stats counts the outcomes of each operation. An operation that never succeeded was not tested, and one that never
// succeeded during a fault was not tested under faults. Both make the verdict Unknown.
type stats struct{}

// KindCounts attaches counts and latencies for each operation: map[string]Counts.
const KindCounts = "counts"

// Counts are the outcomes of one operation's calls, and the latencies of the successful ones.
type Counts struct {
	OK   int           `json:"ok"`
	Fail int           `json:"fail"`
	Info int           `json:"info"`
	P50  time.Duration `json:"p50_ns"`
	P99  time.Duration `json:"p99_ns"`
	Max  time.Duration `json:"max_ns"`
	// Mismatch counts the calls in Fail that were compare-and-sets which found another value.
	Mismatch int `json:"mismatch,omitempty"`
}

func (stats) Check(_ context.Context, h *history.History) checking.Result {
	notes := h.Notes()
	counts := make(map[string]Counts)
	durations := make(map[string][]time.Duration)
	if notes.Test != nil {
		for _, f := range notes.Test.Operations {
			counts[f] = Counts{}
		}
	}
	if len(counts) == 0 && h.Len() == 0 {
		return checking.Result{
			Reason: checking.TestedTooLittle, Why: "there are no operations", Attach: checking.Attach(KindCounts, counts),
		}
	}
	var broken []interval
	for _, f := range notes.Faults {
		if f.Confirmed {
			broken = append(broken, interval{f.InForce, min(f.Healing, h.End())})
		}
	}
	broken = merged(broken)
	// If faults never leave a quorum for long, as with a single node, no success can be required.
	whole := interval{0, h.End()}
	quorate := reachable(notes, whole)
	var couldServe []interval
	for _, b := range broken {
		couldServe = append(couldServe, clipped(quorate, b)...)
	}
	could := length(couldServe, whole)
	under := make(map[string]bool)          // operations that succeeded during a fault
	errs := make(map[string]map[string]int) // by operation: the count of each error
	for c := range h.Calls() {
		n := counts[c.F()]
		switch c.Kind() {
		case history.OK:
			n.OK++
			durations[c.F()] = append(durations[c.F()], c.End()-c.Begin())
			if within(broken, c.Begin()) || within(broken, c.End()) {
				under[c.F()] = true
			}
		case history.Fail:
			n.Fail++
			if c.Err() == history.Mismatch {
				n.Mismatch++
			}
		default:
			n.Info++
		}
		counts[c.F()] = n
		if c.Kind() != history.OK {
			if errs[c.F()] == nil {
				errs[c.F()] = make(map[string]int)
			}
			errs[c.F()][c.Err()]++
		}
	}
	all := 0
	for _, c := range counts {
		all += c.OK + c.Fail + c.Info
	}
	// Workloads after the first have few clients. Their own checkers decide whether they tested anything.
	secondary := func(f string) bool {
		return notes.Test != nil && len(notes.Test.Workloads) > 1 && !slices.Contains(notes.Test.Workloads[0].Operations, f)
	}
	var never, seldom, calm, untested, words []string
	answer := ""            // the commonest error of one operation that never succeeded
	refused := false        // one of those had too many errors for bad luck
	rare, undecided := 0, 0 // calls
	for _, f := range slices.Sorted(maps.Keys(counts)) {
		c := counts[f]
		calls := c.OK + c.Fail + c.Info
		if t := durations[f]; len(t) > 0 {
			slices.Sort(t)
			c.P50, c.P99, c.Max = t[len(t)/2], t[len(t)*99/100], t[len(t)-1]
			counts[f] = c
			switch {
			case could < minRatePeriod || under[f]:
			case excuse.IsRare(calls, all, !secondary(f)):
				untested = append(untested, prose.Quote(f))
				rare += calls
			default:
				calm = append(calm, prose.Quote(f))
				undecided += calls
			}
		} else if secondary(f) && c.Fail+c.Info < minCalls {
			seldom = append(seldom, prose.Quote(f))
			rare += calls
		} else {
			never = append(never, prose.Quote(f))
			undecided += calls
			refused = refused || c.Fail+c.Info-c.Mismatch-errs[f][history.Taken] >= manyErrors
			answer = cmp.Or(answer, mostFrequentError(f, errs[f]))
		}
		answered := fmt.Sprintf("%d ok", c.OK)
		if c.Mismatch > 0 {
			answered += fmt.Sprintf(", %d mismatch", c.Mismatch)
		}
		words = append(words, fmt.Sprintf("%s %s, %d fail, %d info", prose.Quote(f), answered, c.Fail-c.Mismatch, c.Info))
	}
	r := checking.Result{
		Verdict: checking.Valid, Why: strings.Join(words, "; "), Attach: checking.Attach(KindCounts, counts),
	}
	var excused map[string]int
	if rare > 0 {
		excused = map[string]int{excuse.RareOperation.Name: rare}
	}
	// The items are calls, because a load of several workloads has more rare operations than common ones.
	r.Tally = new(checking.NewTally(all, "call", excused).WithUndecided(undecided))
	if len(seldom) > 0 {
		r.Why += "; " + strings.Join(seldom, ", ") + " had too few calls to succeed, and was not tested"
	}
	if len(untested) > 0 {
		r.Why += fmt.Sprintf("; %s, which is rare, never succeeded while there were faults", strings.Join(untested, ", "))
	}
	switch {
	case len(counts) == 0:
		r.Verdict, r.Why = checking.Unknown, "there are no operations"
	case len(never) > 0:
		r.Verdict, r.Why = checking.Unknown, fmt.Sprintf("%s never succeeded: %sa longer run or --op-timeout, "+
			"more clients or another mix may help", firstFew(never), answer)
	case len(calm) > 0:
		r.Verdict, r.Why = checking.Unknown, firstFew(calm)+" never succeeded while there were faults"
		if outage := mostlyOut(h, couldServe); outage != "" {
			r.Why = outage + ", so " + r.Why
			return r.Because(checking.Outage)
		}
		r.Why += ": more clients, shorter faults or a longer run may help"
	default:
		return r
	}
	if refused {
		return r.Because(checkutil.OutageReason(h))
	}
	return r.Because(checking.TestedTooLittle)
}

// manyErrors is how often an operation must fail, without ever succeeding, to cast doubt on the servers.
const manyErrors = 100

// firstFew lists operations in a reason of one line. The attached counts have them all.
func firstFew(names []string) string {
	const most = 4
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
}

// mostFrequentError describes the most frequent error of an operation, or returns "" if none was recorded.
func mostFrequentError(f string, errs map[string]int) string {
	most := ""
	for _, text := range slices.Sorted(maps.Keys(errs)) {
		if text != "" && (most == "" || errs[text] > errs[most]) {
			most = text
		}
	}
	if most == "" {
		return ""
	}
	return fmt.Sprintf("most calls of %s failed with %q; ", prose.Quote(f), foreign.Clip(most, prose.MaxText))
}
