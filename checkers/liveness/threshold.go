package liveness

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// A threshold is an upper limit on a statistic of [Service.Failovers].
type threshold struct {
	text, metric, family, statistic string
	limit                           time.Duration
	inclusive                       bool
}

var thresholdForm = regexp.MustCompile(
	`^(failover|downtime)(?:\{([a-z][a-z0-9_-]*)\})?\.(median|p90|p99|max) *(<=?) *(\S+)$`)

// CheckThreshold returns an error unless text is a threshold for [checking.Options], such as "failover.max<3s" or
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
	t.limit, err = time.ParseDuration(m[5])
	if err != nil || t.limit <= 0 {
		return t, fmt.Errorf("threshold %s: %q is not a positive duration, such as 3s", t.text, m[5])
	}
	return t, nil
}

// Thresholds returns a checker of the given thresholds and of those that a history records, or nil if there are none.
func Thresholds(h *history.History, given []string) checking.Checker {
	t, _ := h.Test()
	if texts := slices.Concat(t.Thresholds, given); len(texts) > 0 {
		return thresholds(slices.Compact(slices.Sorted(slices.Values(texts))))
	}
	return nil
}

// thresholds is invalid if one of them is exceeded, and unknown if one had nothing to measure.
type thresholds []string

func (texts thresholds) Check(_ context.Context, h *history.History) checking.Result {
	if t, _ := h.Test(); t.Speed > 1 {
		return checking.Unknownf("the servers' clocks ran %d times as fast, so their failover was too; use --speed 1",
			t.Speed)
	}
	service := Measure(h)
	failovers := service.Failovers()
	var results []checking.Result
	for _, text := range texts {
		t, err := parseThreshold(text)
		if err != nil {
			return checking.Unknownf("%s", prose.Printable(err.Error()))
		}
		results = append(results, t.check(service, failovers))
	}
	all := checking.Result{Verdict: checking.Worst(results), Tally: new(checking.NewTally(len(results), "threshold", nil))}
	var whys []string
	for _, r := range results {
		if r.Verdict == checking.Unknown {
			*all.Tally = all.Tally.WithUndecided(1)
		}
		if r.Verdict == all.Verdict {
			whys, all.Findings = append(whys, r.Why), append(all.Findings, r.Findings...)
		}
	}
	all.Why = strings.Join(whys, "; ")
	worst, _ := checking.MostSerious(results)
	return all.Because(worst.Reason)
}

func (t threshold) check(s *Service, failovers []Failover) checking.Result {
	h, f := s.h, t.selectFrom(failovers)
	spread := f.Downtime
	if t.metric == "failover" {
		spread = f.NewLeader
	}
	value := t.of(spread)
	text := fmt.Sprintf("%s over %s", value.Round(time.Millisecond), prose.Count(spread.N, "fault"))
	worst := value // if no heal had ended a failover
	if t.metric == "failover" && f.Unfinished > 0 {
		text += fmt.Sprintf(", of which %d had no new leader", f.Unfinished)
		worst = t.of(withPercentiles(s.worstFailovers(t.family)))
	}
	test, _ := h.Test()
	text += prose.IfSet(", %s", TimingCaveat(test))
	starved := Starved(h)
	if t.statistic == "max" { // one sample decides
		starved = excuse.For(h).CauseDuring(excuse.Starved, spread.MostFrom, spread.MostFrom+spread.Most)
	}
	switch exceeded := t.exceeds(value); {
	case exceeded && t.statistic != "max" && loadCutShort(h.Notes()):
		return checking.Unknownf("%s is exceeded so far (%s), but the run was cut short", t.text, text).
			Because(checking.CutShort)
	case h.Notes().Shortened() != "" && (!exceeded || t.statistic != "max"):
		return checking.Unknownf("%s is not decided (so far %s), because %s", t.text, text, h.Notes().Shortened()).
			Because(checking.TestedTooLittle)
	case exceeded && starved != "" && (t.metric != "failover" || excuse.DelaysElection(h.Notes(), value-t.limit)):
		return checking.Unknownf("%s is exceeded (%s), but %s", t.text, text, starved).Because(checking.TestedTooLittle)
	case exceeded && t.metric == "downtime" && t.holdsFor(s, s.certainGaps()):
		return checking.Unknownf("%s is exceeded (%s), but for part of that time the clients tried no write at a "+
			"member that could serve; use --load steady or raise --rate", t.text, text).Because(checking.TestedTooLittle)
	case exceeded:
		why := fmt.Sprintf("%s is exceeded: %s", t.text, text)
		return checking.Result{Verdict: checking.Invalid, Why: why, Findings: []checking.Finding{{
			Anomaly: checking.Anomaly{Name: checking.ExceededThreshold, Why: why}, Variant: t.metric,
			From: spread.MostFrom, At: spread.MostFrom + spread.Most,
		}}}
	case t.metric == "failover" && spread.N == 0 && f.Handovers > 0:
		return checking.NewTally(f.Handovers, "fault",
			nil).Passf("%s holds: each leader handed over, so there was no failover", t.text)
	case spread.N == 0:
		return checking.Unknownf(
			"%s was not measured: no %s; use sunder failover, or aim a fault at the leader that outlasts the "+
				"election, as in --nemesis %s@leader=30s/5s", t.text, map[string]string{
				"failover": "such fault stopped a leader", "downtime": "such fault was confirmed, or no write succeeded",
			}[t.metric], cmp.Or(t.family, "kill")).Because(checking.TestedTooLittle)
	case t.exceeds(worst):
		return checking.Unknownf("%s may be exceeded: at least %s; use faults that last longer than %s",
			t.text, text, t.limit).Because(checking.TestedTooLittle)
	case t.metric == "downtime" && !t.holdsFor(s, s.possibleGaps()):
		return checking.Unknownf("%s may be exceeded: at least %s, but at times the clients tried no write that needs a "+
			"quorum; use --load steady and the workload register", t.text, text).Because(checking.TestedTooLittle)
	}
	return checking.NewTally(spread.N, "fault", nil).Passf("%s holds: %s", t.text, text)
}

