package checkers

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/harness/history"
)

// A threshold is an upper limit on a statistic of [Failovers].
type threshold struct {
	text, metric, family, statistic string
	limit                           time.Duration
	inclusive                       bool
}

var thresholdForm = regexp.MustCompile(
	`^(failover|downtime)(?:\{([a-z][a-z0-9_-]*)\})?\.(median|p90|p99|max) *(<=?) *(\S+)$`)

// CheckThreshold returns an error unless text is a threshold for [Options], such as "failover.max<3s" or
// "downtime{kill}.median<=500ms".
func CheckThreshold(text string) error {
	_, err := parseThreshold(text)
	return err
}

func parseThreshold(text string) (t threshold, err error) {
	m := thresholdForm.FindStringSubmatch(strings.TrimSpace(text))
	if m == nil {
		return t, fmt.Errorf("%q is not a threshold: write failover or downtime, optionally {FAULT}, then .median, .p90, "+
			".p99 or .max, < or <=, and a duration, as in failover.max<3s or downtime{kill}.median<=500ms", text)
	}
	t = threshold{text: m[0], metric: m[1], family: m[2], statistic: m[3], inclusive: m[4] == "<="}
	if t.limit, err = time.ParseDuration(m[5]); err != nil || t.limit <= 0 {
		return t, fmt.Errorf("threshold %s: %q is not a positive duration, such as 3s", t.text, m[5])
	}
	return t, nil
}

// thresholdsOf returns the thresholds that a history records, and the given ones.
func thresholdsOf(h *history.History, given []string) []string {
	t, _ := h.Test()
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(t.Thresholds, given))))
}

// thresholds is invalid if one of them is exceeded, and unknown if one had nothing to measure.
type thresholds []string

func (texts thresholds) Check(_ context.Context, h *history.History) Result {
	if t, _ := h.Test(); t.Speed > 1 {
		return unknownf("the servers' clocks ran %d times as fast, so their failover was too; use --speed 1", t.Speed)
	}
	failovers := Failovers(h)
	var results []Result
	for _, text := range texts {
		t, err := parseThreshold(text)
		if err != nil {
			return unknownf("%s", printable(err.Error()))
		}
		results = append(results, t.check(h, failovers))
	}
	all := Result{Verdict: Worst(results), Tally: new(tallied(len(results), "threshold", nil))}
	var whys []string
	for _, r := range results {
		if r.Verdict == Unknown {
			*all.Tally = all.Tally.leaving(1)
		}
		if r.Verdict == all.Verdict {
			whys, all.Findings = append(whys, r.Why), append(all.Findings, r.Findings...)
		}
	}
	all.Why = strings.Join(whys, "; ")
	return all
}

func (t threshold) check(h *history.History, failovers []Failover) Result {
	var f Failover
	if i := slices.IndexFunc(failovers, func(f Failover) bool { return f.Fault == t.family }); i >= 0 {
		f = failovers[i]
	}
	spread, measured := f.Downtime, f.Downtime.N > 0
	if t.metric == "failover" {
		spread, measured = f.NewLeader, f.NewLeader.N > f.Unfinished
	}
	value := t.of(spread)
	said := fmt.Sprintf("%s over %s", value.Round(time.Millisecond), count(spread.N, "fault"))
	worst := value // if each unfinished failover had never ended
	if t.metric == "failover" && f.Unfinished > 0 {
		said += fmt.Sprintf(", of which %d had no new leader", f.Unfinished)
		elected, _, _ := countedSamples(FailoverSamples(h), t.family)
		worst = t.of(distributionOf(append(elected, slices.Repeat([]interval{{0, history.Never}}, f.Unfinished)...)))
	}
	test, _ := h.Test()
	said += ifSet(", %s", TimingCaveat(test))
	switch exceeded := t.exceeds(value); {
	case exceeded && Starved(h) != "" && (t.metric != "failover" || excuse.DelaysElection(h.Notes(), value-t.limit)):
		return unknownf("%s is exceeded (%s), but %s", t.text, said, Starved(h))
	case exceeded:
		why := fmt.Sprintf("%s is exceeded: %s", t.text, said)
		return Result{Verdict: Invalid, Why: why, Findings: []Finding{{
			Anomaly: Anomaly{Name: ExceededThreshold, Why: why}, Variant: t.metric,
			From: spread.MostFrom, At: spread.MostFrom + spread.Most,
		}}}
	case t.metric == "failover" && spread.N == 0 && f.Handovers > 0:
		return tallied(f.Handovers, "fault", nil).passf("%s holds: each leader handed over, so there was no failover", t.text)
	case !measured:
		return unknownf("%s was not measured: no %s; use sunder failover, or aim a fault at the leader that outlasts the "+
			"election, as in --nemesis %s@leader=30s/5s", t.text, map[string]string{
			"failover": "such fault led to a new leader", "downtime": "such fault was confirmed, or no write succeeded",
		}[t.metric], cmp.Or(t.family, "kill"))
	case t.exceeds(worst):
		return unknownf("%s may be exceeded: at least %s; use faults that last longer than %s", t.text, said, t.limit)
	}
	return tallied(spread.N, "fault", nil).passf("%s holds: %s", t.text, said)
}

func (t threshold) of(s Spread) time.Duration {
	return map[string]time.Duration{"median": s.Median, "p90": s.P90, "p99": s.P99, "max": s.Most}[t.statistic]
}

func (t threshold) exceeds(d time.Duration) bool { return d > t.limit || d == t.limit && !t.inclusive }
