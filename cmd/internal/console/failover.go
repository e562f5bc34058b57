package console

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/harness/history"
)

// failover reports the time to a new leader and the time without writes, with the size of each sample. It lists the
// kinds of faults one by one if the user has named them all, or asks for details.
func (s Summary) failover() []Row {
	all := checkers.Failovers(s.History)
	if len(all) == 0 {
		return nil
	}
	about, _ := s.History.Test()
	switch unnamed := func(f checkers.Failover) bool { return !strings.Contains(about.Nemesis, f.Fault) }; {
	case !slices.ContainsFunc(all, unnamed):
		all = all[1:]
	case !s.Verbose:
		all = all[:1]
	}
	var failover, downtime []Row
	for _, f := range all {
		kind := ""
		if f.Fault != "" {
			kind = OneLine(f.Fault) + ": "
		}
		if t := f.NewLeader; t.N > f.Unfinished {
			text := fmt.Sprintf("%s%s (%d of %s removed the leader", kind, spread(t), t.N, Count(f.Faults, "fault"))
			if f.Unfinished > 0 {
				text += fmt.Sprintf("; %d healed before an election", f.Unfinished)
			}
			failover = append(failover, Row{"failover", text + ")"})
		}
		if t := f.Downtime; t.N > 0 {
			downtime = append(downtime, Row{"downtime", fmt.Sprintf("%s%s (%s)", kind, spread(t), Count(t.N, "fault"))})
		}
	}
	if failover == nil {
		failover = []Row{{"failover", "not measured: " + whyNoFailover(s.History.Notes())}}
	}
	return append(failover, downtime...)
}

// whyNoFailover says why a run has no failover time. A target may elect leaders that sunder cannot see.
func whyNoFailover(notes *history.Notes) string {
	switch {
	case len(notes.Claims) == 0:
		return "sunder cannot see this target's elections, because no member reported one"
	case len(checkers.Elections(notes)) > 0:
		return "leaders changed, but not during a fault that removed the leader; try longer faults at the leader"
	}
	return "no fault led to a new leader"
}

func spread(s checkers.Spread) string {
	return fmt.Sprintf("median %s, max %s", s.Median.Round(time.Millisecond), s.Most.Round(time.Millisecond))
}