// loadCutShort reports whether a run ended under load. Its percentiles are then not final, but a maximum can only grow.
func loadCutShort(notes *history.Notes) bool {
	_, launched := notes.Phase(history.PhaseLaunch)
	_, recovering := notes.Phase(history.PhaseRecover)
	_, ended := notes.Phase(history.PhaseEnd)
	return launched && !recovering && !ended
}

// selectFrom returns the failover of the threshold's family, which is zero if there was no such fault.
func (t threshold) selectFrom(failovers []Failover) Failover {
	if i := slices.IndexFunc(failovers, func(f Failover) bool { return f.Fault == t.family }); i >= 0 {
		return failovers[i]
	}
	return Failover{}
}

// worstFailovers returns the failover times of one family or of all, with an endless one for each that a heal or the
// end of the run cut short. The time of a leader that resumed by itself is known.
func (s *Service) worstFailovers(family string) []interval {
	samples := s.FailoverSamples()
	times, bounds, _ := countedSamples(samples, family)
	for _, sample := range samples {
		took := interval{sample.From, sample.From + sample.Elapsed}
		if !slices.Contains(bounds, took) {
			continue
		}
		healed := slices.ContainsFunc(s.faults, func(f history.Fault) bool {
			return f.Healed >= sample.From && f.Healing <= sample.end()+MinOutage
		})
		if healed || sample.Outcome == Leaderless || sample.end() >= s.load.to {
			took = interval{0, history.Never}
		}
		times = append(times, took)
	}
	return times
}

// holdsFor reports whether a limit on downtime holds for other gaps than the measured ones.
func (t threshold) holdsFor(s *Service, gaps []gap) bool {
	downtime := t.selectFrom(s.failovers(gaps)).Downtime
	return downtime.N > 0 && !t.exceeds(t.of(downtime))
}

// certainGaps returns the cluster's gaps without the time before a client tried, and without those in which the clients
// only tried members that could not serve. Only they can exceed a limit.
func (s *Service) certainGaps() []gap {
	gaps := slices.Clone(s.cluster.gaps)
	for i, g := range gaps {
		gaps[i].from = g.tried
		if g.isOutage && s.sparedHealthyMembers(g) {
			gaps[i].from = g.to
		}
	}
	return gaps
}

// sparedHealthyMembers reports whether some members ran and reached a majority throughout a gap, but no client waited
// for one of them.
func (s *Service) sparedHealthyMembers(g gap) (spared bool) {
	var all history.Impact
	for _, f := range s.begunBy(g.to) {
		if f.Healed > g.tried {
			all = all.And(f.Impact)
		}
	}
	for member, m := range s.members {
		if len(m.gaps) == 0 || s.cannotServe(member, all, g.tried) {
			continue
		}
		if len(overlapping(m.outages, g.interval)) > 0 {
			return false
		}
		spared = true
	}
	return spared
}

// possibleGaps returns the whole times between acknowledged writes, in which clients that fell silent may have missed
// an outage. Only they can keep a limit.
func (s *Service) possibleGaps() (gaps []gap) {
	from, pauses := s.load.from, s.pauses()
	for _, to := range append(slices.Clone(s.cluster.writes), lastCalled(s.h, s.load.to)) {
		for _, part := range without(interval{from, to}, pauses) {
			gaps = append(gaps, gap{interval: part})
		}
		from = to
	}
	return gaps
}

func (t threshold) of(s Distribution) time.Duration {
	return map[string]time.Duration{"median": s.Median, "p90": s.P90, "p99": s.P99, "max": s.Most}[t.statistic]
}

func (t threshold) exceeds(d time.Duration) bool { return d > t.limit || d == t.limit && !t.inclusive }
