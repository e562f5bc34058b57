package console

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/coordination"
	"github.com/sunder-dev/sunder/checkers/liveness"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
)

// measuresFailover reports whether the purpose of the run was to measure failover time.
func (s Summary) measuresFailover() bool {
	t, _ := s.History.Test()
	return strings.HasPrefix(t.Nemesis, "failover")
}

// failover reports the failover time and the time without writes for each kind of fault, with the size of each sample.
// A verbose summary has the totals too.
func (s Summary) failover() []Row {
	all, notes := liveness.Failovers(s.History), s.History.Notes()
	if len(all) == 0 {
		return nil
	}
	samples := liveness.FailoverSamples(s.History)
	if kinds := len(all) - 1; kinds == 1 || kinds > 1 && !s.Verbose { // the total of one kind would repeat it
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
	return append(failover, downtime...)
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
	case notes.Test.ExternalFaults:
		return "the times of external faults are not known"
	case len(notes.Claims) == 0:
		return "sunder cannot see this target's elections, because no member reported one"
	case len(coordination.Elections(notes)) > 0:
		return "leaders changed, but not because a fault removed the leader; use sunder failover"
	}
	return "no fault led to a new leader; use sunder failover"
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
