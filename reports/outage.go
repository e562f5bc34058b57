package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/liveness"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
)

// outageLines says who could not serve and for how long, and whether the leader survived.
func (r Run) outageLines(t history.Test) []Line {
	service := liveness.Measure(r.History)
	a := service.Availability()
	if a.Longest == 0 {
		return []Line{{"outage", "not measured"}}
	}

	clauses := []string{"longest " + a.Outage.Duration() + " without a successful write"}
	if a.Outage.Successor != "" || a.Longest >= time.Second { // a shorter one may be a slow write
		clauses[0] += ", " + a.Outage.Cause() + readsServed(a.Outage)
	}
	clauses = append(clauses, leadershipIn(a, service.FirstLeader()), failoverTimes(service.Failovers()))
	text := strings.Join(slices.DeleteFunc(clauses, func(clause string) bool { return clause == "" }), "; ")
	if caveat := liveness.TimingCaveat(t); caveat != "" {
		text += " (" + caveat + ")"
	}

	lines := []Line{{"outage", text}}
	if slices.ContainsFunc(a.Members, func(m liveness.MemberAvailability) bool { return m.Total > 0 }) {
		lines = append(lines, Line{"members", memberOutages(a.Members) + failedAlone(a.Members)})
	}
	return lines
}

// readsServed returns the end of a sentence about an outage in which more than a few stray reads succeeded.
func readsServed(o liveness.Outage) string {
	const perSecond = 10
	if o.Reads == 0 || float64(o.Reads) < perSecond*o.Length.Seconds() {
		return ""
	}
	return " (reads went on)"
}

// fewElections is the number up to which a reader may follow each election of a run. The answer on leaders counts more.
const fewElections = 5

// leadershipIn says whether the leader survived the longest outage, and the whole load.
func leadershipIn(a liveness.Availability, first string) string {
	inOutage := a.Outage.Leadership()
	elections := prose.Count(a.Elections, "election") + " in all"
	switch {
	case first == "":
		return ""
	case a.Elections == 0 && !a.Outage.Unfinished:
		return first + " stayed the leader throughout"
	case inOutage == "":
		return elections
	case a.Elections == 0, a.Elections > fewElections, a.Elections == 1 && a.Outage.Successor != "":
		return inOutage
	}
	return inOutage + " (" + elections + ")"
}

// failoverTimes returns the failover time of all faults together, or "" if no leader stopped.
func failoverTimes(failovers []liveness.Failover) string {
	if len(failovers) == 0 || failovers[0].NewLeader.N == 0 {
		return ""
	}
	all := failovers[0]
	median, most := all.NewLeader.Median.Round(time.Millisecond), all.NewLeader.Most.Round(time.Millisecond)
	switch all.Unfinished {
	case all.NewLeader.N:
		return prose.Count(all.Unfinished, "unfinished failover")
	case 0:
		return fmt.Sprintf("failover median %s, max %s", median, most)
	}
	return fmt.Sprintf("failover median %s, max %s or more, %d unfinished", median, most, all.Unfinished)
}

func memberOutages(members []liveness.MemberAvailability) string {
	var words []string
	for _, m := range members {
		words = append(words, m.Node+" "+m.Longest.Duration())
	}
	return "longest without a write: " + strings.Join(words, ", ")
}

// failedAlone returns the end of a sentence that names the members which should have been able to serve, but did not.
func failedAlone(members []liveness.MemberAvailability) string {
	members = slices.DeleteFunc(slices.Clone(members), func(m liveness.MemberAvailability) bool {
		return m.Alone.Length == 0
	})
	if len(members) == 0 {
		return ""
	}
	worst := slices.MaxFunc(members, func(a, b liveness.MemberAvailability) int {
		return cmp.Compare(a.Alone.Length, b.Alone.Length)
	})
	var names, lengths []string
	cause := worst.Alone.Cause()
	whose := ""
	for _, m := range members {
		names = append(names, m.Node)
		lengths = append(lengths, m.Alone.Duration())
		if m.Alone.Cause() != cause {
			whose = worst.Node + " "
		}
	}
	return fmt.Sprintf("; %s ran and reached a majority, but took no write for %s while others did, %s%s%s",
		prose.List(names), prose.List(lengths), whose, cause, readsServed(worst.Alone))
}
