package console

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/liveness"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports"
)

// measuresFailover reports whether the purpose of the run was to measure failover time.
func (s Summary) measuresFailover() bool {
	t, _ := s.History.Test()
	return strings.HasPrefix(t.Nemesis, "failover") || t.Options["profile"] == "failover"
}

// failover reports the failover time and the time without writes for each kind of fault, with the size of each sample.
// A verbose summary has the totals too.
func (s Summary) failover() []Row {
	service, notes := liveness.Measure(s.History), s.History.Notes()
	all := service.Failovers()
	if len(all) == 0 {
		return nil
	}
	samples := service.FailoverSamples()
	onlyInTotal := slices.ContainsFunc(samples, func(s liveness.FailoverSample) bool { return s.Fault == "" })
	kinds := len(all) - 1
	if needless := kinds == 1 || kinds > 1 && !s.Verbose; needless && !onlyInTotal { // one kind's total would repeat it
		all = all[1:]
	}
	caveat := liveness.TimingCaveat(*notes.Test)
	if caveat != "" {
		caveat = ", " + caveat
	}
	var failover, downtime []Row
	for _, f := range all {
		kind := ""
		if f.Fault != "" {
			kind = OneLine(f.Fault) + ": "
		}
		if f.NewLeader.N > f.Unfinished {
			failover = append(failover, Row{"failover", kind + s.failoverTimes(f, samples) + caveat})
		} else if f.Unfinished > 0 {
			failover = append(failover, Row{"failover", fmt.Sprintf("%sno new leader after up to %s (%d unfinished in %s)%s",
				kind, rounded(f.NewLeader.Most), f.Unfinished, s.faults(f, f.Faults), caveat)})
		} else if f.Handovers > 0 {
			failover = append(failover, Row{"failover", kind + "none; " + prose.Count(f.Handovers, "graceful handover")})
		}
		if t := f.Downtime; f.Faults == 0 {
			downtime = append(downtime, Row{"downtime", fmt.Sprintf("max %s (external faults)", rounded(t.Most))})
		} else if t.N > 0 {
			downtime = append(downtime, Row{"downtime", kind + spread(t) + " (" + s.faults(f, t.N) + ")" + caveat})
		}
	}
	if failover == nil {
		failover = []Row{{"failover", "not measured: " + whyNoFailover(notes)}}
	}
	return slices.Concat(failover, downtime, s.split(service))
}

// split describes the sides of one partition: among the most even ones, that after which the members took longest to
// serve again. The report has them all.
func (s Summary) split(service *liveness.Service) []Row {
	all := reports.Partitions(s.History, service)
	if len(all) == 0 {
		return nil
	}
	p := slices.MaxFunc(all, func(a, b reports.Partition) int {
		return cmp.Or(cmp.Compare(len(a.Sides[0].Nodes), len(b.Sides[0].Nodes)), cmp.Compare(a.Recovery, b.Recovery))
	})
	text := fmt.Sprintf("%s at %s, for %s", p.Fault, prose.Seconds(p.From), rounded(p.To-p.From))
	if len(all) > 1 {
		text += fmt.Sprintf("; the report has all %d partitions", len(all))
	}
	rows := []Row{{"split", OneLine(text)}}
	for _, side := range p.Sides {
		facts := []string{side.Leader, side.Writes, side.ServedAgain, side.Voters}
		rows = append(rows, Row{"split", OneLine(strings.Join(side.Nodes, " ") + ": " + strings.Join(facts, "; "))})
	}
	return rows
}

// faults returns the size of a sample of faults. That of all families may have more maintenance than failures.
func (s Summary) faults(of liveness.Failover, n int) string {
	if of.Fault == "" && slices.ContainsFunc(s.History.Notes().Faults, history.Fault.Maintenance) {
		return prose.Count(n, "fault") + ", maintenance included"
	}
	return prose.Count(n, "fault")
}

// fewSamples is the size below which the 90th percentile is the maximum.
const fewSamples = 10

// failoverTimes returns the statistics of one kind of fault, and each of its times if they are few.
func (s Summary) failoverTimes(f liveness.Failover, samples []liveness.FailoverSample) string {
	text := fmt.Sprintf("%s (%s in %s",
		spread(f.NewLeader), prose.Count(f.NewLeader.N, "failover"), s.faults(f, f.Faults))
	var times []string
	for _, sample := range samples {
		if sample.Fault == f.Fault && sample.Outcome == liveness.Elected {
			times = append(times, rounded(sample.Elapsed).String())
		}
	}
	if len(times) > 1 && (len(times) < fewSamples || s.Verbose) {
		text += ": " + strings.Join(times, ", ")
	}
	if f.Unfinished > 0 {
		text += fmt.Sprintf("; %d unfinished", f.Unfinished)
	}
	if f.Handovers > 0 {
		text += "; " + prose.Count(f.Handovers, "graceful handover")
	}
	return text + ")"
}

// whyNoFailover says why a run has no failover time. A target may elect leaders that sunder cannot see.
func whyNoFailover(notes *history.Notes) string {
	switch {
	case len(notes.Claims) == 0:
		return "sunder cannot see this target's elections, because no member reported one"
	case notes.Test.ExternalFaults:
		return "no leader stopped serving"
	}
	return "no leader stopped serving; use sunder failover"
}

func spread(s liveness.Distribution) string {
	text := "median " + rounded(s.Median).String()
	if s.N >= fewSamples {
		text += ", p90 " + rounded(s.P90).String()
	}
	if s.N >= 10*fewSamples {
		text += ", p99 " + rounded(s.P99).String()
	}
	return text + ", max " + rounded(s.Most).String()
}

func rounded(d time.Duration) time.Duration { return d.Round(time.Millisecond) }
